// A diagram with its panels, and the moment that they show. A view has one run, or two runs that
// part at an event; the cursor then follows one side.
import { Scale, confined, padded, shifted, zoomed } from "./axis.js";
import { stripsOf } from "./charts.js";
import { followPointer, keepingFocus, labelButtons, toolbar } from "./controls.js";
import { Diagram } from "./diagram.js";
import { layOutDiagram } from "./diagram_layout.js";
import { element, fill } from "./dom.js";
import { Layer } from "./layer.js";
import { legendOf, legendPanel } from "./legend.js";
import { commandsPanel, eventPanel, findingsPanel, headPanel, requestPanel, scenesPanel, statePanel,
  storyPanel } from "./panels.js";
import { NO_SCENES, cursorOf, opening, violationsOf } from "./story.js";

const USUAL_LANES = { servers: 32, clients: 8 };
const PLAY_MS = 20000; // to cross the diagram

// Returns the time of the first message or fault that only one of two runs has, if their traces
// show one. Real servers often part much earlier, in a line of the log with a process id.
function firstDrawnDifference(runs, divergence) {
  const [a, b] = runs.map(({ trace }) => [...trace.select((kind) => kind.isSending || kind.isFault)]
    .filter((i) => trace.event[i] >= divergence && trace.windowOf(i) &&
      trace.peer[i] !== trace.node[i])
    .map((i) => ({ time: trace.time[i], text: () => trace.signature(i) })));
  for (let i = 0; a[i] || b[i]; ++i) {
    if (a[i]?.text() === b[i]?.text()) continue;
    return Math.min(a[i]?.time ?? Infinity, b[i]?.time ?? Infinity);
  }
  return undefined;
}

export class View {
  constructor(runs, { program, divergence, onMove }) {
    Object.assign(this, { runs, program, divergence, onMove });
    this.limits = padded(0, Math.max(...runs.map((run) => run.end)));
    this.divergenceTime = Math.min(...runs.map(({ trace, end }) =>
      trace.time[trace.lastOfEvent(divergence - 1) + 1] ?? end));
    this.findLanes();
    const part = (name, tag = "div") => (this.parts[name] = element(`${tag}.${name}`));
    this.parts = {};
    this.root = element("section.view", part("head", "header"), part("board"), part("tools", "nav"),
      element("div.stage", element("div", part("diagram", "canvas"), part("legend", "p")),
        element("aside", part("event"), part("states")), part("findings"), part("tip")),
      element("div.below", element("div", part("request"), part("story")), part("commands")));
    const { diagram, event, tip } = this.parts;
    Object.assign(diagram, { tabIndex: 0, role: "img",
      ariaLabel: "Space-time diagram. The keys n and p read out its events." });
    event.ariaLive = "polite";
    followPointer(this, diagram, tip);
  }

  // A large run starts with its first nodes, and those of the story or the slowest request.
  findLanes() {
    const lanes = new Map(this.runs.flatMap((run) => run.nodes.map(({ id, name, algorithm }) =>
      [name, { name, algorithm, isClient: id > run.servers }])));
    this.allLanes = [...lanes.values()].sort((a, b) => a.isClient - b.isClient);
    const named = new Set(this.runs.flatMap((run) => {
      if (run.story) return run.story.rows.map((row) => row.node);
      const path = run.slowest && run.queues.length > 0 ? run.pathOf(run.slowest) : [];
      return path.map((record) => run.trace.nameAt(record));
    }));
    const room = { ...USUAL_LANES };
    this.usualLanes = this.allLanes.filter(({ name, isClient }) =>
      room[isClient ? "clients" : "servers"]-- > 0 || named.has(name));
  }

  get run() { return this.runs[this.side]; }
  get hasChartsMode() { return this.run.isAboutLoad && !this.divergence; }
  get layer() { return this.layers[this.side]; }
  get time() { return this.unrecorded?.time ?? this.run.trace.time[this.cursor] ?? this.run.end; }
  // The visited place of the story, if the page has no record of it, as for a slow disk.
  get unrecorded() { return this.visited?.record < 0 ? this.visited : undefined; }
  get shownNodes() { return this.run.nodes.filter(({ id }) => this.layer.laneOf[id] >= 0); }

