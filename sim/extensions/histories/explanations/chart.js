// Draws the operations of a history over time: a row for each client, bars for operations, shaded
// bands for faults, and a line through the longest linearizable prefix. page.cc gives the data.
import { element, table } from "../../../output/page/dom.js";
import { drawings } from "../../../output/page/result.js";
import { commas } from "../../../output/page/text.js";

// Sizes in pixels. A long bar or band repeats its label.
const CHART = { letter: 7.5, margin: 24, line: 18, lane: 26, bar: 18, repeat: 600, bend: 20 };

function svg(name, attributes, ...children) {
  const [tag, ...classes] = name.split(".");
  const made = document.createElementNS("http://www.w3.org/2000/svg", tag);
  made.classList.add(...classes.filter(Boolean));
  for (const [key, value] of Object.entries(attributes)) made.setAttribute(key, value);
  made.append(...children.flat(Infinity).filter(Boolean));
  return made;
}

const withHint = (classes, hint, ...parts) =>
  svg(`g.${classes}`, {}, svg("title", {}, hint), parts);
const widthOf = (text) => text.length * CHART.letter + 8;

function cutToWidth(text, width) {
  const letters = Math.floor((width - 8) / CHART.letter);
  return text.length <= letters ? text : letters < 3 ? "" : `${text.slice(0, letters - 2)}…`;
}

function repeatedLabel(text, left, right, y) {
  const more = Math.max(0, Math.floor((right - left - widthOf(text) - 50) / CHART.repeat));
  return Array.from({ length: 1 + more }, (_, i) =>
    svg("text", { x: left + 4 + i * CHART.repeat, y: y + 13 }, text));
}

// Returns the first lane that is free at `left`, and occupies it up to `right`.
function takeLane(ends, left, right) {
  const lane = [...ends, -1].findIndex((end) => end < left);
  ends[lane] = right;
  return lane;
}

// Gives each call and return its x. Operations may take microseconds and pauses hours, so distances
// are proportional only between a minimum and a maximum width.
class EventScale {
  constructor(operations) {
    const calls = new Set(operations.map((op) => op.from));
    this.events = [...calls, ...operations.filter((op) => op.known).map((op) => op.to)]
      .sort((a, b) => a.rank - b.rank);
    const gaps = this.events.map((event, i) => (this.events[i + 1] ?? event).at - event.at);
    const sorted = gaps.filter((gap) => gap > 0).sort((a, b) => a - b);
    this.usualGap = sorted[sorted.length >> 1] ?? 1;
    let x = CHART.margin;
    this.events.forEach((event, i) => {
      const gap = gaps[i] / this.usualGap;
      const room = Math.min(Math.max(30 * gap, calls.has(event) ? 30 : 12), 120);
      Object.assign(event, { x, room, isCut: gap >= 8 });
      x += room;
    });
    this.width = x + 4 * CHART.margin;
  }

  xAt({ at = Infinity }) {
    const i = this.events.findLastIndex((event) => event.at <= Number(at));
    const [before, after] = [this.events[i], this.events[i + 1]];
    if (!before) return 0;
    if (!after) return at === before.at ? before.x : this.width - 2;
    return before.x + before.room * (at - before.at) / (after.at - before.at);
  }

  // A time keeps the decimals that tell usual neighbours apart. "//" marks a shortened gap.
  ticks(y, bottom) {
    const decimals = Math.max(3, 9 - Math.floor(Math.log10(this.usualGap)));
    let free = 0;
    return this.events.map(({ x, text, isCut }) => {
      const label = text.replace(new RegExp(`(\\.\\d{${decimals}})\\d+`), "$1");
      const fits = x >= free && x + widthOf(label) <= this.width;
      if (fits) free = x + Math.max(110, widthOf(label));
      return [isCut && svg("text.cut", { x: x + 56, y: y + 4 }, "//"), fits && [
        svg("line.axis", { x1: x, x2: x, y1: y - 4, y2: bottom }),
        svg("text.tick", { x, y: y - 8 }, label)]];
    });
  }
}

