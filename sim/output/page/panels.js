// The text around the diagram. Each function returns elements for a view as it is now.
import { badge, bar, button, command, element, link, pageFolder, table } from "./dom.js";
import { cursorOf, entryRemark, violationsOf } from "./story.js";
import { briefSeconds, commas, counted, duration, inWords, rowsOf, seconds, shellQuoted, shortened }
  from "./text.js";

const SHOWN_FINDINGS = 4;

const mainClause = ({ node, text }) => `${node} ${text}`.trim();

const openText = ({ summary }) =>
  (summary.trace.left_out > 0 ? "its end is not on this page" : "still open at the end");

function omissions(view) {
  if (!view.showsMessages) return [];
  const { summary, contents, recorded, nodes } = view.run;
  const { level, records, left_out } = summary.trace;
  const periods = recorded.length > 3 ? `of ${recorded.length} periods around faults and the end`
    : recorded.map(({ from, to }) => `from ${seconds(from, 3)} to ${seconds(to, 3)}`).join(", ");
  return [
    ["none", "facts"].includes(level) &&
      `The trace level is "${level}". Run with --trace messages to see messages and states.`,
    left_out > 0 && `This page has all records ${periods}, and elsewhere only ` +
      `${contents.outline_complete ? "" : "the first 100,000 changes of "}faults and roles. ` +
      `For everything, use ballast run with --trace-cap ${records + left_out}.`,
    nodes.length > view.usualLanes.length && `The diagram starts with ${view.usualLanes.length} ` +
      `of ${counted(nodes.length, "node")}. "Nodes" in the menu "More" has the others.`,
  ].filter(Boolean);
}

// A failure's page finds its neighbours by its place in the folder of the sweep.
function neighbours({ target }) {
  const place = /\/failures\/[0-9a-f]+\/(original\/)?report\.html$/.exec(location.pathname);
  const isOriginal = Boolean(place?.[1]);
  return place && element("nav",
    link(isOriginal ? "../../../report.html" : "../../report.html", "The sweep"),
    isOriginal && link("../report.html", "The shrunk run"),
    target.shrunk && link("original/report.html", "The run that the sweep found"));
}

export function headPanel(view) {
  const { summary, story, target } = view.run;
  const about = ({ summary: s, servers, end }, title) => element("p",
    title && element("b", `${title} `), badge(s), element("b", s.scenario),
    element("span.muted", ` · seed ${s.seed} · ${counted(servers, "server")} · ` +
      `${counted(s.faults.filter((fault) => fault.fired).length, "fault")} · ` +
      (s.messages.dropped.lost ? `${counted(s.messages.dropped.lost, "lost message")} · ` : "") +
      `${counted(s.events, "event")} in ${duration(end)} · fingerprint ${s.fingerprint}`));
  const reasons = summary.verdict === "inconclusive" ? summary.reasons : [];
  const shrunk = target.shrunk && "Ballast shrank the failure to this run, so its seed, times " +
    "and values may differ from those of the full run.";
  const messages = (list) => list.map((note) => note.message);
  const notes = [target.note, shrunk, ...messages(reasons), ...messages(summary.notes),
    ...omissions(view)].map((note) => note && element("p.note", note));
  if (view.divergence) {
    const texts = view.runs.map(({ trace }) => trace.ofEvent(view.divergence)
      .map((record) => `${seconds(trace.time[record], 9)}: ${trace.describe(record)}`));
    return [element("h1", `The runs part at event ${commas(view.divergence)}.`),
      view.runs.map((run, i) => {
        const first = texts[i].find((_, at) => texts[0][at] !== texts[1][at]);
        return [about(run, `${["A (solid, above)", "B (dashed, below)"][i]} ${run.target.path}`),
          element("p.muted", first ?? "The event has no further effect in this run.")];
      }), notes];
  }
  const { operations, latency_ns: latency } = summary;
  const counts = `${commas(operations.ok)} of ${counted(operations.invoked, "operation")} ok` +
    (operations.open > 0 ? `, ${commas(operations.open)} open at the end` : "") +
    (latency?.count > 0 && !summary.commands.length
      ? `; p50 ${duration(latency.p50)}, p99 ${duration(latency.p99)}` : "");
  const { hasBallots, description } = view.run;
  const finding = (wanted) => summary.findings.find(({ code }) => code === wanted);
  const lead = hasBallots ? finding("value_chosen")
    : operations.invoked === 0 ? finding("split_vote") ?? summary.findings[0] : undefined;
  const sentence = story?.sentence ?? summary.violations[0]?.sentence ??
    (summary.missed && messages(summary.missed).join("; ")) ??
    (summary.verdict === "held" && summary.impact ? `Safe, but ${summary.impact.message}`
      : lead?.message ?? (operations.invoked > 0 ? counts
        : `${counted(summary.messages.sent, "message")} sent`));
  const reason = summary.violations.length === 0 && summary.failures[0];
  const why = reason ? ` The largest reason of failures: ${reason.text}.` : "";
  return [neighbours(view.run), about(view.run),
    element("h1", shortened(`${sentence}.${why}`, 400)),
    story?.explanation && element("details.muted", element("summary", "In detail"),
      `${story.explanation}.`),
    story && element("p", "The property ", element("b", story.property), `: ${story.summary} `,
      story.source && element("span.muted", `(${story.source})`)),
    !story && description && element("p.muted", description),
    notes];
}