  // See moment.js.
  get moment() {
    return { event: this.run.trace.event[this.cursor], ...this.range, ...this.filters,
      step: this.visited?.number, focus: this.focus,
      picked: this.picked, request: this.request?.record, side: this.side || undefined,
      byEvents: Number(this.byEvents), messages: Number(this.showsMessages) };
  }

  // The opening supplies the parts that the moment lacks.
  restore({ event, step, focus, from, to, picked, request, side, byEvents, messages, ...filters }) {
    this.pause();
    this.side = this.runs[side] ? side : 0;
    const { run, run: { trace }, parts } = this;
    this.opening = { ...opening(run), ...(this.divergence && this.openingAtDivergence()) };
    this.byEvents = Boolean(byEvents ?? this.opening.byEvents);
    this.showsMessages = Boolean(messages) || !this.hasChartsMode;
    this.root.classList.toggle("only-charts", !this.showsMessages);
    const hasStrips = !this.showsMessages || (this.opening.frames.length === 0 && !run.hasBallots);
    this.strips = hasStrips ? stripsOf(this.runs, run, !this.showsMessages) : [];
    this.setFilters(filters);
    const slow = !run.story && !this.divergence && run.queues.length > 0 ? run.slowest : undefined;
    const operations = run.operations[trace.node[request]]?.items;
    this.setRequest(operations?.find((each) => each.record === request) ?? slow);
    this.setRange(this.opening.range);
    this.cursor = this.focus = -1;
    this.picked = undefined;
    this.moveToStep(event === undefined ? this.opening.cursor : trace.endOfEvent(event));
    if (focus >= 0 && trace.event[focus] === event) this.moveTo(focus);
    if (picked >= 0 && trace.event[picked] === event) this.pick(picked);
    if (this.opening.scenes[step - 1]) this.goTo(this.opening.scenes[step - 1]);
    if (from < to) this.setRange({ from, to });
    fill(parts.head, headPanel(this));
    fill(parts.findings, findingsPanel(this));
    fill(parts.board, scenesPanel(this));
    fill(parts.tools, toolbar(this));
    fill(parts.story, storyPanel(this));
  }

  openingAtDivergence() {
    const { trace } = this.run;
    const time = firstDrawnDifference(this.runs, this.divergence) ?? this.divergenceTime;
    const cursorOf = (each) => (time > this.divergenceTime
      ? each.lastAtTime(time) : each.lastOfEvent(this.divergence));
    const timesAt = (offset) => this.runs.map((run) =>
      run.trace.time[Math.max(cursorOf(run.trace) + offset, run.trace.first)] ?? run.end);
    const to = Math.max(...timesAt(60));
    const from = Math.max(Math.min(...timesAt(-20)), 1.3 * time - 0.3 * to);
    const cursor = cursorOf(trace);
    const range = padded(Math.min(from, time), to);
    return { ...NO_SCENES, cursor, range };
  }

  // Returns the records to draw strongly.
  get strong() {
    if (this.picked !== undefined) return this.run.trace.chain(this.picked, 12);
    return this.request ? this.path : this.opening.strong;
  }

  // By events, the scenes and their causes get most of the width, however close they are in time.
  get scale() {
    const { range, opening: { scenes, strong }, run: { trace } } = this;
    if (!this.byEvents) return new Scale([range.from, range.to]);
    const marks = [...scenes.map(({ time }) => time), ...strong.map((i) => trace.time[i])]
      .sort((a, b) => a - b);
    return Scale.byEvents(range, marks.length > 0 ? [trace.time, marks, marks] : [trace.time]);
  }

  // A page about load opens with its charts alone. This adds the lanes, or takes them away again.
  showMessages(messages) {
    if (messages !== this.showsMessages) this.restore({ ...this.moment, messages });
  }

