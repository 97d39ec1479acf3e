// Draws the lines of a curve into its page. Pointing at a load, or tapping it, shows the figures of
// each line there.
import { element, fill, table } from "../../output/page/dom.js";
import { drawings } from "../../output/page/result.js";
import { markedText } from "../../output/page/text.js";

// These are the colours of `ballast plot` (Okabe and Ito, 2008), but for its black.
const CURVE_COLOURS = ["#0072B2", "#D55E00", "#009E73", "#CC79A7", "#E69F00", "#56B4E9", "#8E6BBF",
  "#7F7F7F"];
const PANEL = { width: 400, height: 270, left: 62, right: 14, top: 12, bottom: 42 };

function shape(tag, attributes, ...children) {
  const made = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, value);
  made.append(...children.flat(Infinity).filter(Boolean));
  return made;
}

const threeDigits = (value) => Number(value.toPrecision(3)).toLocaleString("en-US");

function amountText(value, unit) {
  if (unit === "share") return `${threeDigits(100 * value)} %`;
  if (unit !== "duration") return threeDigits(value);
  const [size, name] = [[1e9, "s"], [1e6, "ms"], [1e3, "us"]].find(([each]) => value >= each)
    ?? [1, "ns"];
  return `${threeDigits(value / size)} ${name}`;
}

const figureOf = (point, name) => point[`${name}_ns`] ?? point[name];
const isLimit = (figure) => figure.settled === false || figure.limited_runs > 0;

function figureText(point, name) {
  const figure = figureOf(point, name);
  if (figure.failed) return "failed";
  if (figure.value === null) return point.overloaded ? "overloaded" : "-";
  const text = (value) => (value === null ? "?" : amountText(value, figure.unit));
  if (isLimit(figure) || figure.low === null) return markedText(figure.value, figure, text);
  return `${text(figure.value)} [${text(figure.low)}, ${text(figure.high)}]`;
}

// Returns the share of an axis at which a value lies, the inverse of that, and round ticks.
function curveAxis(values, mayBeLogarithmic) {
  const least = Math.min(...values);
  const most = Math.max(...values) || 1;
  if (mayBeLogarithmic && least > 0 && most > 3 * least) {
    const [from, to] = [Math.log10(least / 1.2), Math.log10(most * 1.2)];
    const decades = Array.from({ length: Math.ceil(to - from) + 1 },
      (_, i) => 10 ** (Math.floor(from) + i));
    return {
      share: (value) => (Math.log10(value) - from) / (to - from),
      value: (share) => 10 ** (from + share * (to - from)),
      ticks: decades.flatMap((each) => (to - from < 2.2 ? [each, 2 * each, 5 * each] : each))
        .filter((each) => each >= 10 ** from && each <= 10 ** to),
    };
  }
  const end = 1.05 * most;
  const power = 10 ** Math.floor(Math.log10(end / 5));
  const step = [1, 2, 5, 10].find((factor) => 5 * factor * power >= end) * power;
  return {
    share: (value) => value / end,
    value: (share) => share * end,
    ticks: Array.from({ length: Math.floor(end / step) + 1 }, (_, i) => i * step),
  };
}

const loadOf = (point) => point.throughput.value;

// A figure that has not settled stands at its lower limit, as in the tables.
const heightOf = (figure) => (figure.settled === false ? figure.low : null) ?? figure.value;

function drawnLine(line, name, x, y) {
  const points = line.steady.filter((point) => figureOf(point, name).value !== null);
  const at = (some, height) =>
    some.map((point) => `${x(loadOf(point))},${y(height(figureOf(point, name)))}`);
  const banded = points.filter((point) => !isLimit(figureOf(point, name)));
  const band = [...at(banded, ({ low, value }) => low ?? value),
    ...at(banded, ({ low, high, value }) => (low === null ? value : high ?? Infinity)).reverse()];
  const mark = (point) => {
    const figure = figureOf(point, name);
    const place = `translate(${x(loadOf(point))},${y(heightOf(figure))})`;
    const isConfirmed = line.confirmation && line.confirmation.throughput === loadOf(point);
    return [
      isLimit(figure) ? shape("path", { d: "M-4,3h8L0,-5z", transform: place, class: "limit" })
        : shape("circle", { r: 2.5, transform: place }),
      isConfirmed && shape("circle", { r: 7, transform: place, class: "limit" })];
  };
  return shape("g", { fill: line.colour, stroke: line.colour },
    shape("polygon", { points: band.join(" "), class: "band" }),
    shape("polyline", { points: at(points, heightOf).join(" "), fill: "none" }), points.map(mark));
}