// Lists the reasons of failures, or the parts of a latency. `amount` words the size of a row.
function partsTable(title, heading, rows, amount) {
  const percent = (share) => `${Number((100 * share).toPrecision(3))} %`;
  return rows.length > 0 && [element("h2", title),
    table("rows.grid", ["", heading, "share", "top server"], rows.map((row) => [row.text,
      amount(row), percent(row.share),
      row.top_server && `${row.top_server}: ${percent(row.top_share)}`]))];
}

export function findingsPanel({ run, divergence }) {
  if (run.story || divergence) return [];
  const { findings, failures, slowest } = run.summary;
  const items = findings.map(({ message }) => element("li", `${message}.`));
  const rest = items.splice(SHOWN_FINDINGS);
  return [partsTable("Why requests failed", "count", failures, (row) => commas(row.count)),
    partsTable("Where the slowest 1 % of the successes spent their time", "mean",
      slowest?.parts ?? [], (row) => duration(Number(row.mean_ns))),
    items.length > 0 && [element("h2", "Findings"), element("ul", items)],
    rest.length > 0 && element("details", element("summary", `${rest.length} more`),
      element("ul", rest))];
}

// Shows the logs from index `low` on. Each box is an entry, with the term that created it.
function logsTable({ run, layer }, replicas, cursor, low, length) {
  const indexes = Array.from({ length }, (_, i) => Math.max(low, 1) + i);
  const mark = (index) => (index === run.story?.entry ? "disputed" : "");
  const row = ({ id, name }) => {
    const log = run.logAt(id, cursor, indexes[0]);
    const status = run.statusAt(id, cursor);
    return element("tr", element("th", name), indexes.map((index) => {
      const term = log.entries.get(index)?.term ?? (index > log.length ? null : "…");
      const cell = element(`td.${mark(index)}`, term, term && index <= log.committed && "✓");
      if (term !== null) cell.style.background = `var(--${run.termColour(term)})`;
      return cell;
    }), element(status[0] === "leader" ? "th.leader" : "th", status.at(-1) ?? ""));
  };
  return element("table.logs",
    element("tr", element("th", "entry"), indexes.map((i) => element(`th.${mark(i)}`, i))),
    replicas.filter(({ id }) => layer.laneOf[id] >= 0).map(row));
}

