// Turns the states that nodes show into bands, for algorithms that state no facts about roles.
import { Intervals } from "./axis.js";
import { inWords, rowsOf } from "./text.js";

const MAX_STEPS = 30000; // of all nodes together, because each step's state must be parsed
const MAX_SERVERS = 12;

// Returns the spans {from, to, text} of each field, over the node's last steps up to `until`.
function spansByField(run, node, until) {
  const { trace } = run;
  const marks = trace.nodes[node].records.filter((record) => trace.windowOf(record) &&
    (trace.kindOf(record).startsStep || trace.kindOf(record).what === "crashed"));
  const most = Math.floor(MAX_STEPS / run.servers);
  const start = Math.max(0, marks.filter((record) => trace.time[record] <= until).length - most);
  const fields = new Map();
  for (let at = start; at < Math.min(marks.length, start + 2 * most); ++at) {
    const from = trace.time[marks[at]];
    const to = Math.min(trace.time[marks[at + 1]] ?? Infinity, run.periodOf(marks[at]).to);
    for (const [key, value] of rowsOf(trace.lastStep(node, marks[at])?.after)) {
      if (!fields.has(key)) fields.set(key, []);
      const text = inWords(value, trace.nodes);
      const last = fields.get(key).at(-1);
      if (last?.text === text && last.to === from) last.to = to;
      else fields.get(key).push({ from, to, text });
    }
  }
  return fields;
}

// Returns {role, rows} for each node that has bands: the spans of its field `role`, and
// {key, spans} for the other fields that change least often in its group. It omits constants.
export function stateBands(run, until) {
  const bands = [];
  if (run.servers > MAX_SERVERS) return bands;
  const nodes = run.nodes.filter(({ id }) => id <= run.servers && run.roles[id].items.length === 0)
    .map(({ id }) => ({ id, fields: spansByField(run, id, until) }));
  for (const { id, fields } of nodes) {
    const group = nodes.filter((other) => run.groupOf[other.id] === run.groupOf[id]);
    const all = (key) => group.flatMap((other) => other.fields.get(key) ?? []);
    const keys = [...new Set(group.flatMap((other) => [...other.fields.keys()]))]
      .filter((key) => key !== "role" && new Set(all(key).map((span) => span.text)).size > 1)
      .sort((a, b) => all(a).length - all(b).length).slice(0, run.servers > 5 ? 2 : 4);
    const spans = (key) => Intervals.of((fields.get(key) ?? [])
      .map((span, i) => ({ ...span, i, leads: run.isInOffice(id, span.from) })));
    bands[id] = { role: spans("role"), rows: keys.map((key) => ({ key, spans: spans(key) })) };
  }
  return bands;
}
