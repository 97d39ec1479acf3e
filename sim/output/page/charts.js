// The strips above the lanes, on the same time axis: latency, throughput, and queues of endpoints.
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

// The scale follows the visible values. A chart of two runs shows only the first series of each.
function chartStrip({ name, format, series }, runs, height) {
  const all = Object.entries(series);
  const lines = runs.length === 1 ? all.map(([label, value]) => ({ label, value, run: runs[0] }))
    : runs.map((run, i) => ({ label: `${all[0][0]} of ${"AB"[i]}`, value: all[0][1], run }));
  const values = ({ run, value }, range) => rowsIn(run, range).map(value).filter(Number.isFinite);
  let most = Math.max(0, ...lines.flatMap((line) => values(line)));
  return most > 0 && {
    height,
    captions: (top) => [[name, top + 7, "ink"], [`≤ ${format(most)}`, top + 20]],
    draw(pen, top) {
      most = Math.max(0, ...lines.flatMap((line) => values(line, pen.range))) || most;
      pen.box(pen.left, top + height - 4, pen.width, 1, "line");
      lines.forEach(({ run, value }, i) => {
        const pieces = [[]];
        for (const row of rowsIn(run, pen.range)) {
          const [x, width] = pen.extent({ from: row.from_ns, to: row.to_ns });
          const y = top + height - 4 - (value(row) / most) * (height - 8);
          if (Number.isFinite(y)) pieces.at(-1).push([x, y], [x + width, y]);
          else pieces.push([]);
        }
        for (const points of pieces) pen.line(points, SIDE_STYLES[i]);
      });
      lines.forEach((line, i) => values(line).length > 0 && pen.text(`${"─┄"[i]} ${line.label}`,
        pen.right - 2, top + 6 + 12 * i, SIDE_STYLES[i].colour, "right"));
    },
    describe: (time) => lines.flatMap(({ label, value, run }) => {
      const row = run.metrics.find((each) => each.from_ns <= time && time < each.to_ns);
      return row && Number.isFinite(value(row)) ? `${label} ${format(value(row))}` : [];
    }).join(", "),
  };
}

// With more endpoints than rows, a row shows the longest of several queues.
function queueStrip(run) {
  const { queues } = run;
  const share = Math.ceil(queues.length / 60);
  const rows = Array.from({ length: Math.ceil(queues.length / share) },
    (_, i) => queues.slice(i * share, (i + 1) * share));
  const step = Math.min(12, Math.floor(200 / rows.length));
  return {
    height: 24 + rows.length * step,
    captions: (top) => [["queues", top + 9, "ink"], ...rows
      .map((row, i) => [row[0].name, top + 18 + (i + 0.5) * step])
      .filter((_, i) => i % Math.ceil(12 / step) === 0)],
    draw(pen, top) {
      const length = Math.ceil(pen.width / 6);
      const edge = (column) => pen.time(pen.left + (column * pen.width) / length);
      const means = rows.map((row) => Float64Array.from({ length }, (_, c) => row.reduce(
        (most, queue) => Math.max(most, run.queueLength(queue, edge(c), edge(c + 1))), 0)));
      const most = Math.ceil(Math.max(1, ...means.map((row) => Math.max(...row))));
      means.forEach((row, i) =>
        pen.shade(row, top + 18 + i * step, step - 1, "accent", (mean) => mean / most));
      for (let i = 0; i < 8; ++i) pen.box(pen.left + 8 * i, top + 4, 8, 9, "accent", (i + 1) / 8);
      pen.text(`0 to ${most} requests in flight at each endpoint`, pen.left + 70, top + 9, "muted");
    },
    describe: (time, y) => (rows[Math.floor((y - 18) / step)] ?? [])
      .map((queue) => `${queue.name}: ${rounded(run.queueLength(queue, time, time))} in flight`)
      .join(", "),
  };
}

export const stripsOf = (runs, followed) => [
  ...CHARTS.map((chart) => chartStrip(chart, runs, followed.story ? 30 : 48)),
  followed.queues.length > 0 && queueStrip(followed),
].filter(Boolean);