export function scenesPanel(view) {
  const { story, trace, hasLogs } = view.run;
  if (view.opening.scenes.length === 0 || view.divergence) return [];
  const withLogs = hasLogs && story?.entry > 0;
  const lastStep = view.opening.scenes.findLast((scene) => !scene.isFault);
  const replicas = view.run.replicasWith(trace.node[lastStep?.record]);
  // Among several sentences, only one that conflicts stands out.
  const isBold = (scene, row) => !scene.isFault && (scene.main.length === 1 || row.clashes);
  const sentence = (scene, row) => element("span",
    briefSeconds(row.time) !== briefSeconds(scene.time) &&
      element("span.muted", `${briefSeconds(row.time)}: `),
    element(isBold(scene, row) ? "b" : "span", mainClause(row)),
    element("span.muted", shortened(row.detail, 300)));
  const widthOf = ({ explanation, main }) => {
    const characters = main.reduce((sum, row) => sum + row.text.length, 0);
    return characters > 400 ? "wide" : explanation?.length > 160 && "long";
  };
  const remark = (said) => said && element(said.bad ? "b.bad" : "span", said.text);
  const classes = (scene) => ["scene", scene.clashes && "clashes",
    scene.decides && "decides", widthOf(scene)].filter(Boolean).join(".");
  const card = (scene) => button(classes(scene), () => view.visit(scene),
    element("span", element("b.number", scene.number), briefSeconds(scene.time),
      scene.clashes && element("b.bad", " · in conflict")),
    withLogs && !scene.isFault && view.run.periodAt(scene.time) &&
      logsTable(view, replicas, cursorOf(trace, scene), story.entry - 2, 4),
    scene.main.map((row) => sentence(scene, row)),
    scene.explanation && element("span", scene.explanation),
    withLogs && !scene.isFault && remark(entryRemark(view.run, scene)),
    story?.before.filter((line) => !scene.isFault && line.event === scene.event)
      .map((line) => element("span.bad", element("b", "Already a violation: "), line.summary)));
  return [withLogs && element("p.muted", "Each row is a node's copy of the log. A term is one " +
    "leader's time in office; a box shows the term that wrote the entry. ✓ means committed: the " +
    "entry must never change."),
  view.run.hasBallots && element("p", "A ballot is one attempt to get a value chosen. Ballot " +
    "1.n3 is round 1 of node n3; the higher round wins, and then the higher node. A value is " +
    "chosen once a quorum, usually a majority of the nodes, has accepted it in one ballot."),
  story?.notice && element("p.muted", story.notice),
  element("aside.scenes", view.opening.scenes.map(card))];
}

// A table has a column for each of a few nodes of one algorithm. A field with long values instead
// has a line for each node, across the columns.
function stateTables({ run, cursor, shownNodes, focus }) {
  const { trace } = run;
  const words = (value) => (value === undefined ? "" : inWords(value, trace.nodes));
  const cell = (tag, { step, old, fresh }, key, label = "") => {
    const [before, after] = [old.get(key), fresh.get(key)].map(words);
    const now = trace.event[step?.start] === (trace.kindOf(focus).startsStep
      ? trace.event : trace.cause)[focus];
    const changed = now && before !== after;
    const made = element(changed ? `${tag}.changed` : tag, label, after.length <= 160 ? after
      : element("details", element("summary", counted(after.length, "character")), after));
    if (changed) made.title = `before this step: ${before}`;
    return made;
  };
  const row = (nodes, key) => {
    const texts = nodes.map(({ fresh }) => words(fresh.get(key)));
    const fits = nodes.length === 1 || texts.every((text) => text.length * nodes.length <= 45);
    const lines = () => nodes.filter((_, i) => !["", "none", "[]"].includes(texts[i]))
      .map((node) => cell("div", node, key, element("span.muted", `${node.name}: `)));
    const breakable = key.split(/(?<=[._])/).map((part) => [part, element("wbr")]);
    return element("tr", element("th", breakable),
      fits ? nodes.map((node) => cell("td", node, key))
        : Object.assign(element("td", lines()), { colSpan: nodes.length }));
  };
  const columns = innerWidth < 500 ? 3 : 5;
  return [...new Set(shownNodes.map((node) => node.algorithm))].map((algorithm) => {
    const all = shownNodes.filter((node) => node.algorithm === algorithm)
      .map((node) => ({ ...node, step: trace.lastStep(node.id, cursor) }))
      .map((n) => ({ ...n, old: rowsOf(n.step?.before), fresh: rowsOf(n.step?.after) }));
    if (all.every(({ fresh }) => fresh.size === 0)) return null;
    return [element("b", algorithm), all.map((_, i) => {
      const nodes = i % columns === 0 ? all.slice(i, i + columns) : [];
      const keys = [...new Set(nodes.flatMap(({ fresh }) => [...fresh.keys()]))];
      return nodes.length > 0 && element("table.state",
        element("tr", element("th"), nodes.map(({ id, name, step }) =>
          element("td", element("b", name), !step && ` ${run.statusAt(id, cursor).join(", ")}`))),
        keys.map((key) => row(nodes, key)));
    })];
  }).filter(Boolean);
}

