// The strips above the lanes, on the same time axis: latency, throughput, the load and health
// of endpoints, and the reasons of failures.
// A strip is {height, draw(pen, top), captions(top), describe(time, y)}.
import { commas, duration } from "./text.js";

export const SIDE_STYLES = [{ colour: "accent" }, { colour: "bad", dash: [5, 3] }];

const rounded = (value) => (value < 100 ? Number(value.toFixed(2)) : commas(Math.round(value)));
const perSecond = (count, row) => (count * 1e9) / (row.to_ns - row.from_ns);
const CHARTS = [
  { name: "latency", format: duration,
    series: { p99: (row) => parseFloat(row.p99_ns), p50: (row) => parseFloat(row.p50_ns) } },
  { name: "throughput", format: (value) => `${rounded(value)}/s`,
    series: { ok: (row) => perSecond(row.ok, row),
      failed: (row) => perSecond(Number(row.fail) + Number(row.info), row) || NaN } },
];

const rowsIn = (run, { from = 0, to = Infinity } = {}) =>
  run.metrics.filter((row) => row.to_ns >= from && row.from_ns <= to);

// Writes the title of a strip and the keys of its legend in one line, as far as there is room.
function legendLine(pen, y, items) {
  let x = pen.left + 2;
  for (const [text, colour] of items) {
    if (x + pen.widthOf(text) > pen.right) return;
    pen.text(text, x, y, colour);
    x += pen.widthOf(text) + 12;
  }
}

// Returns the values at the bottom and the top of a strip, and the height of a value between them.
// A few timeouts would flatten all other latencies, so a wide range becomes logarithmic.
function valueAxis(values, mayBeLogarithmic) {
  const power = (value) => 10 ** Math.floor(Math.log10(value));
  const [least, most] = [Math.min(...values), Math.max(...values)];
  const high = [1, 1.5, 2, 3, 4, 6, 8, 10].find((each) => each * power(most) >= most) * power(most);
  if (!mayBeLogarithmic || most < 50 * least) return { low: 0, high, share: (v) => v / high };
  const low = power(least);
  return { low, high, share: (v) => Math.log(Math.max(v, low) / low) / Math.log(high / low) };
}

// The scale follows the visible values. A chart of two runs shows only the first series of each.
function chartStrip({ name, format, series }, runs, height) {
  const all = Object.entries(series);
  const lines = runs.length === 1 ? all.map(([label, value]) => ({ label, value, run: runs[0] }))
    : runs.map((run, i) => ({ label: `${all[0][0]} of ${"AB"[i]}`, value: all[0][1], run }));
  const values = ({ run, value }, range) => rowsIn(run, range).map(value).filter((v) => v > 0);
  let axis;
  const yOf = (value, top) => top + height - 6 - axis.share(value) * (height - 24);
  return lines.some((line) => values(line).length > 0) && {
    height,
    captions: (top) => [axis.low, axis.high].map((v) => [v ? format(v) : "0", yOf(v, top)]),
    draw(pen, top) {
      const visible = lines.flatMap((line) => values(line, pen.range));
      axis = valueAxis(visible.length > 0 ? visible : lines.flatMap((line) => values(line)),
        format === duration);
      for (const v of [axis.low, axis.high]) pen.box(pen.left, yOf(v, top), pen.width, 1, "line");
      lines.forEach(({ run, value }, i) => {
        const pieces = [[]];
        for (const row of rowsIn(run, pen.range)) {
          const [x, width] = pen.extent({ from: row.from_ns, to: row.to_ns });
          const y = yOf(value(row), top);
          if (Number.isFinite(y)) pieces.at(-1).push([x, y], [x + width, y]);
          else pieces.push([]);
        }
        for (const points of pieces) pen.line(points, SIDE_STYLES[i]);
      });
      legendLine(pen, top + 9, [[axis.low > 0 ? `${name}, log scale` : name, "ink"],
        ...lines.flatMap((line, i) =>
          (values(line).length > 0 ? [[`${"─┄"[i]} ${line.label}`, SIDE_STYLES[i].colour]] : []))]);
    },
    describe: (time) => lines.flatMap(({ label, value, run }) => {
      const row = run.metrics.find((each) => each.from_ns <= time && time < each.to_ns);
      return row && Number.isFinite(value(row)) ? `${label} ${format(value(row))}` : [];
    }).join(", "),
  };
}

