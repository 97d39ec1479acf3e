// Chooses the scenes that tell a run, the records to draw strongly, and the opening moment.
import { padded } from "./axis.js";
import { stepsOf } from "./steps.js";
import { duration, inWords, rowsOf } from "./text.js";

const MAX_SCENES = 5;
const SCENE_WEIGHTS = new Map(Object.entries({
  truncated: 65, elected: 60, crashed: 50, paused: 50, damaged: 50, fault: 45, booted: 40,
  invoked: 10, returned: 10, received: 5, fired: 5,
}));
const isFaultRow = (row) => ["crashed", "paused", "fault"].includes(row.kind);

// Returns the record of a row of the story, or -1.
function recordOfRow({ trace, story }, row) {
  const records = trace.ofEvent(row.event).filter((i) => {
    const { what, name } = trace.kindOf(i);
    return trace.nameAt(i) === row.node && [what, name].includes(row.kind);
  });
  return records.find((i) => trace.fields(i).index === story.entry) ?? records.at(-1) ?? -1;
}

// "read → 0, answered by n1", and the state of n1 at that time.
function operationWords(run, operation) {
  const { trace } = run;
  const answer = run.answerTo(operation);
  const took = duration(operation.to - operation.from);
  if (answer < 0) return { text: run.nameOf(operation), detail: `: ${operation.outcome}, ${took}` };
  const { id, name } = trace.nodes[trace.node[answer]];
  const shown = trace.state(answer) ?? trace.lastStep(id, answer)?.after;
  const state = [...rowsOf(shown)].map(([key, value]) => `${key} ${inWords(value, trace.nodes)}`)
    .filter((field) => field.length <= 40).slice(0, 6).join(", ");
  return { text: `${run.nameOf(operation)}, answered by ${name}`,
    detail: ` after ${took}${state && `. ${name} had ${state}`}` };
}

// The first node to do something matters more than those that follow it. Each version of a
// disputed log entry matters almost as much as the clash.
function weighedRows(run) {
  const told = new Set();
  return run.story.rows.map((row) => {
    const record = recordOfRow(run, row);
    const disputed = row.kind === "appended" && record >= 0 &&
      run.trace.fields(record).index === run.story.entry;
    let weight = disputed ? 70 : SCENE_WEIGHTS.get(row.kind) ?? 30;
    if (told.has(row.text + row.detail) && !isFaultRow(row)) weight = Math.min(weight, 10);
    told.add(row.text + row.detail);
    if (row.named && row.kind === "returned") weight = 80;
    if (row.clashes) weight = 100;
    const operation = row.kind === "returned" &&
      run.operations[run.trace.node[record]]?.items.find((each) => each.end === record);
    const words = {};
    if (operation) {
      Object.assign(words, operationWords(run, operation), row.clashes && { operation });
    } else if (disputed && !row.clashes) {
      // The story also gives the entry's digest, which matters only in a clash.
      const { index, term } = run.trace.fields(record);
      words.text = `appended entry ${index} of term ${term}`;
    }
    return { ...row, ...words, time: Number(row.time), record, disputed, weight };
  });
}

// If only a few messages were lost, as in a shrunk run, they are likely to matter.
function lossRows({ trace, story, summary }) {
  if (summary.messages.dropped.lost > 4) return [];
  return [...trace.select(({ what, outcome }) => what === "dropped" && outcome === "lost")]
    .filter((record) => trace.time[record] <= story.time)
    .map((record) => ({ record, time: trace.time[record], event: trace.event[record], weight: 51,
      node: trace.nameAt(record), detail: "",
      text: `sent ${trace.kindOf(record).name} to ${trace.nodes[trace.peer[record]].name}, ` +
        "and the network lost it" }));
}

// A scene is one event with its main rows, and the faults that follow it before the next scene.
function chooseScenes(rows) {
  const scenes = [];
  const most = MAX_SCENES + Math.max(0, rows.filter((row) => row.operation).length - 1);
  const least = rows.some((row) => row.operation) ? 0 : 3;
  for (const row of [...rows].reverse().sort((a, b) => b.weight - a.weight)) {
    if (scenes.length >= most || (row.weight <= 10 && scenes.length >= least)) break;
    if (!scenes.some((scene) => scene.event === row.event)) scenes.push(row);
  }
  return scenes.sort((a, b) => a.event - b.event).map((scene, i) => {
    const main = rows.filter((row) => row === scene ||
      (row.event === scene.event && row.weight > 50));
    const then = rows.filter((row) => isFaultRow(row) && row !== scene &&
      row.event >= scene.event && row.event < scenes[i + 1]?.event);
    return { ...scene, number: i + 1, main: main.slice(-3), then: then.slice(0, 2) };
  });
}