function checkList({ run, cursor }) {
  const violations = violationsOf(run);
  const { checks } = run.summary;
  const names = new Set([...violations.map((each) => each.property),
    ...Object.keys(checks).filter((name) => checks[name] > 0)]);
  const broken = (name) =>
    violations.find((each) => each.property === name && cursorOf(run.trace, each) <= cursor);
  const held = [...names].filter((name) => !broken(name));
  return element("div.checks", [...names].filter(broken).map((name) =>
    element("div.bad", `✗ ${name}: violated at ${briefSeconds(broken(name).time)}`)),
  held.length > 0 && element("details",
    element("summary", `✓ ${counted(held.length, "check")} without a violation so far`),
    held.join(", ")));
}

const section = (title, heads, rows) =>
  rows.length > 0 && [element("h2", title), table("rows", heads, rows)];

// Takes the summary of a run or a sweep.
export const tallyTables = ({ commands, assertions, known_failures: known }) => [
  section("Test commands", ["command", "runs", "succeeded", "failed"], commands.map((each) =>
    [each.command, ...[each.runs, each.passes, each.failures].map((count) => commas(count))])),
  section("Assertions", ["assertion", "kind", "passes", "failures"], assertions.map((each) =>
    [each.message, each.kind, commas(each.passes), commas(each.failures)])),
  section("Known failures", ["failure", "set aside"], known.map((each) =>
    [each.failure, commas(each.count)]))];

export function eventPanel(view) {
  const { run: { trace }, cursor, focus } = view;
  if (cursor < 0) return element("h2", "No records");
  if (view.unrecorded) {
    return [element("h2", `At ${seconds(view.time)}`),
      element("div.effects", element("b", view.unrecorded.text)), inspectCommand(view)];
  }
  const cause = trace.causeOf(focus);
  const others = trace.ofStep(cursor).filter((record) => record !== focus);
  return [
    element("h2", view.divergence > 0 && `${"AB"[view.side]}: `,
      trace.ofStep(cursor).includes(trace.ofEvent(trace.event[cursor])[0])
        ? `Event ${commas(trace.event[cursor])}` : "A fault", ` at ${seconds(view.time)}`),
    element("div.effects", element("p", element("b", trace.describe(focus))),
      cause >= 0 && element("p", "because ",
        button("link", () => view.pick(cause), trace.describe(cause, false))),
      others.length > 0 && element("details.muted",
        element("summary", `${counted(others.length, "more record")} in this event`),
        others.slice(0, 200).map((record) => element("p", trace.describe(record))))),
    view.request?.record === focus && element("p",
      button("link", () => view.parts.request.scrollIntoView(), "Its path is below ↓")),
    inspectCommand(view)];
}

export function statePanel(view) {
  const { run, cursor } = view;
  const replicas = run.replicasWith(run.trace.node[view.focus]);
  const longest = () =>
    Math.max(0, ...replicas.map(({ id }) => run.logAt(id, cursor, Infinity).length ?? 0));
  const states = cursor >= 0 ? stateTables(view) : [];
  const checks = checkList(view);
  return [states.length > 0 &&
    [element("h2", "State, and ", element("span.changed", "what this step changed")), states],
  checks.hasChildNodes() && [element("h2", "Checks"), checks], tallyTables(run.summary),
  run.hasLogs && [element("h2", "Ends of the logs"),
    logsTable(view, replicas, cursor, longest() - 6, 7)]];
}

export function storyPanel(view) {
  const { story, description } = view.run;
  const timeOf = (place) => button("link", () => view.visit(place), seconds(place.time));
  const lines = (list) => list.map((line) => [timeOf(line), line.text]);
  return story && [description && [element("h2", "The scenario"), element("p", description)],
    section("The stall", [], lines(story.diagnosis)),
    story.stacks && element("details", element("summary", "Where the threads wait"),
      element("div.scrolls", element("pre", story.stacks))),
    section("Earlier violations of other properties", [], lines(story.before)),
    section("Timeline", ["time", "node", "what"], story.rows.map((row) =>
      [timeOf(row), row.node, element(row.clashes ? "b.bad" : "span", row.text)]))];
}

