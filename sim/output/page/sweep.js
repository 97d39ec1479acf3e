// The page of a sweep: its verdict and failures, charts of the grid and the outages, and coverage.
import { badge, bar, command, element, link, pageFolder, table } from "./dom.js";
import { tallyTables } from "./panels.js";
import { commas, counted, duration, markedText, parseCsv, shellQuoted } from "./text.js";

const percent = (share) => `${Number((100 * share).toPrecision(2))} %`;
const fourDigits = (number) => Number(Number(number).toPrecision(4));

function failureList({ failures, runs }) {
  return failures.length > 0 && [element("h2.failures", "Failures by kind"),
    table("rows", ["property", "runs", "the first of them"], failures.map((each) => [
      [element("b.bad", each.property), each.how && element("p.muted", `after ${each.how}`),
        each.directory && element("p", link(`./${each.directory}/report.html`, "Open its page"))],
      [bar(each.runs / runs, "bad"), commas(each.runs),
        each.at_most && element("p.muted",
          `${each.at_least} to ${each.at_most}`.replaceAll(" ", "\u00a0"))],
      [`Seed ${each.first_seed}${each.shrunk ? ", shrunk" : ""}: ${each.sentence}.`,
        each.shrunk && element("p.muted", `Smallest schedule found: ${each.shrunk}.`),
        each.directory &&
          command("replay", `ballast replay ${shellQuoted(pageFolder() + each.directory)}`),
        element("p.muted", "With the scenario's file, this repeats the sweep's own run:"),
        command("run", each.replay_command)]]))];
}

// The map of a grid has a row of headings, and then texts. "3/20" counts violated runs.
function safetyMap({ safe_cells, safety_map }) {
  const [heads, ...rows] = safety_map;
  const marked = (text, column) =>
    (/^\d+\/\d+$/.test(text) && column > heads.findIndex((head) => head.endsWith(":"))
      ? element("b.bad", text) : text);
  return heads && [element("p", safe_cells),
    table("map", heads, rows.map((row) => row.map(marked))),
    element("p.muted", "An unsafe cell shows how many of its runs were violated.")];
}

// A row is [label, value, text].
function barChart(classes, title, rows) {
  const most = Math.max(...rows.map(([, value]) => value));
  const line = ([label, value, text]) => {
    const filled = bar(0, classes);
    filled.style.width = `${(60 * value) / most || 0}%`;
    return [element("span", label), element("span", filled, element("b", text))];
  };
  return element(`figure.${classes}`, element("figcaption", title), rows.map(line));
}

// Returns a column for each metric that the user has named, in the form of those in gridPanel().
function askedColumns({ asked_metrics, values }) {
  const formats = { duration, share: percent };
  return asked_metrics.flatMap((name) => {
    const key = [name, `${name}_ns`].find((each) => each in values[0]);
    return key ? [[key, name, formats[values[0][key].unit] ?? fourDigits, ""]] : [];
  });
}

