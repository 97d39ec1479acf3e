// Chooses the scenes that tell a run, the records to draw strongly, and the opening moment.
import { padded } from "./axis.js";
import { stepsOf } from "./steps.js";

// Returns the record of a row of the story, or -1.
function recordOfRow({ trace, story }, row) {
  if (row.kind === "fault") {
    return trace.ofEvent(row.event).find((i) =>
      trace.kindOf(i).isInjected && trace.time[i] === Number(row.time)) ?? -1;
  }
  const records = trace.ofEvent(row.event).filter((i) => {
    const { what, name } = trace.kindOf(i);
    return trace.nameAt(i) === row.node && [what, name].includes(row.kind);
  });
  return records.find((i) => trace.fields(i).index === story.entry) ?? records.at(-1) ?? -1;
}

// Adds to each row of the timeline its record. An answer that conflicts also gets its operation.
function locatedRows(run) {
  return run.story.rows.map((row) => {
    const record = recordOfRow(run, row);
    const operation = row.kind === "returned" && row.clashes &&
      run.operations[run.trace.node[record]]?.items.find((each) => each.end === record);
    return { ...row, time: Number(row.time), record, operation };
  });
}

// A scene is a numbered step of the story or its outline. It takes its place from its first
// sentence, or from the one that conflicts.
function storyScenes(run) {
  const { outline, steps } = run.story;
  return (outline.length > 0 ? outline : steps).map((sentences, i) => {
    const main = sentences.map((each) => ({ ...each, time: Number(each.time) }));
    const lead = main.find((each) => each.clashes) ?? main[0];
    const isFault = ["fault", "liveness_began", "scripted_message", "crashed", "damaged",
      "restarted"].includes(lead.claim.is);
    // A sentence names its node itself.
    const asRow = (each) =>
      ({ ...each, node: "", record: recordOfRow(run, each), detail: ` ${each.detail}` });
    return { ...lead, number: i + 1, record: recordOfRow(run, lead), isFault,
      main: main.map(asRow) };
  });
}

export const NO_SCENES = { scenes: [], frames: [], strong: [], byEvents: false };

// A run that held opens on its first step. A balancer's load needs the whole length of the run.
function heldOpening(run) {
  const { trace } = run;
  const steps = stepsOf(run);
  const scenes = steps.map((step) => ({ ...step, explanation: run.withGroups(step.detail),
    main: [{ ...step, node: "", text: run.withGroups(`${step.node} ${step.text}`), detail: "" }],
  }));
  const strong = [...new Set(steps.flatMap((step) => step.causes))];
  const [from, to] = [trace.time[trace.sending[steps[0]?.record]] ?? steps[0]?.time,
    steps.at(-1)?.time];
  const isWhole = run.isAboutLoad || !(run.periodAt(from) && from < to);
  const range = isWhole ? padded(0, run.end) : padded(from, to);
  return { scenes, frames: [], strong, range, byEvents: !isWhole,
    cursor: steps[0]?.record ?? run.slowest?.record ?? trace.first };
}

// Returns {scenes, frames, strong, range, byEvents, cursor}. The frames are the rows of operations
// that conflict.
export function opening(run) {
  const { story, trace } = run;
  if (!story) return heldOpening(run);
  const rows = locatedRows(run);
  const scenes = storyScenes(run);
  const causes = (row) => trace.chain(row.record, row.clashes ? 7 : 3);
  const end = Number(story.time);
  const clashing = rows.filter((row) => row.clashes);
  const start = Math.min(end, ...(clashing.length > 0
    ? clashing.map((row) => row.operation?.from ?? trace.time[causes(row).at(-1)] ?? row.time)
    : [...rows, ...scenes, ...story.diagnosis].map((place) => Number(place.time))));
  // A scene far back would squeeze the clash into a corner.
  const frames = clashing.filter((row) => row.operation);
  const near = scenes.filter((scene) => scene.node || frames.length > 0).map((scene) => scene.time)
    .filter((time) => start === end || end - time <= 16 * (end - start));
  const calls = rows.filter((row) => row.named && row.kind === "invoked").map((row) => row.time);
  const attempts = ({ operation }) => run.pathOf(operation).filter((record) =>
    trace.kindOf(record).what === "received" &&
    trace.peer[record] === trace.node[operation.record]);
  const told = [...clashing,
    ...scenes.filter(({ record, kind }) => record >= 0 && kind !== "fault")];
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
export function cursorOf(trace, { event, time, record }) {
  if (record >= 0) return trace.ofStep(record).at(-1);
  return event ? trace.endOfEvent(event) : trace.lastAtTime(time);
}

// Returns {property, time, event} of each violation. A verdict on a history has no event of its
// own, and takes that of its last answer.
export const violationsOf = ({ story, summary }) => [
  ...(story?.before ?? []),
  ...summary.violations.map((each) => ({ ...each, event: each.witnesses.length > 0 ? each.event
    : story?.explanation && story.rows.findLast((row) => row.clashes)?.event })),
];
