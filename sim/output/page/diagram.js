// Draws one frame of the space-time diagram: time runs to the right, and each node has a lane.
// diagram_layout.js places the lanes. All lengths are CSS pixels.
import { countUpTo, histogram, ticks, unevenTicks } from "./axis.js";
import { SIDE_STYLES } from "./charts.js";
import { AXIS_HEIGHT, LANES_MARGIN, LETTER_WIDTH, STATE_ROWS_OFFSET, STATE_ROW_HEIGHT,
  stateRowMiddle } from "./diagram_layout.js";
import { Pen } from "./pen.js";
import { TRACKS } from "./run.js";
import { duration, inWords, seconds, shortened } from "./text.js";

const ROLE_HEIGHTS = { follower: 3, candidate: 8, leader: 16 };
const OUTCOME_COLOURS = { ok: "accent", fail: "bad", info: "term1", open: "plain" };

// The more messages are in view, the less each one shows, so that the picture stays legible. Arrows
// first lose their labels, then their heads, and at last give way to shading. Pixels are counted
// along the time axis.
const PIXELS_PER_LABELLED_ARROW = { alone: 12, besideStrongArrows: 48 };
const PIXELS_PER_ARROW_WITH_HEAD = 6;
const MAX_ARROWS_PER_PIXEL = 0.6;
// A client's operations also give way to shading if each has less room than this.
const PIXELS_PER_OPERATION = 6;
const PIXELS_PER_TICK = 120; // Each tick needs room for its time.
// "Strong" records are the highlighted causes, or the path of a request. They are drawn at any
// zoom, so only this limit bounds their cost.
const MAX_STRONG_RECORDS = 600;

// A span that is no larger than this has too little room for the text.
const TERM_NUMBER_WIDTH = 30;
const TERM_NAME_WIDTH = 90;
const OPERATION_NAME_SIZE = { width: 36, height: 10 };
// The text of a band would hide a narrower frame, so it moves aside.
const NARROW_FRAME_WIDTH = 40;

// The label of an arrow keeps these distances, so that it hides no lane and no strong arrow.
const LANE_CLEARANCE = 12;
const STRONG_ARROW_CLEARANCE = 40;
// A long label takes the room of others, so the axis must be this many times as wide.
const AXIS_TO_LABEL_RATIO = 2.4;
// A label tries these shares of the way along its arrow: 26 % to 90 %, and then 10 % to 22 %.
const ARROW_LABEL_SHARES = Array.from({ length: 21 }, (_, i) => 0.1 + 0.04 * ((i + 4) % 21));

// The head of a pin tries these vertical offsets from its foot, in order.
const NODE_PIN_OFFSETS = [-20, 20, -36, 36, -52];
const FAULT_PIN_OFFSETS = [-36, -20, -4];
// A title would cover too much if it is longer, or the axis is narrow. The pin then shows a number.
const MAX_PIN_TITLE_LETTERS = 56;
const NARROW_AXIS_WIDTH = 500;

// The pointer finds a record on a lane from this far away.
const POINTER_REACH = { x: 3, y: 8 };

export class Diagram {
  // Texts are collected while the shapes are drawn. They are written last, so that they lie on top
  // of the arrows, and get only the room that the marks leave.
  bandTexts = []; // Each item holds the arguments of Pen.textWithin().
  arrowsToLabel = []; // Each item is {ends, trace, sending, colour}.
  minorLabels = []; // Each item holds the arguments of Pen.label().

  // Takes the result of layOutDiagram, and clears the canvas.
  constructor(canvas, view, { strips, lanes, lanesTop, captionsWidth, height }) {
    Object.assign(this, { view, strips, lanes, lanesTop });
    this.pen = new Pen(canvas, height, view.scale, captionsWidth);
    const maxArrows = (MAX_ARROWS_PER_PIXEL * this.pen.width) / view.layers.length;
    // Each run has a layer. Its entry lists the records of the visible messages being sent, or is
    // null if they are too many for arrows.
    this.sendings = view.layers.map((layer) => layer.messages.within(view.range, maxArrows));
    this.shadesMessages = this.sendings.includes(null);
  }

