// Tells a run that held in a few steps: the ballots of a single decision, or the first faults and
// what followed, or else the way of the first request. A step is {record, time, node, text, detail,
// causes}; its causes are the records to draw strongly.
import { ballotOrder, duration, inWords, listed, rowsOf } from "./text.js";

const MAX_TOLD = 8;
const STOPS = { crashed: "crashed", booted: "restarted", paused: "paused", resumed: "resumed" };

function stepAt({ trace }, record, text, detail = "", causes = trace.chain(record, 2)) {
  return { record, time: trace.time[record], node: trace.nameAt(record), text, detail, causes };
}

// Nodes that stop or start together share a step.
function stopSteps(run) {
  const { trace } = run;
  const verbOf = (record) =>
    (trace.isExit(record) ? "exited" : STOPS[trace.kindOf(record).what]);
  const groups = new Map();
  for (const record of run.faults) {
    const { what } = trace.kindOf(record);
    if (groups.size > MAX_TOLD) break;
    if (!STOPS[what] || (what === "booted" && trace.time[record] === 0)) continue;
    const key = `${verbOf(record)} ${trace.time[record]}`;
    groups.set(key, [...(groups.get(key) ?? []), record]);
  }
  return [...groups.values()].map((records) => {
    const [record, names] = [records.at(-1), records.map((each) => trace.nameAt(each))];
    const verb = verbOf(record);
    const node = trace.node[record];
    const led = run.statusAt(node, record - 1).join() === "leader";
    return records.length === 1 ? stepAt(run, record, verb,
      led ? `It had been elected in term ${run.roleAt(node, record - 1).term}.` : "", [])
      : { ...stepAt(run, record, "", "", []), node: "",
        text: `${names.length > 9 ? `${names.length} nodes` : listed(names)} ${verb}` };
  });
}

// Any other fault has a step for its start, and one for its end. It has no record of its own, so
// its `order` places it before the events of its instant, or after the event that triggered it.
function faultSteps(run) {
  const { trace } = run;
  const step = (time, text, detail, trigger) => ({
    record: trace.lastAtTime(time), time, node: "", text, detail, causes: [],
    order: trigger ? trace.lastOfEvent(trigger) + 0.5 : -1 });
  return run.firedFaults.filter(({ kind }) => !["crash", "restart", "pause"].includes(kind))
    .slice(0, MAX_TOLD).flatMap(({ time, kind, options, lasts, after_event }) => {
      const name = kind.replaceAll("_", " ");
      const [from, to] = [Number(time), Number(time) + Number(lasts)];
      const detail = [options, from < to && `for ${duration(lasts)}`].filter(Boolean).join(", ");
      return [step(from, `Fault: ${name}`, detail, after_event),
        ...(from < to && to < run.end ? [step(to, `Fault ends: ${name}`, options)] : [])];
    }).concat(stopSteps(run)).sort((a, b) => a.time - b.time);
}

// Follows Paxos up to its decision. Each method takes a fact of its name, and returns steps.
class BallotTeller {
  wanted = {}; // the value of each proposer, by its name
  promises = [];
  votes = [];
  late = {}; // the steps that prepared a ballot below the highest; told only with its refusal

  constructor(run) {
    this.run = run;
    this.words = (value) => inWords(value, run.trace.nodes);
  }

  // Returns those of the facts whose news had reached the record's node, each with its arrival.
  heard(facts, record) {
    const { trace } = this.run;
    return facts.map((fact) => ({ ...fact, arrival: trace.ofEvent(trace.event[fact.record])
      .filter((i) => trace.kindOf(i).isSending && trace.cause[i] === trace.cause[fact.record] &&
        trace.peer[i] === trace.node[record])
      .flatMap((i) => trace.fates(i))
      .find((i) => trace.kindOf(i).what === "received" && trace.event[i] <= trace.cause[record]),
    })).filter(({ arrival }) => arrival >= 0);
  }

  proposed({ node, value }) {
    this.wanted[node] = value;
  }