  switchAxis() {
    this.byEvents = !this.byEvents;
    this.redraw();
  }

  // Uncovers the diagram from the cursor on, and then from its left edge again.
  play() {
    const start = this.scale.share(this.playhead ?? this.time);
    let [share, last] = [start >= 0 && start < 0.9 ? start : 0, performance.now()];
    const advance = (now) => {
      share += Math.min(Math.max(now - last, 0), 100) / PLAY_MS;
      last = now;
      this.uncover(Math.min(share, 1));
      if (share < 1) this.playing = requestAnimationFrame(advance);
    };
    advance(last);
  }

  uncover(share) {
    const { range, run: { trace } } = this;
    const time = this.scale.time(share);
    this.pause();
    if (trace.lastAtTime(time) !== this.cursor) this.moveToStep(trace.lastAtTime(time));
    Object.assign(this, { range, playhead: time });
  }

  pause() {
    cancelAnimationFrame(this.playing);
    this.playing = undefined;
    this.redraw();
  }

  setFilters(filters) {
    this.filters = filters;
    this.lanes = filters.nodes ? this.allLanes.filter((lane) => filters.nodes.includes(lane.name))
      : this.usualLanes;
    if (!this.showsMessages) this.lanes = [];
    const names = this.lanes.map((lane) => lane.name);
    this.layers = this.runs.map((run) => new Layer(run, names, filters));
    this.redraw(true);
  }

  setRange(range) {
    this.range = confined(range, this.limits);
    this.redraw();
  }

  // The cursor keeps its place if it is in sight.
  zoom(factor) {
    const { time, range: { from, to } } = this;
    this.setRange(zoomed(this.range, factor, from <= time && time <= to ? time : (from + to) / 2));
  }

  pan(share) {
    this.setRange(shifted(this.range, share * (this.range.to - this.range.from)));
  }

  reveal(time) {
    const { from, to } = this.range;
    if (time < from || time > to) this.setRange(shifted(this.range, time - (from + to) / 2));
  }

  // The record gets the focus, and the cursor stands after its step.
  moveTo(record) {
    const { trace } = this.run;
    if (!(record >= 0 && record < trace.count)) return;
    this.pause();
    this.focus = record;
    this.picked = this.playhead = this.visited = undefined;
    this.cursor = trace.ofStep(record).at(-1);
    this.reveal(this.time);
    this.redraw(true);
  }

  // The focus goes to the scene of the record's step, or else to the step's first record.
  moveToStep(record) {
    const { trace } = this.run;
    if (trace.count === 0) return;
    const records = trace.ofStep(Math.max(record ?? 0, 0));
    this.moveTo(this.opening.scenes.find((each) => records.includes(each.record))?.record ??
      records[0]);
  }

  pick(record) {
    if (record < 0 || record >= this.run.trace.count) return;
    this.moveTo(record);
    this.picked = record;
  }

  // Goes to a place of the story. A fault bears the number of the event before it.
  goTo(place) {
    const { event, time, kind, record } = place;
    if (record >= 0) this.moveTo(record);
    else this.moveToStep(cursorOf(this.run.trace, { event: kind !== "fault" && event, time }));
    this.visited = place;
    this.reveal(time);
  }

  // The card of a step stays in sight. Any other place needs the diagram.
  visit(place) {
    this.goTo(place);
    const card = this.parts.board.querySelectorAll(".scene")[this.opening.scenes.indexOf(place)];
    (card ?? this.parts.diagram).scrollIntoView({ block: "nearest" });
  }

  showWholeRun() {
    this.pause();
    this.playhead = undefined;
    this.setRange(this.limits);
  }

  // The index of the last scene that has happened, or -1. Several scenes may share an event.
  get sceneIndex() {
    const { scenes } = this.opening;
    const at = scenes.findIndex((scene) =>
      (this.visited ? scene === this.visited : scene.record === this.focus));
    return at >= 0 ? at
      : scenes.findLastIndex(({ event, time }) =>
        event <= this.run.trace.event[this.cursor] && time <= this.time);
  }