  // Call this once. The order matters twice: a later shape covers an earlier one, but an earlier
  // label keeps its place, and a later one moves aside or is left out.
  draw() {
    const { view } = this;
    this.drawAxis();
    for (const strip of this.strips) strip.draw(this.pen, strip.top);
    if (view.showsMessages) this.drawSpaceAndTime();
    else this.markFaultsInCharts();
    if (view.playhead !== undefined) this.fadeFuture();
    this.drawCaptions();
  }

  drawSpaceAndTime() {
    const { view } = this;
    this.drawGaps();
    if (this.shadesMessages) view.layers.forEach((layer, side) => this.shadeTraffic(layer, side));
    view.layers.forEach((layer, side) => this.drawLanes(layer, side));
    if (!this.shadesMessages) this.drawMessages();
    this.drawMarks();
    for (const label of this.minorLabels) this.pen.label(...label);
  }

  // Tints the times in which faults act, and numbers the steps above the charts. A fault without a
  // duration is a thin line.
  markFaultsInCharts() {
    const { pen, view: { run, opening } } = this;
    const isFaulty = new Float64Array(Math.ceil(pen.width / 2));
    for (const { time, lasts } of run.firedFaults) {
      const [from, to] = [Number(time), Math.min(Number(time) + Number(lasts), run.end)]
        .map((each) => pen.range.share(each) * isFaulty.length);
      if (to >= 0) isFaulty.fill(1, Math.max(from, 0), to + 1);
    }
    pen.shade(isFaulty, AXIS_HEIGHT, this.lanesTop - AXIS_HEIGHT, "term1", () => 0.15);
    for (const { time, number } of opening.scenes) {
      const x = pen.x(time);
      if (x < pen.left || x > pen.right) continue;
      pen.line([[x, AXIS_HEIGHT + 18], [x, this.lanesTop]],
        { colour: "ink", alpha: 0.4, dash: [2, 3] });
      pen.label(number, x, AXIS_HEIGHT + 10, "paper", "ink");
    }
  }

  drawAxis() {
    const { pen } = this;
    const { times, digits } = (this.view.byEvents ? unevenTicks : ticks)(pen.range,
      Math.ceil(pen.width / PIXELS_PER_TICK));
    for (const time of times) {
      const x = Math.round(pen.x(time));
      pen.box(x, AXIS_HEIGHT - 4, 1, pen.height, "line", 0.5);
      if (x > pen.left + 4 * digits + 10) pen.label(seconds(time, digits), x, 8, "muted");
    }
  }

  drawGaps() {
    const { pen, view: { run } } = this;
    const gaps = [...run.recorded, { from: run.end }]
      .map((next, i) => ({ from: run.recorded[i - 1]?.to ?? 0, to: next.from }));
    for (const gap of gaps) {
      const [x, width] = pen.extent(gap);
      if (width <= 1) continue;
      pen.box(x, this.lanesTop - LANES_MARGIN, width, pen.height, "panel");
      pen.textWithin(["messages left out"], x, this.lanesTop, width, "muted");
    }
  }

  // During playback, everything after the playhead is faded.
  fadeFuture() {
    const { pen } = this;
    const x = Math.max(pen.x(this.view.playhead) + 10, pen.left);
    pen.box(x, AXIS_HEIGHT, pen.right, pen.height, "paper", 0.85);
  }

  // Captions fill the left margin. They name the strips, the lanes and the rows of state.
  drawCaptions() {
    const { pen } = this;
    const fits = (text) => pen.widthOf(text) <= pen.left - 2;
    pen.box(0, 0, pen.left, pen.height, "paper");
    for (const [text, y] of this.strips.flatMap((strip) => strip.captions(strip.top))) {
      const withoutGroup = text.replace(/.*\/(?=n\d+$)/, "");
      pen.text(fits(` ${text}`) ? text : withoutGroup, pen.left - 4, y, "muted", "right");
    }
    for (const { name, caption, y, rows } of this.lanes) {
      pen.text(name, 0, y - 6, "ink");
      if (fits(caption)) pen.text(caption, 0, y + 6, "muted");
      rows.forEach(({ key }, row) => pen.text(fits(key) ? key : shortened(key, 7), 0,
        stateRowMiddle(y, row), "muted"));
    }
  }