export const NO_SCENES = { scenes: [], frames: [], strong: [], byEvents: false };

// A run that held opens on its first step. A balancer's load needs the whole length of the run.
function heldOpening(run) {
  const { trace } = run;
  const steps = stepsOf(run);
  const scenes = steps.map((step) => (
    { ...step, main: [{ ...step, detail: "" }], then: [], explanation: step.detail }));
  const strong = [...new Set(steps.flatMap((step) => step.causes))];
  const [from, to] = [trace.time[trace.sending[steps[0]?.record]] ?? steps[0]?.time,
    steps.at(-1)?.time];
  const isWhole = run.queues.length > 0 || !(run.periodAt(from) && from < to);
  const range = isWhole ? padded(0, run.end) : padded(from, to);
  return { scenes, frames: [], strong, range, byEvents: !isWhole,
    cursor: steps[0]?.record ?? run.slowest?.record ?? trace.first };
}

// Returns {scenes, frames, strong, range, byEvents, cursor}. The frames are the rows of operations
// that conflict.
export function opening(run) {
  const { story, trace } = run;
  if (!story) return heldOpening(run);
  const rows = [...weighedRows(run), ...lossRows(run)];
  const scenes = chooseScenes(rows);
  const causes = (row) => trace.chain(row.record, row.clashes ? 7 : 3);
  const end = Number(story.time);
  const clashing = rows.filter((row) => row.clashes);
  const start = Math.min(end, ...(clashing.length > 0
    ? clashing.map((row) => row.operation?.from ?? trace.time[causes(row).at(-1)] ?? row.time)
    : [...rows, ...story.causes].map((place) => place.time)));
  // A scene far back would squeeze the clash into a corner.
  const frames = clashing.filter((row) => row.operation);
  const near = scenes.filter((scene) => scene.node || frames.length > 0).map((scene) => scene.time)
    .filter((time) => start === end || end - time <= 16 * (end - start));
  const calls = rows.filter((row) => row.named && row.kind === "invoked").map((row) => row.time);
  const attempts = ({ operation }) => run.pathOf(operation).filter((record) =>
    trace.kindOf(record).what === "received" &&
    trace.peer[record] === trace.node[operation.record]);
  const told = rows.filter((row) => row.clashes || row.disputed ||
    scenes.some((scene) => scene.event === row.event));
  const range = padded(Math.min(start, ...near, ...calls), end);
  return {
    scenes,
    frames,
    strong: [...new Set([...told.flatMap(causes), ...frames.flatMap(attempts)])],
    range,
    byEvents: frames.some(({ operation: { from, to } }) => 25 * (to - from) < end - range.from),
    cursor: frames.at(-1)?.record ?? cursorOf(trace, story),
  };
}

// Compares the disputed log entry of a scene's node with those of the other nodes. Returns
// {text, bad}, or null if there is nothing to say.
export function entryRemark(run, scene) {
  const { entry } = run.story;
  const logs = run.replicasWith(run.trace.node[scene.record]).map(({ id, name }) => {
    const log = run.logAt(id, cursorOf(run.trace, scene), entry);
    return { ...log, name, ...log.entries.get(entry) };
  });
  const own = logs.find((log) => log.name === scene.node);
  const unknown = logs.some((log) => log.value === undefined && !(log.length < entry));
  if (own?.term === undefined || unknown) return null;
  const names = (wanted) => logs.filter(wanted).map((log) => log.name).join(", ");
  const same = (log) => log.term === own.term && log.value === own.value;
  const differs = (log) => log.term !== undefined && !same(log);
  const final = names((log) => differs(log) && log.committed >= entry);
  if (final) return { text: `Its entry ${entry} is not the one committed on ${final}.`, bad: true };
  const others = names(differs) && `; a different one is on ${names(differs)}`;
  const copies = logs.filter(same).length;
  return { text: `Its entry ${entry} is in ${copies} of ${logs.length} logs${others}.` };
}

// Returns the last record at a place of the story.
export const cursorOf = (trace, { event, time }) =>
  event ? trace.lastOfEvent(event) : trace.lastAtTime(time);

// Returns {property, time, event} of each violation. A verdict on a history has no event of its
// own, and takes that of its last answer.
export const violationsOf = ({ story, summary }) => [
  ...(story?.before ?? []),
  ...summary.violations.map((each) => ({ ...each, event: each.witnesses.length > 0 ? each.event
    : story?.explanation && story.rows.findLast((row) => row.clashes)?.event })),
];
