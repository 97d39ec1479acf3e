// Derives from a trace the things that last: roles, faults, operations, queues and logs. All come
// from the shared facts of sim/protocol/fact.h, so any algorithm that states them gets the picture.
import { Intervals, countUpTo } from "./axis.js";
import { stateBands } from "./states.js";
import { inWords, parseCsv } from "./text.js";
import { Trace } from "./trace.js";

// The role after each of these facts. A candidate is drawn as a leader while the simulator's
// timeline of leaders has it in office.
const ROLES = {
  term_started: "follower", stepped_down: "follower", campaigned: "candidate", elected: "candidate",
};
// A run without terms shows its ballots in their place.
const BALLOT_ROLES = {
  prepared: "candidate", promised: "follower", accept_asked: "leader", decided: "follower",
};

// The number of requests in flight at an endpoint, over time.
export class Queue {
  times = [0];
  lengths = [0];
  areas = [0];

  change(time, by) {
    this.areas.push(this.area(time, this.times.length - 1));
    this.lengths.push(this.lengths.at(-1) + by);
    this.times.push(time);
  }

  area(time, at = countUpTo(this.times, time) - 1) {
    return at < 0 ? 0 : this.areas[at] + this.lengths[at] * (time - this.times[at]);
  }

  mean(from, to) {
    const at = countUpTo(this.times, from) - 1;
    if (!(this.times[at + 1] < to)) return this.lengths[at] ?? 0;
    return (this.area(to) - this.area(from, at)) / (to - from);
  }
}

export class Run {
  constructor({ run, ...target }, records) {
    this.target = target;
    this.summary = run.summary;
    this.description = run.description;
    this.story = run.story;
    this.firedFaults = run.faults;
    this.meantToFail = run.meant_to_fail;
    this.groupOf = [-1].concat(run.groups.flatMap((count, group) => Array(count).fill(group)));
    this.servers = this.groupOf.length - 1;
    this.places = [""].concat(run.places);
    this.labels = [""].concat(run.labels);
    this.contents = run.trace;
    this.metrics = parseCsv(run.metrics);
    this.tierIntervals = run.tiers ?? [];
    this.failureIntervals = run.failures ?? [];
    this.end = Number(run.summary.time);
    const trace = (this.trace = new Trace(run.trace, records));
    this.nodes = trace.nodes.slice(1);
    // The page has all records of these periods, of which there is one for each window.
    this.recorded = run.summary.trace.left_out === 0 ? [{ from: 0, to: this.end }]
      : trace.windows.map(({ first, last }) => ({ from: trace.time[first], to: trace.time[last] }));
    this.faults = trace.select((kind) => kind.isFault || kind.what === "booted");
    const tenures = this.byNode(() => []);
    for (const { node, from, to } of run.leaders) {
      tenures[node].push({ from: Number(from), to: Number(to) });
    }
    this.tenures = tenures.map(Intervals.of);
    this.findRoles();
    this.findBands();
    this.findOperations();
    this.findQueues(run.request_times);
    this.findLogs();
    const showsRole = ({ id }) => trace.lastStep(id, trace.last)?.after?.role !== undefined;
    this.states = this.story || this.nodes.slice(0, 12).some(showsRole)
      ? stateBands(this, Number(this.story?.time ?? this.end)) : [];
  }

  // Such a run is better told by charts than by its messages.
  get isAboutLoad() {
    return !this.story && (this.queues.length > 0 || this.tierIntervals.length > 0);
  }

  // Puts the group before each plain name of a server, as the simulator's own sentences do.
  withGroups(text) {
    return text.replace(/(?<![\w/.])n(\d+)\b(?![/.]\S)/g, (name, id) => this.labels[id] ?? name);
  }

  // Returns the recorded period that has this time, or undefined.
  periodAt(time) {
    return this.recorded.find(({ from, to }) => from <= time && time <= to);
  }

  // Returns the recorded period that has this record, or undefined.
  periodOf(record) {
    return this.recorded[this.trace.windows.indexOf(this.trace.windowOf(record))];
  }

  byNode(make) {
    return this.trace.nodes.map(make);
  }

  factsAndCrashes(names) {
    return this.trace.select(({ what, name }) =>
      what === "crashed" || (what === "stated" && names.includes(name)));
  }

  isInOffice(node, time) {
    return this.tenures[node].within({ from: time, to: time })
      .some(({ from, to }) => from === time || (from < time && time < to));
  }