  // Two compared runs share a lane: A (`side` 0) has its upper half, and B (`side` 1) its lower.
  drawLanes(layer, side) {
    const { pen } = this;
    const isShared = this.view.layers.length > 1;
    layer.lanes.forEach(({ node, facts }, i) => {
      if (!node) return;
      const lane = this.lanes[i];
      const height = isShared ? Math.min(lane.height / 2, 15) : Math.min(lane.height - 4, 28);
      const y = lane.y + (isShared ? (side - 0.5) * height : 0);
      if (side === 0) pen.box(pen.left, lane.y, pen.width, 1, "line");
      if (!lane.isClient && !isShared) {
        const counts = histogram(facts, pen.range, Math.ceil(pen.width / 2));
        pen.shade(counts, y - 5, 11, "muted", () => 0.3);
      }
      this.drawRoles(layer.run, node, y, height);
      this.drawState(lane);
      this.drawOperations(layer.run, node, y, height);
      this.drawFaultBands(layer.run, node, y, height);
    });
  }

  // Calls `draw` for the visible spans, but only for one of those that fit into the same pixel.
  eachSpan(intervals, draw) {
    let coveredUpToX = -Infinity;
    for (const span of intervals.within(this.pen.range)) {
      const [x, width] = this.pen.extent(span);
      if (width <= 1 && x < coveredUpToX) continue;
      coveredUpToX = x + 1;
      draw(span, x, width);
    }
  }

  drawRoles(run, node, y, laneHeight) {
    this.eachSpan(run.roles[node], ({ role, term, record }, x, width) => {
      const height = Math.min(ROLE_HEIGHTS[role], laneHeight - 1);
      const top = Math.round(y - height / 2);
      this.pen.box(x, top, width, height, run.termColour(term));
      if (role === "candidate" && width > 4) this.pen.box(x + 2, top + 2, width - 4, 4, "paper");
      if (run.trace.kindOf(record).what === "crashed") return;
      if (role !== "leader") {
        const text = width > TERM_NAME_WIDTH ? `${run.termName} ${term}` : `${term}`;
        const textWidth = width > TERM_NUMBER_WIDTH ? width : 0;
        return this.bandTexts.push([[text], x, y, textWidth, "muted", "paper"]);
      }
      const title = run.hasBallots ? "proposes in ballot" : "leader of term";
      const texts = [`${title} ${term}`, `${run.termName} ${term}`, `${term}`];
      const colours = ["on-term", run.termColour(term)];
      this.bandTexts.push([texts, x + width / 8, y, 0.75 * width, ...colours]);
    });
  }

  // The node's own `role` lies on its line, and other fields of its state below.
  drawState({ y, role, rows }) {
    const { pen } = this;
    if (!role) return;
    const draw = (key, middle, height, styleOf) => (span, x, width) => {
      const { colour, alpha, ink = "ink" } = styleOf(span);
      pen.box(x, Math.round(middle - height / 2), width, height, colour, alpha);
      const letters = Math.max(3, Math.floor(width / LETTER_WIDTH));
      const texts = [span.text, shortened(span.text, letters)];
      this.bandTexts.push([texts, x, middle, width, ink, alpha ? undefined : colour]);
      pen.hits.push({ ends: [[x, middle], [x + width, middle]], text: `${key} ${span.text}` });
    };
    this.eachSpan(role, draw("role", y, 16, ({ leads, i }) => (leads
      ? { colour: "term1", ink: "on-term" } : { colour: "plain", alpha: i % 2 ? 0.7 : 0.4 })));
    rows.forEach(({ key, spans }, row) => this.eachSpan(spans,
      draw(key, stateRowMiddle(y, row), STATE_ROW_HEIGHT - 1,
        ({ i }) => ({ colour: "term0", alpha: i % 2 ? 0.35 : 0.12 }))));
  }

