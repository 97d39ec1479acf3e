// The page of a sweep: failures by kind, the grid, and recovery times.
import { badge, bar, command, element, table } from "./dom.js";
import { commas, counted, duration, parseCsv } from "./text.js";

const percent = (share) => `${Number((100 * share).toPrecision(2))} %`;

function failureList({ failures, runs }) {
  const link = (directory) => Object.assign(element("a", "Open its page"),
    { href: `./${directory}/report.html` });
  return failures.length > 0 && [element("h2", "Failures by kind"),
    table("rows", ["property", "runs", "the first of them"], failures.map((each) => [
      [element("b.bad", each.property), each.how && element("p.muted", `after ${each.how}`),
        each.directory && element("p", link(each.directory))],
      [bar(each.runs / runs, "bad"), commas(each.runs),
        element("p.muted", `${each.at_least} to ${each.at_most}`.replaceAll(" ", "\u00a0"))],
      [`Seed ${each.first_seed}: ${each.sentence}.`,
        each.shrunk && element("p.muted", `Smallest schedule found: ${each.shrunk}.`),
        command("run", each.replay_command)]]))];
}

function gridTable(cells) {
  const columns = Object.keys(cells[0]);
  const varied = columns.slice(columns.indexOf("file") + 1, columns.indexOf("runs"));
  if (varied.length === 0 || cells.some(({ file }) => file !== cells[0].file)) {
    varied.unshift("file");
  }
  const metrics = [["runs", "runs", commas], ["violated", "violated", commas, "bad"],
    ["inconclusive", "inconclusive", commas], ["failed_share", "requests failed", percent, "bad"],
    ["open_share", "open at the end", percent, "bad"],
    ["ok_per_second", "ok/s", String, ""], ["p50_ns", "p50", duration, ""],
    ["p99_ns", "p99", duration, ""], ["recovery_p50_ns", "recovery p50", duration, ""],
    ["recovery_p99_ns", "recovery p99", duration, ""],
  ].filter(([key]) => cells.some((cell) => cell[key]));
  const most = metrics.map(([key]) => cells.reduce((max, cell) => Math.max(max, cell[key]), 0));
  return [element("h2", "The grid"),
    table("rows.grid", [...varied, ...metrics.map(([, title]) => title)], cells.map((cell) => [
      ...varied.map((key) => cell[key]),
      ...metrics.map(([key, , format, colour], i) => cell[key] &&
        [colour !== undefined && bar(cell[key] / most[i], colour, 50), format(cell[key])])]))];
}

// Joins the fine buckets of a histogram into those that end at 1, 2, 5, 10 and so on.
export function coarseBuckets(rows) {
  const bound = (i) => [1, 2, 5][i % 3] * 10 ** Math.floor(i / 3);
  const buckets = [{ upTo: 1, count: 0 }];
  for (const { up_to_ns, count } of rows) {
    while (buckets.at(-1).upTo < up_to_ns) buckets.push({ upTo: bound(buckets.length), count: 0 });
    buckets.at(-1).count += Number(count);
  }
  return buckets.slice(buckets.findIndex((bucket) => bucket.count > 0));
}

function recoveryChart({ runs, p50, p99, max }, rows) {
  if (runs === 0) return element("p.muted", "No run has measured one; the check liveness does.");
  return [element("p", `From healing to the first answer, in ${counted(runs, "run")}: ` +
    `p50 ${duration(p50)}, p99 ${duration(p99)}, at most ${duration(max)}.`),
  table("grid.recoveries", ["up to", "runs"], coarseBuckets(rows).map(({ upTo, count }) =>
    [duration(upTo), [bar(count / runs, "", 600), commas(count)]]))];
}

function outageChart({ outage, outages }) {
  const most = Math.max(...outages.map(({ runs }) => runs));
  return outage && [element("h2", "Outages"), element("p", outage),
    table("grid", ["longest outage", "runs"], outages.map(({ range, runs }) =>
      [range, [bar(runs / most, "", 200), commas(runs)]]))];
}

export function sweepPanel({ sweep, grid, recoveries }) {
  const names = [...new Set(sweep.cells.map((cell) => cell.scenario))];
  const missed = sweep.goals.filter((goal) => goal.open > 0 && goal.runs === 0);
  const notes = [!sweep.complete && "The sweep is not complete.",
    sweep.runs < sweep.min_runs && `A verdict needs ${counted(sweep.min_runs, "run")}.`,
    sweep.diverged > 0 && `${counted(sweep.diverged, "run")} differed when repeated.`,
    ...sweep.reservations.map((text) => `${text[0].toUpperCase()}${text.slice(1)}.`),
    missed.length > 0 &&
      `Goals never reached: ${missed.map((each) => `${each.algorithm}.${each.goal}`).join(", ")}.`];
  return [
    element("p", badge(sweep.verdict),
      element("b", names.length > 1 ? counted(names.length, "scenario") : names),
      element("span.muted", ` · seeds ${sweep.seeds} · ${counted(sweep.events, "event")} · ` +
        counted(sweep.faults, "fault"))),
    element("h1", sweep.claim), notes.map((note) => note && element("p.note", note)),
    failureList(sweep), outageChart(sweep), gridTable(parseCsv(grid)),
    element("h2", "Recovery times"), recoveryChart(sweep.recovery_ns, parseCsv(recoveries)),
    sweep.corpus.length > 0 && [element("h2", "Earlier failures, repeated"),
      table("rows", [], sweep.corpus.map((each) => [each.file, each.property, each.result]))]];
}