// The charts show the first measures in which the cells differ.
function gridPanel(cells, sweep) {
  const columns = Object.keys(cells[0]);
  const varied = columns.slice(columns.indexOf("file") + 1, columns.indexOf("runs"));
  if (varied.length === 0 || cells.some(({ file }) => file !== cells[0].file)) {
    varied.unshift("file");
  }
  const metrics = [["runs", "runs", commas], ["violated", "violated", commas, "bad"],
    ["inconclusive", "inconclusive", commas],
    ...sweep.missed > 0 ? [["missed", "missed a bound", commas, "bad"]] : [],
    ...askedColumns(sweep), ["failed_share", "requests failed", percent, "bad"],
    ["open_share", "open at the end", percent, "bad"],
    ["p99_ns", "p99", duration, ""], ["p50_ns", "p50", duration, ""],
    ["ok_per_second", "ok/s", fourDigits, ""],
    ["recovery_p50_ns", "recovery p50", duration, ""],
    ["recovery_p99_ns", "recovery p99", duration, ""],
  ].filter(([key], i, all) => cells.some((cell) => cell[key]) &&
    all.findIndex(([other]) => other === key) === i);
  const charts = metrics.filter(([key, , , colour]) => colour !== undefined &&
    key !== "open_share" && cells.some((cell) => cell[key] !== cells[0][key]))
    .slice(0, sweep.safe_cells && sweep.asked_metrics.length === 0 ? 0 : 3);
  const text = (cell, key, format) =>
    cell[key] && markedText(cell[key], sweep.values[cell.cell - 1][key], format);
  const rows = cells.map((cell) => [...varied.map((key) => cell[key]),
    ...metrics.map(([key, , format]) => text(cell, key, format))]);
  const hasMarks = rows.flatMap((row) => row.slice(varied.length))
    .some((each) => /^>=|\?$/.test(each));
  return [element("h2", cells.length > 1 ? `By ${varied.join(" and ")}` : "All runs"),
    element("div.charts", charts.map(([key, title, format, colour]) => barChart(colour, title,
      cells.map((cell) => [varied.map((name) => cell[name]).join(", "), Number(cell[key]) || 0,
        text(cell, key, format) || "-"])))),
    table("rows.grid", [...varied, ...metrics.map(([, title]) => title)], rows),
    hasMarks && element("p.muted",
      ">= marks a lower limit, and ? a figure that has not reached a steady state.")];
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
  return runs > 0 && [element("h2", "Recovery times"),
    element("p", `From the end of the faults to the first answer, in ${counted(runs, "run")}: ` +
      `p50 ${duration(p50)}, p99 ${duration(p99)}, at most ${duration(max)}.`),
    barChart("recoveries", "runs by recovery time", coarseBuckets(rows).map(({ upTo, count }) =>
      [`up to ${duration(upTo)}`, count, commas(count)]))];
}

const outageChart = ({ outage, outages }) => outage && [element("h2", "Outages"),
  element("p", outage), barChart("", "runs by their longest outage",
    outages.map(({ range, runs }) => [range, runs, commas(runs)]))];

function coveragePanel(coverage) {
  const goals = coverage.filter(({ open, count }) => open > 0 || count > 0)
    .sort((a, b) => a.runs - b.runs);
  const reached = goals.filter(({ runs }) => runs > 0).length;
  return goals.length > 0 && [element("h2.coverage", "Coverage"), element("details",
    element("summary", `The runs reached ${reached} of ${counted(goals.length, "goal")}. ` +
      "A goal is a rare situation that is worth testing; ballast describe GOAL explains it."),
    table("rows", ["goal", "runs that reached it"], goals.map(({ algorithm, goal, runs }) =>
      [algorithm ? `${algorithm}.${goal}` : goal,
        runs > 0 ? commas(runs) : element("b", "none")])))];
}

export function sweepPanel({ sweep, grid, recoveries }) {
  const names = [...new Set(sweep.values.map((cell) => cell.scenario))];
  const cells = parseCsv(grid);
  const notes = [!sweep.complete && "The sweep is not complete.",
    sweep.runs < sweep.min_runs && `A verdict needs ${counted(sweep.min_runs, "run")}.`,
    sweep.diverged > 0 && `${counted(sweep.diverged, "run")} differed when repeated.`,
    ...sweep.reservations.map(({ message }) => `${message[0].toUpperCase()}${message.slice(1)}.`)];
  return [
    element("p", badge(sweep),
      element("b", names.length > 1 ? counted(names.length, "scenario") : names),
      element("span.muted", ` · seeds ${sweep.seeds} · ${counted(sweep.events, "event")} · ` +
        counted(sweep.faults, "fault"))),
    element("h1", sweep.claim), element("p.muted", `Faults: ${sweep.faults_text}.`),
    notes.map((note) => note && element("p.note", note)),
    safetyMap(sweep), failureList(sweep), cells.length > 1 && gridPanel(cells, sweep),
    outageChart(sweep), recoveryChart(sweep.recovery_ns, parseCsv(recoveries)),
    cells.length === 1 && gridPanel(cells, sweep),
    sweep.corpus.length > 0 && [element("h2", "Earlier failures, repeated"),
      table("rows", [], sweep.corpus.map((each) => [each.file, each.property, each.result]))],
    tallyTables(sweep), coveragePanel(sweep.coverage)];
}