  // Draws the faults of a node. One that stops the node is hatched; any other is a thin bar.
  drawFaultBands(run, node, y, height) {
    const { pen } = this;
    this.eachSpan(run.bands[node], ({ name, label, stops, track, record, from, to }, x, width) => {
      const top = y - height / 2;
      const edge = stops ? top + height - 3 : top + height - 2 - 3 * track;
      if (name === "down") pen.box(x, top, width, height, "panel");
      if (stops && width > 3) pen.hatch(x, top, width, height, name === "down" ? "muted" : "bad");
      if (stops) pen.box(x, top, 2, height, name === "down" ? "ink" : "bad");
      else pen.box(x, edge, width, 3, "bad", 0.45);
      const ending = run.trace.isExit(record) ? "exited" : "crashed";
      if (name === "down") pen.textWithin([ending, "down"], x, y, width, "ink", "panel");
      else if (width > LETTER_WIDTH * label.length) {
        this.minorLabels.push([label, x + width / 2, edge + 4, stops ? "bad" : "muted"]);
      }
      const text = `${label} for ${duration(to - from)}`;
      pen.hits.push({ ends: [[x, edge], [x + width, edge]], run: record && run, record, text });
    });
  }

  // Draws each operation of a client as a bar. Concurrent operations lie on different tracks.
  drawOperations(run, node, y, height) {
    const { pen } = this;
    const recordedWidth = run.recorded
      .reduce((sum, period) => sum + Math.max(pen.extent(period)[1], 0), 0);
    const operations = run.operations[node].within(pen.range, recordedWidth / PIXELS_PER_OPERATION);
    if (!operations) {
      const counts = (times) => histogram(times, pen.range, Math.ceil(pen.width / 4));
      const begun = counts(run.operations[node].starts);
      const peak = Math.max(...begun);
      pen.shade(begun, y - 6, 8, "accent", (count) => count / peak);
      pen.shade(counts(run.failureTimes[node]), y + 3, 4, "bad", () => 1);
      return;
    }
    const tracks = Math.min(TRACKS, 1 + Math.max(0, ...operations.map((each) => each.track)));
    const trackHeight = Math.min(Math.floor(height / tracks), 14);
    const isTallEnoughForNames = trackHeight > OPERATION_NAME_SIZE.height;
    const isFaint = isTallEnoughForNames || this.view.strong.length > 0;
    for (const operation of operations) {
      const { record, outcome, track } = operation;
      const [x, width] = pen.extent(operation);
      const middle = y + (track - (tracks - 1) / 2) * trackHeight;
      const alpha = isFaint || outcome === "open" ? 0.35 : 0.8;
      const top = Math.round(middle - trackHeight / 2);
      pen.box(x, top, width, trackHeight - 1, OUTCOME_COLOURS[outcome], alpha);
      if (outcome === "fail" || outcome === "info") {
        pen.text(outcome === "fail" ? "×" : "?", x + width, middle, "ink");
      }
      pen.hits.push({ ends: [[x, middle], [x + width, middle]], run, record, operation });
      if (!isTallEnoughForNames || width <= OPERATION_NAME_SIZE.width) continue;
      this.bandTexts.push([[run.nameOf(operation)], x, middle, width, "ink"]);
    }
  }

  // When two runs are compared, only the messages that differ get a colour.
  drawMessages() {
    const { view, sendings } = this;
    const bySignature = view.divergence && view.layers.map(({ run: { trace } }, side) =>
      new Map(sendings[side].map((sending) => [trace.signature(sending), sending])));
    view.layers.forEach((layer, side) => {
      const differing = [...(bySignature ? bySignature[side] : [])]
        .filter(([signature]) => !bySignature[1 - side].has(signature))
        .map(([, sending]) => sending);
      this.drawArrows(layer, sendings[side], new Set(differing), side);
    });
  }