// Gives each operation its place. The clients that contradict each other come first.
function stackRows({ operations, core }, scale, top) {
  const first = new Set(operations.filter((op) => core.includes(op.id)).map((op) => op.row));
  const names = [...new Set(operations.map((op) => op.row))]
    .sort((a, b) => first.has(b) - first.has(a) || a.localeCompare(b, "en", { numeric: true }));
  return names.map((name) => {
    const [y, ends] = [top + 4, []];
    for (const op of operations.filter((each) => each.row === name)) {
      op.left = op.from.x;
      op.right = op.known ? op.to.x : Math.max(scale.xAt(op.to), op.left + 18);
      op.y = y + CHART.lane * takeLane(ends, op.left, op.right);
    }
    top += ends.length * CHART.lane + 4;
    return { name, y, bottom: top };
  });
}

const periodOf = (op) => `${op.from.text} to ${op.known === false ? "unknown" : op.to.text}`;

function operationBar(op, core) {
  const width = op.right - op.left;
  const classes = ["op", core.includes(op.id) && "core", op.stuck && "stuck",
    !op.known && "unknown"];
  return withHint(classes.filter(Boolean).join("."), [op.text, op.source, periodOf(op)].join("\n"),
    svg("rect.bar", { x: op.left, y: op.y, width, height: CHART.bar, rx: 3 }),
    repeatedLabel(widthOf(op.text) <= width ? op.text : cutToWidth(op.brief, width),
      op.left, op.right, op.y));
}

// Draws the linearization points, each as early as its predecessors allow.
function orderLine(order, byId, scale) {
  const events = order.map(({ after }) => scale.events.findLast(({ rank }) => rank <= after));
  const points = events.map((event, i) => {
    const [first, last] = [events.indexOf(event), events.lastIndexOf(event)];
    return [event.x + event.room * (i - first + 1) / (last - first + 2),
      byId.get(order[i].id).y + CHART.bar];
  });
  const numbered = order.at(-1)?.number < 100;
  return [svg("polyline.order", { points: points.join(" ") }), points.map(([x, y], i) =>
    withHint("", `number ${order[i].number} to take effect: ${byId.get(order[i].id).text}`,
      svg("circle.dot", { cx: x, cy: y, r: numbered ? 6 : 3 }),
      numbered && svg("text.place", { x, y: y + 3 }, String(order[i].number))))];
}

// The direction decides to which side an arrow bends, so that opposite arrows do not overlap.
function dependencyArrow({ text, hint }, from, to) {
  const at = (op, share) => [op.left + Math.min(op.right - op.left, 80) * share, op.y + 9];
  const [[x1, y1], [x2, y2]] = [at(from, 0.75), at(to, 0.25)];
  const side = Math.sign(y1 - y2);
  const x = (x1 + x2) / 2 + CHART.bend * side;
  const y = (y1 + y2) / 2 + (side ? 0 : CHART.bend * Math.sign(x2 - x1));
  const angle = Math.atan2(y2 - y, x2 - x) * 180 / Math.PI;
  return withHint("arrow", hint, svg("path", { d: `M${x1},${y1} Q${x},${y} ${x2},${y2}` }),
    svg("polygon", { points: "2,0 -9,5 -9,-5",
      transform: `translate(${x2} ${y2}) rotate(${angle})` }),
    svg("text", { x: (x1 + x2 + 2 * x) / 4, y: (y1 + y2 + 2 * y) / 4,
      "text-anchor": ["end", "middle", "start"][side + 1] }, text));
}