// `pointAt` hears the load under the pointer. Returns the panel, and a function that marks a load.
function curvePanel(result, lines, name, pointAt) {
  const { width, height, left, right, top, bottom } = PANEL;
  const figures = lines.flatMap((line) => line.steady.map((point) => figureOf(point, name)))
    .filter((figure) => figure.value !== null);
  if (figures.length === 0) return null;
  const { unit } = figures[0];
  const bound = (result.objectives ?? []).find((each) => each.metric === name)?.bound;
  const capacities = lines.map((line) => line.capacity);
  const loads = curveAxis(lines.flatMap((line) => line.steady.map(loadOf)),
    Math.max(...capacities) > 3 * Math.min(...capacities));
  const values = curveAxis([...figures.map(heightOf), bound ?? figures[0].value],
    unit === "duration");
  const x = (load) => left + loads.share(load) * (width - left - right);
  const y = (value) => height - bottom
    - Math.min(Math.max(values.share(value), 0), 1) * (height - bottom - top);
  const level = (value, kind) =>
    shape("line", { x1: left, x2: width - right, y1: y(value), y2: y(value), class: kind });
  const label = (text, atX, atY, anchor) =>
    shape("text", { x: atX, y: atY, "text-anchor": anchor }, text);
  const cursor = shape("line", { y1: top, y2: height - bottom, class: "cursor" });
  const picture = shape("svg", { viewBox: `0 0 ${width} ${height}`, role: "img" },
    values.ticks.map((tick) =>
      [level(tick, "rule"), label(amountText(tick, unit), left - 6, y(tick) + 4, "end")]),
    loads.ticks.map((tick) => label(threeDigits(tick), x(tick), height - bottom + 16, "middle")),
    label("successful requests per second", (left + width) / 2, height - 6, "middle"),
    bound !== undefined && [level(bound, "objective"),
      label("objective", left + 4, y(bound) - 4, "start")],
    lines.map((line) => drawnLine(line, name, x, y)), cursor);
  picture.onpointermove = picture.onpointerdown = (event) => {
    const box = picture.getBoundingClientRect();
    const inPicture = ((event.clientX - box.left) / box.width) * width;
    pointAt(loads.value(Math.min(Math.max((inPicture - left) / (width - left - right), 0), 1)));
  };
  const mark = (load) => ["x1", "x2"].forEach((end) => cursor.setAttribute(end, x(load)));
  return { figure: element("figure", element("figcaption", name), picture), mark };
}

// Each line shows its measured point that lies nearest to the load.
function readoutRow(line, names, load) {
  const swatch = element("span.swatch");
  swatch.style.background = line.colour;
  const label = [swatch, line.label];
  if (load > line.capacity * 1.05) {
    const why = line.saturated ? "beyond its capacity" : "not measured";
    return [label, why, ...names.map(() => "-")];
  }
  const distance = (point) => Math.abs(loadOf(point) - load);
  const nearest = line.steady.reduce((a, b) => (distance(b) < distance(a) ? b : a));
  return [label, `${threeDigits(loadOf(nearest))}/s`,
    ...names.map((name) => figureText(nearest, name))];
}

function curveDrawing(result) {
  const lines = result.lines.map((line, i) => ({
    ...line,
    colour: CURVE_COLOURS[i],
    steady: result.values.filter((point) => point.of === line.label && !point.overloaded),
  })).filter((line) => line.steady.length > 0);
  if (lines.length === 0) return null;
  const names = result.asked_metrics;
  const readout = element("div.readout");
  const panels = [];
  const pointAt = (load) => {
    for (const panel of panels) panel.mark(load);
    fill(readout, table("rows.grid", ["line", "nearest load", ...names],
      lines.map((line) => readoutRow(line, names, load))));
  };
  panels.push(...names.filter((name) => result.panels.includes(name))
    .map((name) => curvePanel(result, lines, name, pointAt)).filter(Boolean));
  pointAt(0.65 * Math.min(...lines.map((line) => line.capacity)));
  return [element("div.curves", panels.map((panel) => panel.figure)),
    element("p.muted", "Point at a load, or tap it. A band is a 95 % interval, a triangle a lower "
      + "limit, and a ring a load that fresh seeds have confirmed."), readout];
}

drawings.push(curveDrawing);