  // `differing` holds the sendings that the other run lacks. While records are highlighted
  // (view.strong) or runs are compared, the ordinary arrows fade.
  drawArrows(layer, sendings, differing, side) {
    const { pen, view } = this;
    const crowded = sendings.length > pen.width / PIXELS_PER_ARROW_WITH_HEAD;
    const alpha = (view.strong.length > 0 || view.divergence ? 0.25 : 0.8) * (crowded ? 0.5 : 1);
    const plain = { colour: "muted", alpha, head: crowded ? 0 : 6 };
    const { trace } = layer.run;
    const { alone, besideStrongArrows } = PIXELS_PER_LABELLED_ARROW;
    const pixelsPerLabel = view.strong.length > 0 ? besideStrongArrows : alone;
    const labelsFit = sendings.length <= pen.width / pixelsPerLabel;
    for (const sending of sendings) {
      const fates = trace.fates(sending);
      const style = differing.has(sending) ? { ...plain, alpha: 0.9, ...SIDE_STYLES[side] } : plain;
      for (const fate of fates.length > 0 ? fates : [-1]) {
        const ends = this.drawMessage(layer, sending, fate, style);
        if (labelsFit) this.arrowsToLabel.push({ ends, trace, sending, colour: style.colour });
      }
    }
  }

  // `fate` is the record of the message's arrival or loss, or -1 if the trace has none. Without a
  // fate, or if it was dropped at once, the message is a short stub. Returns the visible ends of
  // the arrow, or null if it is out of view.
  drawMessage({ run, laneOf }, sending, fate, style) {
    const { trace } = run;
    const x = this.pen.x(trace.time[sending]);
    const [from, to] = [trace.node, trace.peer].map((end) => this.lanes[laneOf[end[sending]]].y);
    const lost = fate >= 0 && trace.kindOf(fate).what === "dropped";
    const stub = fate < 0 || (lost && trace.event[fate] === trace.event[sending]);
    const end = stub ? [x + 8, from + 18 * Math.sign(to - from)]
      : [this.pen.x(trace.time[fate]), to];
    const hitTarget = { run, record: fate < 0 ? sending : fate };
    const ballot = run.hasBallots && !this.view.divergence && trace.fields(sending).ballot;
    const ballotStyle = ballot && { colour: run.termColour(inWords(ballot, trace.nodes)),
      alpha: style.width ? 1 : 0.55, width: style.width && 2.5 };
    return this.pen.arrow(x, from === to ? from - 12 : from, ...end, { ...style, ...ballotStyle },
      lost, hitTarget);
  }

  // Each arrow gets the longest label that has room on it, between two lanes and near its sender.
  // The copies of a broadcast share one label. The label of a faint arrow avoids strong arrows.
  labelArrows(arrows) {
    const labelled = new Set();
    const strong = arrows.filter(({ ends, colour }) => ends && colour === "ink").map((a) => a.ends);
    const isNearStrongArrow = ([x, y]) => strong.some(([[x0, y0], [x1, y1]]) =>
      (y - y0) * (y - y1) < 0 &&
      Math.abs(x0 + ((x1 - x0) * (y - y0)) / (y1 - y0) - x) < STRONG_ARROW_CLEARANCE);
    const clearanceBelow = ({ rows }) =>
      (rows.length > 0 ? STATE_ROWS_OFFSET + 8 + STATE_ROW_HEIGHT * rows.length : LANE_CLEARANCE);
    const isBetweenLanes = ([, y]) => this.lanes.every((lane) =>
      y <= lane.y - LANE_CLEARANCE || y >= lane.y + clearanceBelow(lane));
    for (const { ends, trace, sending, colour } of arrows.filter((arrow) => arrow.ends)) {
      const [[x0, y0], [x1, y1]] = ends;
      const texts = trace.labels(sending);
      const broadcast = `${trace.cause[sending]} ${texts[0]}`;
      if (labelled.has(broadcast) || Math.abs(y1 - y0) < 2 * LANE_CLEARANCE) continue;
      const places = ARROW_LABEL_SHARES
        .map((share) => [x0 + (x1 - x0) * share, y0 + (y1 - y0) * share])
        .filter(isBetweenLanes)
        .filter((place) => colour === "ink" || !isNearStrongArrow(place));
      const fitting = texts.filter((text) =>
        text === texts.at(-1) || this.pen.widthOf(text) < this.pen.width / AXIS_TO_LABEL_RATIO);
      if (fitting.some((text) => places.some((place) => this.pen.label(text, ...place, colour)))) {
        labelled.add(broadcast);
      }
    }
  }