  prepared({ record, node, ballot }) {
    const rival = this.highest;
    const wish = node in this.wanted ? `It wants ${this.wanted[node]}. ` : "";
    const text = `prepared ballot ${this.words(ballot)}`;
    if (rival && ballotOrder(rival, ballot) > 0) {
      this.late[this.words(ballot)] = stepAt(this.run, record, text,
        `${wish}The higher ballot ${this.words(rival)} has already begun.`);
      return [];
    }
    this.highest = ballot;
    return rival ? stepAt(this.run, record, `${text}, which overtakes ${this.words(rival)}`, wish)
      : stepAt(this.run, record, text, `${wish}First it asks every node to promise to refuse ` +
        "lower ballots, and to report any value that it has accepted.");
  }

  // In an uncoordinated recovery, each acceptor opens the next round for itself.
  round_opened({ record, ballot, quorum }) {
    if (this.opened && !ballotOrder(this.opened, ballot)) return [];
    this.opened = ballot;
    const collided = this.votes.some(({ value }) => value !== this.votes[0].value);
    const rule = this.votes.length === 0 ? "Each node may accept the first value that it hears. "
      : collided ? "Proposals have collided, so the nodes vote again. " : "";
    return stepAt(this.run, record, `opened ballot ${this.words(ballot)} as a fast round`,
      `${rule}${quorum} equal votes choose a value.`);
  }

  promised(fact) {
    this.promises.push(fact);
  }

  accept_asked({ record, node, ballot, value }) {
    const { run, words } = this;
    const heard = this.heard(this.promises.filter((p) => !ballotOrder(p.ballot, ballot)), record);
    const reports = heard.filter(({ accepted }) => accepted.round > 0);
    const source = reports.filter((report) => report.value === value)
      .sort((a, b) => ballotOrder(a.accepted, b.accepted)).at(-1);
    const own = this.wanted[node] ?? value;
    const instead = own === value ? "" : `, and not its own ${own}`;
    const step = (detail) => stepAt(run, record,
      `asked all to accept ${value} in ballot ${words(ballot)}${instead}`, detail,
      heard.flatMap(({ arrival }) => run.trace.chain(arrival, 3)));
    const quorum = `${listed(heard.map((promise) => promise.node))} promised`;
    if (!source) {
      return step(heard.length === 0 || reports.length > 0 ? ""
        : `${quorum}, which is a quorum. None had accepted a value, so ${node} is free to pick.`);
    }
    const highest = reports.filter(({ accepted }) => !ballotOrder(accepted, source.accepted));
    if (highest.some((each) => each.value !== value)) {
      return step(`Proposals collided in the fast ballot ${words(source.accepted)}. If one value ` +
        `could still have reached a fast quorum, ${node} must take it; otherwise any will do.`);
    }
    return [stepAt(run, source.record, `promised ballot ${words(ballot)}, and reported ${value}`,
      `It had accepted that value in ballot ${words(source.accepted)}.`),
    step(`${quorum}, and ${source.node} had accepted ${value}. Other nodes may have accepted it ` +
      `too, so for all ${node} knows, ${value} is already chosen. A proposer therefore always ` +
      "takes the reported value with the highest ballot.")];
  }

  // Only the first vote for a value is a step.
  accepted(fact) {
    const { record, ballot, value } = fact;
    const isNew = !this.votes.some((vote) => vote.value === value);
    this.votes.push(fact);
    return isNew && stepAt(this.run, record, `accepted ${value} in ballot ${this.words(ballot)}`,
      "That is the first vote for this value.");
  }

  // A refusal is no fact, but a message that names both ballots.
  Refused({ record, ballot, promised }) {
    if (this.hasRefused || !ballot || !promised) return [];
    this.hasRefused = true;
    const refusal = stepAt(this.run, record, `refused ballot ${this.words(ballot)}`,
      `It has promised the higher ballot ${this.words(promised)}.`,
      [...this.run.trace.chain(record, 2), ...this.run.trace.fates(record)]);
    return [this.late[this.words(ballot)] ?? [], refusal].flat();
  }