  findRoles() {
    const { trace } = this;
    const stated = (names) => trace.facts(...Object.keys(names)).length > 0;
    const ballots = !stated(ROLES) && trace.facts("prepared", "promised").length > 0;
    const names = ballots ? BALLOT_ROLES : ROLES;
    const spans = this.byNode(() => []);
    for (const record of this.factsAndCrashes(Object.keys(names))) {
      const last = spans[trace.node[record]].at(-1);
      const { name } = trace.kindOf(record);
      const fields = trace.fields(record);
      const term = fields.ballot ? inWords(fields.ballot, trace.nodes) : fields.term ?? last?.term;
      const leads = !ballots && names[name] === "candidate" &&
        this.isInOffice(trace.node[record], trace.time[record]);
      const role = leads ? "leader" : names[name] ?? "follower";
      if (term === undefined) continue;
      if (last?.term === term && (last.role === role || name === "promised")) continue;
      if (last) last.to = trace.time[record];
      spans[trace.node[record]].push(
        { from: trace.time[record], to: this.end, record, role, term });
    }
    const termsOf = (list) => [...new Set(list.map((span) => span.term))]
      .sort((a, b) => parseInt(a) - parseInt(b));
    const led = termsOf(spans.flat().filter((span) => ballots || span.role === "leader"));
    this.hasBallots = ballots;
    this.termName = ballots ? "ballot" : "term";
    this.terms = termsOf(spans.flat());
    this.ranks = new Map((led.length > 0 ? led : this.terms).map((term, i) => [term, i]));
    this.roles = spans.map(Intervals.of);
    this.roleRecords = spans.map((list) => list.map((span) => span.record));
  }

  roleAt(node, record) {
    return this.roles[node].items[countUpTo(this.roleRecords[node], record) - 1];
  }

  // Names a colour of page.css. Terms without a leader leave the hues to those with one.
  termColour(term) {
    return this.ranks.has(term) ? `term${this.ranks.get(term) % 10}` : "plain";
  }

  // A band is one condition of a node, or of its links to a set of peers. Faults can overlap, so
  // each list of peers has a count.
  findBands() {
    const { trace } = this;
    const bands = this.byNode(() => []);
    const open = this.byNode(() => new Map());
    const change = (record, name, by, node = trace.node[record], peer = "") => {
      const from = trace.time[record];
      let band = open[node].get(name);
      if (!band && by < 0) return;
      if (band?.from !== from) {
        if (band) Object.assign(band, { to: from, until: record });
        band = { name, from, to: this.end, record, until: Infinity, peers: new Map(band?.peers) };
        open[node].set(name, band);
        bands[node].push(band);
      }
      band.peers.set(peer, (band.peers.get(peer) ?? 0) + by);
      if (band.peers.get(peer) <= 0) band.peers.delete(peer);
    };
    for (const record of this.faults) {
      const { what } = trace.kindOf(record);
      if (what === "crashed") change(record, "down", 1);
      if (what === "booted") change(record, "down", -Infinity);
      if (what === "paused") change(record, "paused", 1);
      if (what === "resumed" || what === "crashed") change(record, "paused", -Infinity);
      const by = { cut: 1, healed: -1, imposed: 1, lifted: -1 }[what];
      if (!by) continue;
      const { name = "cut", links } = trace.fields(record);
      if (!links) change(record, name, by);
      for (const { from, to } of links ?? []) {
        const peers = to.join(" ");
        for (const node of this.nodesIn(from.join(" "))) change(record, name, by, node, peers);
      }
    }
    const all = bands.map((list, node) =>
      list.filter((band) => band.peers.size > 0).map((band) => this.labelled(band, node)));
    // The band of a node that is cut off stands for the other ends of its links too.
    const isolations = new Set(all.flatMap((list, node) => list
      .filter((band) => band.isolated).map(({ from, to }) => `${node} ${from} ${to}`)));
    const isMirror = ({ name, isolated, node, peers, from, to }) => name === "cut" && !isolated &&
      peers.every((peer) => peer === node || isolations.has(`${peer} ${from} ${to}`));
    for (const list of all) list.sort((a, b) => a.from - b.from);
    this.bands = all.map((list) => Intervals.of(inTracks(list.filter((band) => !isMirror(band)))));
  }

  // The ascending numbers of "n1..n30 c2". Many nodes share a list, so it is expanded once.
  nodesIn(list) {
    this.lists ??= new Map(this.trace.nodes.slice(1).map(({ name, id }) => [name, [id]]));
    if (!this.lists.has(list)) {
      const nodes = list.split(" ").filter(Boolean).flatMap((part) => {
        const [first, last = first] = part.split("..").map((name) => this.lists.get(name)[0]);
        return Array.from({ length: last - first + 1 }, (_, i) => first + i);
      });
      this.lists.set(list, [...new Set(nodes)].sort((a, b) => a - b));
    }
    return this.lists.get(list);
  }