// A row for each endpoint: bars for its requests in flight, and marks while it is down. With more
// endpoints than rows, a row shows the longest of several queues.
function loadStrip(run) {
  const { queues } = run;
  const share = Math.ceil(queues.length / 60);
  const rows = Array.from({ length: Math.ceil(queues.length / share) },
    (_, i) => queues.slice(i * share, (i + 1) * share));
  const step = Math.min(28, Math.floor(300 / rows.length));
  const head = 32;
  const stops = ({ node }, range) => run.bands[node].within(range).filter((band) => band.stops);
  return {
    height: head + 6 + rows.length * step,
    captions: (top) => rows.map((row, i) =>
      [run.labels[row[0].node], top + head + (i + 0.5) * step])
      .filter((_, i) => i % Math.ceil(12 / step) === 0),
    draw(pen, top) {
      const length = Math.ceil(pen.width / 5);
      const x = (column) => Math.round(pen.left + (column * pen.width) / length);
      const means = rows.map((row) => Array.from({ length }, (_, c) => Math.max(...row.map(
        (queue) => run.queueLength(queue, pen.time(x(c)), pen.time(x(c + 1)))))));
      const { high } = valueAxis([1, ...means.map((row) => Math.max(...row))]);
      rows.forEach((row, i) => {
        const [y, room] = [top + head + i * step, step - 2];
        const extents = (spans) => row.flatMap(spans).map((span) => pen.extent(span));
        pen.box(pen.left, y, pen.width, room, "panel");
        for (const [left, width] of extents((queue) => queue.markedDown.within(pen.range))) {
          pen.box(left, y, width, room, "bad", 0.35);
        }
        for (const [left, width] of extents((queue) => stops(queue, pen.range))) {
          pen.hatch(left, y, width, room, "ink");
        }
        means[i].forEach((mean, c) =>
          pen.box(x(c), y + room, x(c + 1) - x(c), (-room * mean) / high, "accent"));
      });
      legendLine(pen, top + 9, [[`answers awaited from each server, 0 to ${high}`, "ink"]]);
      legendLine(pen, top + 23,
        [["■ marked down", "bad"], ["▨ crashed, paused or cut off", "muted"]]);
    },
    describe: (time, y) => (rows[Math.floor((y - head) / step)] ?? []).map((queue) => [
      `${run.labels[queue.node]}: ${rounded(run.queueLength(queue, time, time))} in flight`,
      ...stops(queue, { from: time, to: time }).map((band) => band.label),
      ...queue.markedDown.within({ from: time, to: time }).slice(0, 1).map(() => "marked down"),
    ].join(", ")).join("; "),
  };
}

// Each tier has a chart of its load and, if requests have waited there, one of its queue. So it
// has one of its caches.
function tierStrips({ tierIntervals }, height) {
  return [...new Set(tierIntervals.map((row) => row.tier))].flatMap((tier) => {
    const metrics = tierIntervals.filter((row) => row.tier === tier);
    const load = { offered: (row) => perSecond(row.attempts, row),
      goodput: (row) => perSecond(row.good ?? NaN, row) };
    return [{ name: `load of ${tier}`, format: (value) => `${rounded(value)}/s`, series: load },
      { name: `queue of ${tier}`, format: (value) => `${rounded(value)}`,
        series: { waiting: (row) => Number(row.max_queued) } },
      { name: `hit ratio of ${tier}`, format: (value) => `${rounded(value)} %`,
        series: { hits: (row) => 100 * Number(row.hits) / Number(row.lookups) } },
    ].map((chart) => chartStrip(chart, [{ metrics }], height));
  });
}

// Each of the largest reasons has a chart of the requests that failed for it.
function failureStrips({ summary, metrics, failureIntervals, story }, height) {
  const shownReasons = story ? 0 : 4;
  return summary.failures.slice(0, shownReasons).map(({ text }) => {
    const counts = new Map(failureIntervals.filter((row) => row.text === text)
      .map((row) => [Number(row.to_ns), Number(row.count)]));
    const failed = (row) => perSecond(counts.get(Number(row.to_ns)) ?? 0, row);
    return chartStrip({ name: text, format: (value) => `${rounded(value)}/s`, series: { failed } },
      [{ metrics }], height);
  });
}

// Without the lanes below them, the charts have more room.
export const stripsOf = (runs, followed, areAlone) => [
  ...CHARTS.map((chart) => chartStrip(chart, runs, areAlone ? 130 : followed.story ? 42 : 60)),
  ...failureStrips(followed, areAlone ? 60 : 42),
  ...tierStrips(followed, areAlone ? 80 : 50),
  followed.queues.length > 0 && loadStrip(followed),
].filter(Boolean);