  // A run without numbered steps goes from event to event.
  nextScene(direction) {
    const { scenes } = this.opening;
    if (scenes.length === 0) {
      this.showMessages(true);
      return this.nextEvent(direction);
    }
    this.visit(scenes.at(Math.max(this.sceneIndex + direction, -1) % scenes.length));
    this.playhead = this.visited.time;
  }

  // Each further click at the same place goes back by one cause.
  click(thing, time, again) {
    if (again && this.picked !== undefined) return this.pick(this.run.trace.causeOf(this.picked));
    if (!thing?.run) return this.moveToStep(this.run.trace.lastAtTime(time));
    if (thing.run !== this.run) this.switchSide();
    if (thing.operation) {
      this.setRequest(thing.operation);
      return this.moveTo(thing.record);
    }
    this.pick(thing.record);
  }

  setRequest(operation) {
    this.request = operation;
    this.path = operation && this.run.pathOf(operation);
    fill(this.parts.request, requestPanel(this));
  }

  showRequest(operation) {
    this.setRequest(operation);
    this.moveTo(operation.record);
    this.setRange(padded(operation.from, operation.to));
    this.parts.diagram.scrollIntoView({ block: "nearest" });
  }

  switchSide() {
    const { trace } = this.runs[1 - this.side];
    const event = trace.event[trace.lastAtTime(this.time)];
    this.restore({ ...this.range, ...this.filters, event, side: 1 - this.side });
  }

  nextEvent(direction) {
    const { trace } = this.run;
    const record = this.layer.next(this.cursor, direction);
    if (record < 0) return;
    this.moveTo(trace.ofEvent(trace.event[record]).find((i) => this.layer.shows(i)));
  }

  nextMessage(direction) {
    const { trace } = this.run;
    this.pick(this.layer.next(this.cursor, direction, (i) =>
      trace.node[i] === trace.node[this.focus] &&
      ["sent", "received"].includes(trace.kindOf(i).what)));
  }

  // A partition cuts many links at one time, which count as one fault. A slow disk has no record,
  // so the first record after its start stands for it.
  nextFault(direction) {
    const { trace, faults } = this.run;
    const real = faults.filter((i) => trace.kindOf(i).isFault || trace.time[i] > 0);
    const places = real.filter((i, at) => trace.time[i] !== trace.time[real[at + 1]]);
    this.moveTo(this.following(places, direction));
  }

  nextViolation(direction) {
    const places = violationsOf(this.run).map((each) => cursorOf(this.run.trace, each));
    this.moveToStep(this.following(places, direction));
  }

  // Returns the next of the records; after the last comes the first.
  following(records, direction) {
    const { event } = this.run.trace;
    const ordered = records.sort((a, b) => (a - b) * direction);
    return ordered.find((i) => (event[i] - event[this.cursor]) * direction > 0) ?? ordered[0];
  }

  // Draws at most once for each frame of the browser.
  redraw(withPanels = false) {
    this.stalePanels ||= withPanels;
    this.frame ??= requestAnimationFrame(() => this.draw());
  }

  draw() {
    const { parts } = this;
    cancelAnimationFrame(this.frame);
    this.frame = undefined;
    if (this.stalePanels) {
      keepingFocus(this, () => {
        fill(parts.event, eventPanel(this));
        fill(parts.states, statePanel(this));
      });
      fill(parts.commands, commandsPanel(this));
      parts.board.querySelectorAll(".scene").forEach((card, i) => {
        card.ariaCurrent = String(i === this.sceneIndex);
      });
      this.stalePanels = false;
    }
    labelButtons(this);
    this.diagram = new Diagram(parts.diagram, this, layOutDiagram(this, parts.diagram.clientWidth));
    this.diagram.draw();
    const legend = legendOf(this);
    if (String(legend) !== String(this.legend)) fill(parts.legend, legendPanel(legend));
    this.legend = legend;
    this.onMove();
  }
}