  // Shades the gap between two lanes by the number of messages that cross it. Going down the
  // lanes, a message joins the count at its upper end, and leaves it at its lower end.
  shadeTraffic(layer, side) {
    const { pen, view } = this;
    const columns = Math.ceil(pen.width / 4);
    let crossing = new Float64Array(columns);
    const gaps = layer.lanes.slice(0, -1).map((lane) => {
      const [upper, lower] = [lane.upper, lane.lower].map((t) => histogram(t, pen.range, columns));
      return (crossing = crossing.map((count, i) => count + upper[i] - lower[i]));
    });
    const peak = Math.max(...gaps.map((counts) => Math.max(...counts)));
    const colour = view.divergence ? SIDE_STYLES[side].colour : "muted";
    gaps.forEach((counts, i) => {
      const height = (this.lanes[i + 1].y - this.lanes[i].y) / view.layers.length;
      pen.shade(counts, this.lanes[i].y + side * height, height, colour, (n) => (0.33 * n) / peak);
    });
  }

  // Draws the cursor, the chain of causes and the scenes over everything else.
  drawMarks() {
    const { pen, view } = this;
    const { run, layer } = view;
    const { trace } = run;
    const yOf = (record) => this.lanes[layer.laneOf[trace.node[record]]]?.y;
    const verticalLine = (time, style) =>
      pen.line([[pen.x(time), AXIS_HEIGHT - 4], [pen.x(time), pen.height]], style);
    const drawFlag = (time, text, colour) => {
      if (time < pen.range.from || time > pen.range.to) return;
      verticalLine(time, { colour, width: 3, dash: [4, 4] });
      pen.label(text, pen.x(time), this.lanesTop, "paper", colour);
    };
    verticalLine(view.time, { colour: "accent", width: 1.5 });
    if (view.divergence) drawFlag(view.divergenceTime, "the runs part", "ink");
    if (run.story && view.opening.frames.length === 0) {
      drawFlag(run.story.time, `${run.story.property} violated`, "bad");
    }
    this.drawConflictFrames();
    const arrows = [];
    const strong = view.strong.slice(0, MAX_STRONG_RECORDS).filter((each) => layer.shows(each));
    for (const record of strong) {
      const sending = trace.sending[record];
      const style = { colour: "ink", width: 1.6, head: 9 };
      if (sending >= 0) {
        const ends = this.drawMessage(layer, sending, record, style);
        arrows.push({ ends, trace, sending, colour: "ink" });
      } else {
        pen.disc(pen.x(trace.time[record]), yOf(record), 2.5, "ink");
      }
    }
    pen.disc(pen.x(view.time), yOf(view.focus), 5, "accent");
    for (const record of run.hasBallots ? trace.facts("decided") : []) {
      const [x, y] = [pen.x(trace.time[record]), yOf(record)];
      const text = `✓ decided ${inWords(trace.fields(record).value)}`;
      if (!y || x < pen.left || x > pen.right) continue;
      pen.label(text, x + pen.widthOf(text) / 2 + 4, y, "paper", "good");
    }
    this.drawScenePins();
    for (const text of this.bandTexts) pen.textWithin(...text);
    this.labelArrows([...arrows, ...this.arrowsToLabel]);
  }