  labelled(band, node) {
    const peers = this.nodesIn([...band.peers.keys()].join(" "));
    const others = this.servers - (node <= this.servers ? 1 : 0);
    const all = others > 0 && peers.filter((p) => p <= this.servers && p !== node).length >= others;
    const isolated = band.name === "cut" && all;
    const names = all ? "all" : peers.length > 16 ? `${peers.length} nodes`
      : peers.filter((peer) => peer !== node).map((peer) => this.trace.nodes[peer].name).join(" ");
    const name = { cut: "no link", slow_flush: "slow disk" }[band.name] ??
      band.name.replaceAll("_", " ");
    const label = isolated ? "cut off" : peers.length > 0 ? `${name} to ${names}` : name;
    const stops = isolated || name === "down" || name === "paused";
    return { ...band, node, peers, label, isolated, stops };
  }

  // ["down"], ["leader"] or ["leader", "cut off"]; empty for a follower.
  statusAt(node, cursor) {
    const time = this.trace.time[cursor];
    const stops = this.bands[node].within({ from: time, to: time })
      .filter((band) => band.stops && band.record <= cursor && cursor < band.until);
    const role = this.roleAt(node, cursor)?.role ?? "follower";
    const name = this.hasBallots ? "proposer" : role;
    return [...(role === "follower" ? [] : [name]), ...stops.map((band) => band.label)];
  }

  findOperations() {
    const { trace } = this;
    const operations = this.byNode(() => []);
    const open = this.byNode(() => new Map());
    this.failureTimes = this.byNode(() => []);
    for (const record of this.factsAndCrashes(["invoked", "returned"])) {
      const node = trace.node[record];
      const time = trace.time[record];
      const { what, outcome } = trace.kindOf(record);
      if (what === "crashed") {
        for (const each of open[node].values()) {
          if (each.end >= 0 || each.to < time) continue;
          Object.assign(each, { to: time, end: record, outcome: "info" });
        }
        continue;
      }
      if (!outcome) {
        const { to } = this.periodOf(record);
        operations[node].push({ from: time, to, record, end: -1, outcome: "open", track: 0 });
        open[node].set(trace.key[record], operations[node].at(-1));
        continue;
      }
      const operation = open[node].get(trace.key[record]);
      if (!operation || operation.end >= 0) continue;
      // After a gap in the records, the session may be at a later operation.
      if (this.periodOf(operation.record) !== this.periodOf(record)) continue;
      operation.to = time;
      operation.end = record;
      operation.outcome = outcome;
      if (outcome !== "ok") this.failureTimes[node].push(time);
      const slowest = (this.slowest ??= operation);
      if (time - operation.from > slowest.to - slowest.from) this.slowest = operation;
    }
    this.operations = operations.map((list) => Intervals.of(inTracks(list)));
  }

  // "write 7", "read → 7", "add 2 → 9"
  nameOf({ record, end, outcome }) {
    const { operation, value } = this.trace.fields(record);
    if (operation === "read" && outcome === "ok") return `read → ${this.trace.fields(end).value}`;
    const tells = outcome === "ok" && ["add", "dequeue", "acquire"].includes(operation);
    return (value ? `${operation} ${value}` : operation) +
      (tells ? ` → ${this.trace.fields(end).value}` : "");
  }

  // Returns the sending of the answer that ended the operation, or -1.
  answerTo({ end, outcome }) {
    return outcome === "ok" ? this.trace.sending[this.trace.causeOf(end)] ?? -1 : -1;
  }

  // Returns the lines that a template's command has written, as {record, text}, or null for any
  // other operation. The node's log has them after the command's name and number.
  outputOf({ record: start }) {
    const { trace, summary } = this;
    const { operation, value } = trace.fields(start);
    if (!summary.commands.some((each) => each.command === operation)) return null;
    const prefix = `[${operation} ${value}] `;
    return [...trace.select(({ what }) => what === "logged")]
      .filter((record) => trace.node[record] === trace.node[start])
      .map((record) => ({ record, text: trace.fields(record).line }))
      .filter(({ text }) => text.startsWith(prefix))
      .map(({ record, text }) => ({ record, text: text.slice(prefix.length) }));
  }

  // Returns the facts and messages that name the operation's request, until it returned.
  pathOf({ record, end }) {
    const { trace } = this;
    const request = JSON.stringify(trace.fields(record).request);
    const path = [];
    for (let i = record; i <= (end < 0 ? trace.windowOf(record).last : end); ++i) {
      if (trace.fieldsIndex[i] < 0 || !trace.fieldsText(i).includes(request)) continue;
      path.push(i, ...(trace.kindOf(i).isSending ? trace.fates(i) : []));
    }
    return path.sort((a, b) => a - b);
  }

