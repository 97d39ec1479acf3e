// The records of a run that pass the filters, indexed so that the cost of drawing a range does not
// grow with the run.
import { Intervals } from "./axis.js";

export class Layer {
  // `lanes` has the names of the nodes that are shown.
  constructor(run, lanes, { kinds, terms }) {
    const { trace } = run;
    this.run = run;
    this.laneOf = run.byNode((node) => lanes.indexOf(node?.name));
    this.kinds = trace.kinds.map((kind) => !kinds || kinds.includes(kind.label));
    this.terms = terms && new Set(terms);
    this.messages = new Intervals();
    // For each lane: the times of its facts, and of messages that have their upper or lower end
    // there.
    this.lanes = lanes.map((name) => (
      { node: run.nodes.find((node) => node.name === name)?.id, facts: [], upper: [], lower: [] }));
    const marked = trace.kinds.map(({ what }) =>
      ["stated", "logged", "assertion_failed", "clock_set", "damaged", "refused"].includes(what));
    for (let i = 0; i < trace.count; ++i) {
      if (!marked[trace.kind[i]] || !this.shows(i)) continue;
      this.lanes[this.laneOf[trace.node[i]]].facts.push(trace.time[i]);
    }
    for (const sending of trace.sent) this.addMessage(sending);
  }

  addMessage(sending) {
    const { trace } = this.run;
    let last = sending;
    while (trace.nextFate[last] >= 0) last = trace.nextFate[last];
    if (!this.shows(sending)) return;
    const from = this.laneOf[trace.node[sending]];
    const to = this.laneOf[trace.peer[sending]];
    this.messages.add(sending, trace.time[sending], trace.time[last]);
    this.lanes[Math.min(from, to)].upper.push(trace.time[sending]);
    this.lanes[Math.max(from, to)].lower.push(trace.time[sending]);
  }

  // A message belongs to the term in which its sender was.
  shows(record) {
    const { trace } = this.run;
    const source = trace.sending[record] < 0 ? record : trace.sending[record];
    if (!this.kinds[trace.kind[source]] || this.laneOf[trace.node[source]] < 0) return false;
    if (trace.kindOf(source).isSending && this.laneOf[trace.peer[source]] < 0) return false;
    return !this.terms || this.terms.has(String(this.run.roleAt(trace.node[source], source)?.term));
  }

  // Returns the nearest record of another event that is shown and wanted, or -1.
  next(cursor, direction, wanted = () => true) {
    const { trace } = this.run;
    for (let i = cursor + direction; i >= 0 && i < trace.count; i += direction) {
      if (trace.event[i] !== trace.event[cursor] && wanted(i) && this.shows(i)) return i;
    }
    return -1;
  }
}