function outputPanel(view, output) {
  const { request, run, run: { trace } } = view;
  const shown = output.slice(-200);
  const ending = { ok: "succeeded", fail: "failed", info: "was killed", open: "still ran" };
  return [element("h2", `${run.nameOf(request)} ${ending[request.outcome]} after `,
    `${duration(request.to - request.from)} `,
    button("", () => view.showRequest(request), "Zoom to it")),
  shown.length > 0 && table("rows", ["time", "output"], shown.map(({ record, text }) =>
    [button("link", () => view.moveTo(record), seconds(trace.time[record])), text])),
  element("p.muted", `${trace.nameAt(request.record)}.log has all of the node's output.`)];
}

export function requestPanel(view) {
  const { request, path, run: { trace, slowest } } = view;
  if (!request) return [];
  const output = view.run.outputOf(request);
  if (output) return outputPanel(view, output);
  const total = request.to - request.from;
  const ending = { ok: "ok", fail: "failed", info: "unanswered", open: openText(view.run) };
  const title = request === slowest ? "The slowest request on this page" : "The request";
  return [element("h2", `${title}: ${duration(total)}, ${ending[request.outcome]} `,
    button("", () => view.showRequest(request), "Zoom to it")),
  table("rows.grid", ["time", "step", "since the step before"], path.slice(0, 200).map((at, i) => {
    const wait = trace.time[at] - trace.time[path[i - 1] ?? at];
    return [button("link", () => view.moveTo(at), seconds(trace.time[at])),
      trace.describe(at, false), wait > 0 && [bar(Math.min(wait / total, 1)), duration(wait)]];
  })), path.length > 200 && element("p.muted", `Left out: ${counted(path.length - 200, "step")}.`)];
}

function commandLine({ run, program }, verb, more = "") {
  const { path, beside } = run.target;
  return `${shellQuoted(program || "ballast")} ${verb} ` +
    `${shellQuoted(beside ? pageFolder() + path : path)}${more}`;
}

// The command stops where the cursor stands: after the step. A time includes all events of its
// instant, so if another follows in it, the command stops before that one.
function inspectCommand(view) {
  const { cursor, focus, time, run: { trace, target } } = view;
  const next = trace.lastOfEvent(trace.event[cursor]) + 1;
  const when = trace.time[next] === time ? trace.event[next] : `${time}ns`;
  const node = !view.unrecorded && trace.nameAt(focus);
  return target.replayable && command("stop here",
    commandLine(view, "replay", ` --until ${when}${node ? ` --node ${node}` : ""}`));
}

export function commandsPanel(view) {
  const { run, run: { target: { beside, replayable } } } = view;
  const line = (verb, more) => commandLine(view, verb, more);
  const violated = run.summary.verdict === "violated";
  return (replayable || violated) && [element("h2", "Commands"),
    beside && pageFolder() === "./" && element("p.muted", "In the folder of the results:"),
    replayable && command("replay", line("replay")),
    replayable && run.story && !run.meantToFail &&
      command("when fixed", line("replay", " --fixed --keep tests/corpus")),
    violated && command("shrink", line("shrink"))];
}

export function tipPanel({ run, record, operation, text }) {
  if (!run) return element("p", text);
  const { trace } = run;
  const sending = trace.sending[record];
  const cause = trace.causeOf(sending < 0 ? record : sending);
  return [text && element("p", text), element("p", element("b", trace.describe(record))),
    element("p.muted", `event ${commas(trace.event[record])} at ${seconds(trace.time[record], 9)}`,
      sending >= 0 && `, sent ${duration(trace.time[record] - trace.time[sending])} earlier`),
    operation && element("p", operation.end < 0 ? openText(run)
      : `after ${duration(operation.to - operation.from)}: ${trace.describe(operation.end)}`),
    cause >= 0 && element("p", `because ${shortened(trace.describe(cause), 300)}`)];
}