function historyChart(section, byId, unit) {
  const { operations, core, order, arrows } = section;
  const scale = new EventScale(operations);
  const labelEnds = [];
  const bands = section.bands.map((band) => {
    const [left, right] = [scale.xAt(band.from), scale.xAt(band.to)];
    const label = cutToWidth(band.text, 300);
    const lane = takeLane(labelEnds, left, Math.max(right, left + widthOf(label)));
    return { ...band, left, right, label, y: 6 + lane * CHART.line };
  });
  const top = 32 + labelEnds.length * CHART.line;
  const rows = stackRows(section, scale, top);
  const height = rows.at(-1).bottom + 28;
  const rules = (x2) => [top, ...rows.map((row) => row.bottom)]
    .map((y) => svg("line.axis", { x2, y1: y, y2: y }));
  const stuck = operations.find((op) => op.stuck && op.known);
  const margin = Math.max(70, ...rows.map((row) => 16 + widthOf(row.name)));
  const chart = element("div.chart",
    svg("svg.names", { width: margin, height }, svg("text.tick", { x: 10, y: top - 8 }, unit),
      rules(margin), rows.map(({ name, y }) => svg("text", { x: 10, y: y + 13 }, name))),
    svg("svg", { width: scale.width, height, role: "img", "aria-label": "operations over time" },
      bands.map(({ left, right, y, ...band }) => withHint("band", `${band.text}\n${periodOf(band)}`,
        svg("rect.shade", { x: left, y, width: Math.max(right - left, 2), height: height - y }),
        repeatedLabel(band.label, left, right, y))),
      rules(scale.width), scale.ticks(top, height), operations.map((op) => operationBar(op, core)),
      orderLine(order, byId, scale),
      arrows.map((arrow) => dependencyArrow(arrow, byId.get(arrow.from), byId.get(arrow.to))),
      stuck && svg("g.here", {},
        svg("line", { x1: stuck.right, x2: stuck.right, y1: top, y2: height }),
        svg("text", { x: stuck.right - 6, y: height - 6 }, `${stuck.text} cannot return here`))));
  const focus = byId.get(arrows.at(-1)?.to)?.left ?? stuck?.right ?? scale.width;
  queueMicrotask(() => chart.scrollTo(focus - 0.6 * chart.clientWidth, 0)); // once it is laid out
  return chart;
}

// The marks have the classes of the chart itself, so they cannot come to look different.
function historyLegend({ operations, core, order, arrows, bands }) {
  const entry = (name, classes, ...shapes) => element("span",
    svg("svg", { width: 28, height: 22 }, svg(`g.${classes}`, {}, shapes)), name);
  const box = (kind) => svg(`rect.${kind}`, { x: 2, y: 2, width: 22, height: CHART.bar, rx: 3 });
  return element("p.legend",
    entry("operation, from call to return", "op", box("bar")),
    operations.some((op) => !op.known) && entry("unknown outcome", "op.unknown", box("bar")),
    core.length > 0 && entry("in conflict", "op.core", box("bar")),
    order.length > 0 && entry(core.length > 0 ? "longest valid order" : "a valid order", "",
      svg("polyline.order", { points: "0,11 26,11" }), svg("circle.dot", { cx: 13, cy: 11, r: 5 })),
    arrows.length > 0 && entry("must come before", "arrow", svg("path", { d: "M0,11 H18" }),
      svg("polygon", { points: "26,11 15,16 15,6" })),
    bands.length > 0 && entry("fault", "", box("shade")));
}

function historySection(section, { noun, unit }) {
  const { name, headline, sentence, states, core, count, operations } = section;
  const byId = new Map(operations.map((op) => [op.id, op]));
  const omission = operations.length < count &&
    `${operations.length} of ${commas(count)} operations are drawn, ` +
      (core.length > 0 ? "those nearest to the failure." : "those that came last.");
  return element("section", name && element("h2", `${noun} ${name}`),
    headline && element("p", element("b", `${headline}.`)),
    sentence && element("p.why", `${sentence}.`),
    table("", [], core.map((id) => byId.get(id)).map((op) => [op.row, op.text, periodOf(op)])),
    states && element("p.muted", `Possible where the order stops: ${states}.`),
    operations.length > 0 && [historyChart(section, byId, unit), historyLegend(section)],
    omission && element("p.muted", omission));
}

drawings.push((result) => {
  const sections = result.sections.map((section) => historySection(section, result));
  const names = [...new Set(result.sections.map((section) => section.name))];
  const choice = element("select", new Option("all", ""),
    names.map((name) => new Option(name, name)));
  choice.id = "key";
  choice.onchange = () => sections.forEach((section, i) => {
    section.hidden = choice.value !== "" && result.sections[i].name !== choice.value;
  });
  return [names.length > 1 && element("label", `Show ${result.noun} `, choice), sections];
});