  decided({ record, value }) {
    const heard = this.heard(this.votes.filter((vote) => vote.value === value), record);
    const last = heard.find(({ arrival }) => arrival === this.run.trace.causeOf(record));
    const quorum = heard.filter(({ ballot }) => last && !ballotOrder(ballot, last.ballot));
    const names = listed(quorum.map((vote) => vote.node));
    const voters = last ? `It is the first to hear that ${names} ` +
      `accepted it in ballot ${this.words(last.ballot)}. ` : "";
    return { decides: true, ...stepAt(this.run, record, `decided: ${value} is chosen`,
      `${voters}As long as quorums overlap, every later proposer will hear of this value.`,
      quorum.flatMap(({ arrival }) => this.run.trace.chain(arrival, 3))) };
  }
}

// Tells the group that decides first.
function ballotSteps(run) {
  const { trace } = run;
  const teller = new BallotTeller(run);
  const facts = ["proposed", "prepared", "round_opened", "promised", "accept_asked", "accepted",
    "decided"];
  const last = trace.facts("decided")[0] ?? trace.first + 5000;
  const records = trace.select(({ what, name }) =>
    (what === "sent" ? name === "Refused" : what === "stated" && facts.includes(name)));
  const groupOf = (record) => run.groupOf[trace.node[record]];
  const before = [...records].filter((record) => record <= last);
  return before.filter((record) => groupOf(record) === groupOf(before.at(-1)))
    .flatMap((record) => teller[trace.kindOf(record).name](
      { ...trace.fields(record), record, node: trace.nameAt(record) }) || [])
    .concat(faultSteps(run).filter(({ record }) => record <= last).slice(0, 2));
}

// Says why a node stood for election, or won one.
function electionDetail({ trace }, record) {
  const { name } = trace.kindOf(record);
  if (name === "campaigned" && trace.kindOf(trace.causeOf(record))?.what === "fired") {
    return "Its timer ran out, so it asks the others for their votes.";
  }
  const voters = [...(name === "elected" ? trace.facts("vote_granted") : [])].filter((vote) =>
    vote < record && trace.fields(vote).term === trace.fields(record).term &&
    trace.fields(vote).candidate.$node === trace.node[record]).map((vote) => trace.nameAt(vote));
  return voters.length > 1 ? `${listed(voters)} had voted for it.` : "";
}

// Tells the split vote of the findings: its candidates, its result, and the election that ends it.
function splitVoteSteps(run) {
  const { trace } = run;
  const split = run.summary.findings.find(({ code }) => code === "split_vote")?.values;
  if (!split) return [];
  const group = run.groupOf[run.nodes.find(({ name }) => name === split.candidates[0]).id];
  const termOf = (record) => trace.fields(record).term;
  const facts = (name) => [...trace.facts(name)]
    .filter((record) => run.groupOf[trace.node[record]] === group);
  const votes = facts("vote_granted").filter((record) => termOf(record) === split.term);
  // A long trace may have left some of the votes out.
  if (votes.length < split.votes.reduce((sum, count) => sum + count)) return [];

  const campaign = (record) => stepAt(run, record, `stood for election in term ${termOf(record)}`,
    electionDetail(run, record));
  const tally = split.candidates.map((candidate) => `${listed(votes
    .filter((vote) => inWords(trace.fields(vote).candidate, trace.nodes) === candidate)
    .map((vote) => trace.nameAt(vote)))} voted for ${candidate}`);
  const result = stepAt(run, votes.at(-1), `The vote is split ${split.votes.join(":")}`,
    `${tally.join("; ")}. A node votes once in a term, and no candidate has a quorum.`,
    votes.flatMap((vote) => trace.chain(vote, 3)));
  const steps = [...facts("campaigned").filter((record) => termOf(record) === split.term)
    .map(campaign), { ...result, node: "" }];

  const won = facts("elected").find((record) => termOf(record) > split.term);
  if (won === undefined) return steps;
  const isOfWinner = (record) =>
    termOf(record) === termOf(won) && trace.node[record] === trace.node[won];
  return [...steps, ...facts("campaigned").filter(isOfWinner).map(campaign),
    stepAt(run, won, `was elected leader of term ${termOf(won)}`, electionDetail(run, won),
      trace.chain(won, 4))];
}

