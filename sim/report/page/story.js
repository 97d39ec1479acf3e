// Chooses the scenes that tell a violation, the records to draw strongly, and the opening moment.
import { padded } from "./axis.js";
import { seconds } from "./text.js";

const MAX_SCENES = 5;
const SCENE_WEIGHTS = new Map(Object.entries({
  truncated: 65, elected: 60, crashed: 50, paused: 50, damaged: 50, fault: 45, booted: 40,
  invoked: 10, returned: 10, received: 5, fired: 5,
}));
const isMishap = (row) => ["crashed", "paused", "fault"].includes(row.kind);

// Returns the record of a row of the story, or -1.
function recordOfRow({ trace, story }, row) {
  const records = trace.ofEvent(row.event).filter((i) => {
    const { what, name } = trace.kindOf(i);
    return trace.nodes[trace.node[i]].name === row.node && [what, name].includes(row.kind);
  });
  return records.find((i) => trace.fields(i).index === story.entry) ?? records.at(-1) ?? -1;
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
    if (told.has(row.text + row.detail) && !isMishap(row)) weight = Math.min(weight, 10);
    told.add(row.text + row.detail);
    if (row.named && row.kind === "returned") weight = 80;
    if (row.clashes) weight = 100;
    const operation = row.kind === "returned" &&
      run.operations[run.trace.node[record]]?.items.find((each) => each.end === record);
    const words = {};
    if (operation) {
      words.text = `ended ${run.nameOf(operation)}`;
      words.detail = `: ${operation.outcome}, begun at ${seconds(operation.from)}`;
    } else if (disputed && !row.clashes) {
      // The story also gives the entry's digest, which matters only in a clash.
      const { index, term } = run.trace.fields(record);
      words.text = `appended entry ${index} of term ${term}`;
    }
    return { ...row, ...words, time: Number(row.time), record, disputed, weight };
  });
}

// A scene is one event with its main rows, and the faults that follow it before the next scene.
function chooseScenes(rows) {
  const scenes = [];
  for (const row of [...rows].reverse().sort((a, b) => b.weight - a.weight)) {
    if (scenes.length >= MAX_SCENES || (row.weight <= 10 && scenes.length >= 3)) break;
    if (!scenes.some((scene) => scene.event === row.event)) scenes.push(row);
  }
  return scenes.sort((a, b) => a.event - b.event).map((scene, i) => {
    const main = rows.filter((row) => row === scene ||
      (row.event === scene.event && row.weight > 50));
    const then = rows.filter((row) => isMishap(row) && row !== scene &&
      row.event >= scene.event && row.event < scenes[i + 1]?.event);
    return { ...scene, number: i + 1, main: main.slice(-3), then: then.slice(0, 2) };
  });
}

// Returns {scenes, strong, range, cursor}. A run that held opens on its whole length.
export function opening(run) {
  const { story, trace } = run;
  if (!story) return { scenes: [], strong: [], range: padded(0, run.end), cursor: trace.last };
  const rows = weighedRows(run);
  const scenes = chooseScenes(rows);
  const causes = (row) => trace.chain(row.record, row.clashes ? 7 : 3);
  const end = Number(story.time);
  const clashing = rows.filter((row) => row.clashes);
  const start = Math.min(end, ...(clashing.length > 0
    ? clashing.map((row) => trace.time[causes(row).at(-1)] ?? row.time)
    : [...rows, ...story.causes].map((place) => place.time)));
  // A scene far back would squeeze the clash into a corner.
  const near = scenes.filter((scene) => scene.node).map((scene) => scene.time)
    .filter((time) => start === end || end - time <= 16 * (end - start));
  const told = rows.filter((row) => row.clashes || row.disputed ||
    scenes.some((scene) => scene.event === row.event));
  return {
    scenes,
    strong: [...new Set(told.flatMap(causes))],
    range: padded(Math.min(start, ...near), end),
    cursor: cursorOf(trace, story),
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

// Returns {property, time, event} of each violation. A verdict on a history has no event.
export const violationsOf = ({ story, summary }) => [
  ...(story?.before ?? []),
  ...summary.violations.map((each) => ({ ...each, event: each.witnesses.at(-1) && each.event })),
];