  // A frame encloses a conflicting operation, from its client to the server that answered.
  drawConflictFrames() {
    const { pen, view: { run, layer, opening } } = this;
    for (const { operation } of opening.frames) {
      const ys = [operation.record, run.answerTo(operation)]
        .map((record) => this.lanes[layer.laneOf[run.trace.node[record]]]?.y).filter(Boolean);
      if (ys.length === 0 || operation.to < pen.range.from) continue;
      const [x, width] = pen.extent(operation);
      const [left, right] = [x - 6, x + width + 6];
      const [top, bottom] = [Math.min(...ys) - 11, Math.max(...ys) + 11];
      if (width < NARROW_FRAME_WIDTH) pen.crowded.push([left, right]);
      pen.box(left, top, right - left, bottom - top, "bad", 0.08);
      pen.line([[left, top], [right, top], [right, bottom], [left, bottom], [left, top]],
        { colour: "bad", width: 1.5 });
    }
  }

  // A scene is a key event of the story. It gets a numbered pin in the nearest free place above or
  // below its lane. An injected fault has no node, so its pin stands above all lanes.
  drawScenePins() {
    const { pen, view: { run, opening } } = this;
    // A scene `clashes` if it is one of the conflicting events that make the violation.
    const scenes = [...opening.scenes].sort((a, b) => a.clashes - b.clashes);
    for (const { node, time, number, clashes, decides, record, text } of scenes) {
      const x = pen.x(time);
      const y = node ? this.lanes.find((lane) => lane.name === node)?.y : this.lanesTop + 36;
      if (y === undefined || x < pen.left || x > pen.right) continue;
      const colour = clashes ? "bad" : decides ? "good" : "ink";
      const action = node ? text.replace(run.withGroups(`${node} `), "") : text;
      const title = (clashes || !node) && text.length <= MAX_PIN_TITLE_LETTERS
        ? `${number}  ${action}` : number;
      const place = (label) => (node ? NODE_PIN_OFFSETS : FAULT_PIN_OFFSETS).find((by) =>
        y + by > AXIS_HEIGHT && y + by < pen.height - 7 &&
        pen.label(label, x, y + by, "paper", colour));
      const isWide = pen.width > NARROW_AXIS_WIDTH;
      const offset = (isWide ? place(title) : undefined) ?? place(number) ?? 0;
      if (!node) pen.line([[x, y], [x, pen.height]], { colour, alpha: 0.5, dash: [2, 3] });
      pen.line([[x, y], [x, y + offset - 7 * Math.sign(offset)]], { colour, width: 2 });
      if (clashes) pen.box(x - 4, y - 4, 8, 8, colour);
      if (record >= 0) pen.hits.push({ ends: [[x, y], [x, y + offset]], bonus: 4, run, record });
    }
  }

  // Returns the thing at a point, as {run, record, operation, text} with some parts absent.
  thingAt(x, y) {
    const { pen, view: { run, layer } } = this;
    if (x < pen.left) return null;
    const strip = this.strips.find(({ top, height }) => top <= y && y < top + height);
    if (strip) return { text: strip.describe(pen.time(x), y - strip.top) };
    const hit = pen.hit(x, y);
    const laneIndex = this.lanes.findIndex((lane) => Math.abs(lane.y - y) <= POINTER_REACH.y);
    const node = layer.lanes[laneIndex]?.node;
    // Pins and strong arrows have a bonus. They and operations win over the records on the lane.
    if (!node || hit?.bonus || hit?.operation) return hit;
    const { records } = run.trace.nodes[node];
    const [first, end] = [x - POINTER_REACH.x, x + POINTER_REACH.x]
      .map((edge) => countUpTo(records, run.trace.lastAtTime(pen.time(edge))));
    const near = records.slice(first, end).filter((each) => layer.shows(each));
    const record = near.find((each) => run.trace.kindOf(each).what === "stated") ?? near[0];
    if (record !== undefined) return { run, record };
    const cursor = run.trace.lastAtTime(pen.time(x));
    const role = run.roleAt(node, cursor);
    const status = run.statusAt(node, cursor).join(", ") || role?.role;
    return hit ?? { text: role ? `${status} in ${run.termName} ${role.term}` : status };
  }
}