// Returns the first milestones of a period. Those that differ only in their numbers count once.
function milestoneSteps(run, from, to = Infinity) {
  const { trace } = run;
  const split = splitVoteSteps(run).filter(({ time }) => from <= time && time < to);
  const pattern = (text) => text.replace(/\d+/g, "");
  const steps = [];
  for (const { record, text } of run.contents.milestones) {
    const isTold = steps.some((step) => pattern(step.text) === pattern(text) ||
      trace.event[step.record] === trace.event[record]);
    if (trace.time[record] < from || trace.time[record] >= to || isTold) continue;
    steps.push(stepAt(run, record, text, electionDetail(run, record), trace.chain(record, 4)));
  }
  const isInSplit = ({ record }) =>
    split.some((step) => trace.event[step.record] === trace.event[record]);
  return [...split, ...steps.slice(0, 4).filter((step) => !isInSplit(step))]
    .sort((a, b) => a.record - b.record);
}

// "term 1 → 2, role follower → candidate"
function changesAt({ trace }, record) {
  const step = trace.lastStep(trace.node[record], record);
  const before = rowsOf(step?.before);
  return [...rowsOf(step?.after)]
    .map(([key, value]) => [key, ...[before.get(key), value].map((v) => inWords(v, trace.nodes))])
    .filter(([, old, fresh]) => old !== fresh && (old + fresh).length <= 40).slice(0, 3)
    .map(([key, old, fresh]) => `${key} ${old} → ${fresh}`).join(", ");
}

// Follows the messages that led to an answer.
function requestSteps(run, operation) {
  const { trace } = run;
  const arrivals = trace.chain(operation.end, 14).slice(2)
    .filter((record) => trace.kindOf(record).what === "received" && record > operation.record);
  return [...arrivals.map((record) => stepAt(run, record,
    `received ${trace.kindOf(record).name} from ${trace.nodes[trace.peer[record]].name}`,
    changesAt(run, record), [record])),
  { decides: true, ...stepAt(run, operation.end, `completed ${run.nameOf(operation)}`,
    `The operation took ${duration(operation.to - operation.from)}.`) }];
}

function generalSteps(run) {
  const faults = faultSteps(run);
  if (faults.length === 0 && run.isAboutLoad) return [];
  const answered = run.operations.flatMap(({ items }) => items)
    .filter(({ outcome }) => outcome === "ok").sort((a, b) => a.end - b.end);
  if (faults.length === 0) {
    const milestones = milestoneSteps(run, run.recorded[0]?.from, answered[0]?.to);
    return answered.length === 0 ? milestones
      : [...milestones.slice(-2), ...requestSteps(run, answered[0])];
  }
  const outage = run.summary.outages.find(({ to }) => Number(to) > faults[0].time);
  const again = outage && answered.find(({ to }) => to === Number(outage.to));
  return faults.flatMap((step, i) => [step, ...milestoneSteps(run, step.time, faults[i + 1]?.time)])
    .concat(again ? { decides: true, ...stepAt(run, again.end, `completed ${run.nameOf(again)}`,
      "Requests succeed again.", run.trace.chain(again.end, 8)) } : []);
}

// Numbers the steps. A long duel keeps its beginning and its end. The ballots are explained by the
// rules of Paxos, which needs all their records and a node that keeps those rules.
export function stepsOf(run) {
  const isDuel = run.hasBallots && run.recorded.length === 1 && run.periodAt(0) &&
    !run.meantToFail;
  const steps = (isDuel ? ballotSteps(run) : generalSteps(run))
    .sort((a, b) => a.time - b.time || (a.order ?? a.record) - (b.order ?? b.record))
    .map((step, i) => ({ ...step, number: i + 1, event: run.trace.event[step.record] }));
  return steps.filter((_, i) =>
    (isDuel ? i < MAX_TOLD / 2 || i >= steps.length - MAX_TOLD : i < MAX_TOLD));
}