  // Counts as EndpointLoad does, in sim/output/record/series.h. After a gap in the records, the
  // open requests are unknown, so `sampled` has the mean length in each interval of the metrics.
  findQueues(requestTimes) {
    const { trace } = this;
    const queues = [];
    this.exactUntil = this.summary.trace.left_out === 0 ? Infinity : this.periodAt(0)?.to ?? -1;
    const open = this.byNode(() => new Map());
    for (const record of this.factsAndCrashes(["routed", "ended"])) {
      const tickets = open[trace.node[record]];
      const { label } = trace.kindOf(record);
      for (const ticket of label === "crashed" ? [...tickets.keys()] : [trace.key[record]]) {
        tickets.get(ticket)?.change(trace.time[record], -1);
        tickets.delete(ticket);
      }
      if (label !== "routed" || !trace.nodes[trace.peer[record]]) continue;
      const queue = (queues[trace.peer[record]] ??= new Queue());
      queue.change(trace.time[record], 1);
      tickets.set(trace.key[record], queue);
    }
    const markedDown = this.findHealth();
    this.queues = Object.keys(requestTimes.at(-1) ?? {}).map((node) => {
      const sampled = new Queue();
      this.metrics.forEach(({ from_ns, to_ns }, i) => {
        const time = 1000 * ((requestTimes[i][node] ?? 0) - (requestTimes[i - 1]?.[node] ?? 0));
        sampled.change(Number(from_ns), time / (to_ns - from_ns || 1) - sampled.lengths.at(-1));
      });
      return { node, name: trace.nodes[node].name, exact: queues[node] ?? new Queue(), sampled,
        markedDown: Intervals.of(markedDown[node]) };
    });
  }

  // Returns for each endpoint the periods in which some balancer considered it down.
  findHealth() {
    const { trace } = this;
    const periods = this.byNode(() => []);
    const open = this.byNode(() => new Map());
    for (const record of this.factsAndCrashes(["health_set"])) {
      const { endpoint, up = true } = trace.fields(record);
      const [down, from] = [open[trace.node[record]], trace.time[record]];
      for (const node of endpoint ? [endpoint.$node] : [...down.keys()]) {
        if (down.has(node)) down.get(node).to = from;
        if (up) down.delete(node);
        else periods[node]?.push(down.set(node, { from, to: this.end }).get(node));
      }
    }
    return periods;
  }

  queueLength({ exact, sampled }, from, to) {
    if (from > this.end) return 0;
    const isExact = this.trace.count > 0 && to <= this.exactUntil;
    return (isExact ? exact : sampled).mean(from, to);
  }

  findLogs() {
    const { trace } = this;
    this.logs = this.byNode(() => []);
    for (const record of trace.facts("appended", "truncated", "snapshot_installed", "committed")) {
      this.logs[trace.node[record]].push(record);
    }
    this.hasLogs = trace.kinds.some(({ what, name }) => what === "stated" && name === "appended");
  }

  // Returns the nodes that keep copies of the same log as this node, or else of the first log.
  replicasWith(node) {
    const keeper = this.logs[node]?.length > 0 ? node : this.logs.findIndex((log) => log.length);
    return this.nodes.filter(({ id }) => this.groupOf[id] === this.groupOf[keeper]);
  }

  // Reads a node's log backwards from the cursor, down to the index `low`. Returns its length, its
  // entries {term, value} by index, and the last index that the node has committed. Whatever the
  // records do not tell is absent.
  logAt(node, cursor, low) {
    const records = this.logs[node];
    const log = { entries: new Map() };
    const kept = this.trace.windowOf(Math.max(cursor, 0));
    if (!kept) return log;
    let unknown = Infinity; // the highest index that later records do not settle
    for (let at = countUpTo(records, cursor) - 1; records[at] >= kept.first; --at) {
      const { name } = this.trace.kindOf(records[at]);
      if (name === "committed") {
        log.committed ??= this.trace.fields(records[at]).index;
      } else if (unknown >= low) {
        const { index, term, value, last_kept } = this.trace.fields(records[at]);
        log.length ??= index ?? last_kept;
        if (index <= unknown) log.entries.set(index, { term, value });
        unknown = name === "snapshot_installed" ? 0 : Math.min(unknown, last_kept ?? index - 1);
      } else if (log.committed !== undefined) {
        break;
      }
    }
    if (this.periodOf(kept.first).from === 0) log.length ??= 0;
    return log;
  }
}

export const TRACKS = 6;

// Gives each span the first track that is free, or else shares the tracks in turn.
function inTracks(spans) {
  const ends = new Array(TRACKS).fill(0);
  spans.forEach((span, i) => {
    if (span.stops) return;
    const free = ends.findIndex((end) => end <= span.from);
    span.track = free < 0 ? i % TRACKS : free;
    ends[span.track] = Math.max(ends[span.track], span.to);
  });
  return spans;
}
