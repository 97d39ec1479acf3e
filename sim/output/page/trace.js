// Unpacks the records of sim/output/page/packed_trace.h, and finds their causes and states.
// A record is an index into columns; -1 is no record. Nodes count from 1.
import { countUpTo } from "./axis.js";
import { inWords, parseJson, shortened } from "./text.js";

class Unpacker {
  at = 0;

  constructor(text) {
    this.text = text;
  }

  number() {
    for (let sum = 0, weight = 1; ; weight *= 32) {
      const digit = this.text.charCodeAt(this.at++) - 63;
      sum += (digit & 31) * weight;
      if (!(digit >= 32)) return sum;
    }
  }

  difference() {
    const number = this.number();
    return number & 1 ? -(number + 1) / 2 : number / 2;
  }

  // Each character of the result stands for one byte.
  literal() {
    const length = this.number();
    const text = this.text.slice(this.at, (this.at += length));
    if (!text.includes("%")) return text;
    return text.replace(/%(..)/g, (_, hex) => String.fromCharCode(parseInt(hex, 16)));
  }

  edited(old) {
    for (let text = "", from = 0; ; ) {
      const edit = this.number();
      if (edit < 2) return edit === 0 ? text + old.slice(from) : text;
      text += old.slice(from, from + edit - 2) + this.literal();
      from = old.indexOf(",", from + edit - 2);
      if (from < 0) from = old.length;
    }
  }
}

// Keeps one block unpacked.
class PackedTexts {
  count = 0;

  constructor(packed) {
    this.packed = packed;
  }

  text(index) {
    this.blocks ??= this.packed.split("\n").slice(1);
    if (this.block !== index >> 8) {
      this.block = index >> 8;
      this.input = new Unpacker(this.blocks[this.block]);
      this.texts = [];
    }
    const { texts, input } = this;
    while (texts.length <= index % 256) texts.push(input.edited(texts.at(-1) ?? ""));
    const bytes = texts[index % 256];
    if (!/[\x80-\xff]/.test(bytes)) return bytes;
    return new TextDecoder().decode(Uint8Array.from(bytes, (c) => c.charCodeAt(0)));
  }
}

const FATES = ["received", "dropped", "corrupted"];
const STEP_STARTS = ["received", "fired", "booted"];
const FAULTS = ["crashed", "paused", "resumed", "cut", "healed", "clock_set", "imposed", "lifted",
  "corrupted", "damaged", "refused"];

export class Trace {
  constructor(contents, data) {
    const { count, ends, kinds, nodes } = contents;
    const texts = (i) => new PackedTexts(data.slice(ends[i], ends[i + 1]));
    this.count = count;
    this.kinds = kinds.map((kind, i) => ({
      ...kind, label: kind.name || kind.what, fields: texts(i), records: [],
      isSending: kind.what === "sent", isFate: FATES.includes(kind.what),
      isInjected: FAULTS.includes(kind.what) && kind.what !== "corrupted",
      isFault: FAULTS.includes(kind.what), startsStep: STEP_STARTS.includes(kind.what),
    }));
    this.nodes = [null, ...nodes.map((node, i) => (
      { ...node, id: i + 1, states: texts(kinds.length + i), records: [] }))];
    // A window {first, last} has all records. Between the windows, there is only an outline.
    this.windows = contents.windows;
    this.first = this.windows[0]?.first ?? 0;
    this.last = this.windows.at(-1)?.last ?? -1;
    this.time = new Float64Array(count);
    this.event = new Float64Array(count);
    this.cause = new Float64Array(count);
    this.kind = new Uint32Array(count);
    this.node = new Uint32Array(count);
    this.peer = new Uint32Array(count);
    this.key = new Uint32Array(count);
    this.fieldsIndex = new Int32Array(count);
    this.stateIndex = new Int32Array(count);
    this.sending = new Int32Array(count).fill(-1); // of an arrival, a drop or a corruption
    this.nextFate = new Int32Array(count).fill(-1); // the next record of the same message
    this.unpack(new Unpacker(data));
    this.pairMessages();
  }

  unpack(input) {
    const keys = new Uint32Array(this.kinds.length);
    for (let i = 0, time = 0, event = 0; i < this.count; ++i) {
      const kind = this.kinds[(this.kind[i] = input.number())];
      const node = this.nodes[(this.node[i] = input.number())];
      const flags = input.number();
      if (flags & 1) {
        time += input.number();
        event += input.difference();
      }
      this.time[i] = time;
      this.event[i] = event;
      this.cause[i] = event + input.difference();
      if (flags & 2) {
        this.peer[i] = input.number();
        this.key[i] = keys[this.kind[i]] += input.difference();
      }
      this.fieldsIndex[i] = flags & 4 ? kind.fields.count++ : -1;
      if (flags & 16) ++node.states.count;
      this.stateIndex[i] = flags & 8 ? node.states.count - 1 : -1;
      kind.records.push(i);
      node.records.push(i);
    }
  }

  // The numbers of messages rise, but with gaps: an operator's command arrives without being sent.
  pairMessages() {
    const sent = (this.sent = []);
    const byNumber = []; // The index counts from the number of the first message.
    for (let i = 0; i < this.count; ++i) {
      const kind = this.kindOf(i);
      if (kind.isSending) sent.push(i);
      if (sent.length === 0) continue;
      const number = (this.key[i] - this.key[sent[0]]) >>> 0;
      if (kind.isSending) byNumber[number] = i;
      if (!kind.isFate || byNumber[number] === undefined) continue;
      let last = (this.sending[i] = byNumber[number]);
      while (this.nextFate[last] >= 0) last = this.nextFate[last];
      this.nextFate[last] = i;
    }
  }

  // Returns undefined for a record of the outline.
  windowOf(record) {
    return this.windows.find(({ first, last }) => first <= record && record <= last);
  }

  kindOf(record) {
    return this.kinds[this.kind[record]];
  }

  // Every end of a process has the kind "crashed", also the end of a graceful stop.
  isExit(record) {
    return this.kindOf(record).what === "crashed" && this.fields(record).exited === true;
  }

  nameAt(record) {
    return this.nodes[this.node[record]].name;
  }

  // Returns the records of the wanted kinds, in order.
  select(wanted) {
    return new Int32Array([].concat(...this.kinds.filter(wanted).map((k) => k.records))).sort();
  }

  facts(...names) {
    return this.select((kind) => kind.what === "stated" && names.includes(kind.name));
  }

  lastOfEvent(event) {
    return countUpTo(this.event, event) - 1;
  }

  // A fault bears the number of the event before it, but is a step of its own.
  beginsStep(i) {
    return this.event[i] !== this.event[i - 1] || this.time[i] !== this.time[i - 1] ||
      (this.kindOf(i).isInjected && !this.kindOf(i - 1).isFault);
  }

  // Returns the records of the step to which a record belongs.
  ofStep(record) {
    let first = record;
    while (!this.beginsStep(first)) --first;
    const records = [first];
    for (let i = first + 1; i < this.count && !this.beginsStep(i); ++i) records.push(i);
    return records;
  }

  // Returns the last record of the event itself, or of an earlier one if it has none.
  endOfEvent(event) {
    const [first] = this.ofEvent(event);
    return first === undefined ? this.lastOfEvent(event) : this.ofStep(first).at(-1);
  }

  lastAtTime(time) {
    return countUpTo(this.time, time) - 1;
  }

  ofEvent(event) {
    const records = [];
    for (let i = countUpTo(this.event, event - 1); this.event[i] === event; ++i) records.push(i);
    return records;
  }

  // Returns the arrivals and drops of a message.
  fates(sending) {
    const fates = [];
    for (let i = this.nextFate[sending]; i >= 0; i = this.nextFate[i]) {
      if (this.kindOf(i).what !== "corrupted") fates.push(i);
    }
    return fates;
  }

  // Equal for two messages, also of different runs, that have the same way, times and content.
  signature(sending) {
    const place = (i) => `${this.time[i]} ${this.describe(i, false)}`;
    return [sending, ...this.fates(sending)].map(place) + this.fieldsText(sending);
  }

  fieldsText(record) {
    let source = record;
    for (let i = this.sending[record]; i >= 0 && i <= record; i = this.nextFate[i]) {
      if (this.fieldsIndex[i] >= 0) source = i;
    }
    const index = this.fieldsIndex[source];
    return index < 0 ? "{}" : this.kindOf(source).fields.text(index);
  }

  fields(record) {
    return parseJson(this.fieldsText(record));
  }

  state(record) {
    const index = this.stateIndex[record];
    return index >= 0 ? parseJson(this.nodes[this.node[record]].states.text(index)) : null;
  }

  // The cause of an arrival is the sending. Any other cause is the start of a step.
  causeOf(record) {
    if (record < 0) return -1;
    if (this.kindOf(record).isFate) return this.sending[record];
    const starts = (i) => i < record && this.kindOf(i).startsStep;
    return this.ofEvent(this.cause[record]).find(starts) ?? -1;
  }

  // Returns the record and its causes, back to a timer or a boot.
  chain(record, most) {
    const chain = [];
    for (let i = record; i >= 0 && chain.length < most; i = this.causeOf(i)) {
      chain.push(i);
      if (i !== record && this.kindOf(i).what === "fired") break;
    }
    return chain;
  }

  // Returns the node's state before and after its last step up to the cursor; null if the node is
  // down. The start of a step shows the state before it. The state after it comes with the step's
  // first effect, or else with the start of the next step.
  lastStep(node, cursor) {
    const { records } = this.nodes[node];
    const kept = this.windowOf(cursor);
    if (!kept) return null;
    let at = countUpTo(records, cursor) - 1;
    for (; at >= 0 && !this.kindOf(records[at]).startsStep; --at) {
      if (this.kindOf(records[at]).what === "crashed") return null;
    }
    if (at < 0 || records[at] < kept.first) return null;
    const start = records[at];
    const before = this.state(start);
    for (++at; records[at] <= kept.last; ++at) {
      const next = records[at];
      if (this.kindOf(next).what === "crashed") break;
      const shows = this.kindOf(next).startsStep || this.cause[next] === this.event[start];
      if (shows && this.stateIndex[next] >= 0) return { start, before, after: this.state(next) };
    }
    return { start, before, after: before };
  }

  // Returns names for a message, with ever fewer of its short fields: "Accept: ballot 1.n1,
  // value 7", "Accept: ballot 1.n1", "Accept". A packet has ever less of its text instead.
  labels(record) {
    const { name } = this.kindOf(record);
    const fields = this.fields(record);
    if (fields.port !== undefined && typeof fields.text === "string") {
      const text = fields.text.replace(/\s+/g, " ").trim();
      return [...new Set([60, 36, 20, 10].map((most) => shortened(text, most)))];
    }
    const body = { Request: fields.command, Response: fields.response }[name];
    const parts = Object.entries(body?.constructor === Object ? body : fields)
      .map(([key, value]) => [key, inWords(value, this.nodes, true)])
      .filter(([key, text]) => !["id", "request"].includes(key) && text.length <= 28 &&
        !["", "none", "[]", body && "0"].includes(text) && !text.includes("…"))
      .map(([key, text]) => (["operation", "outcome"].includes(key) ? text : `${key} ${text}`));
    return [2, 1].filter((count) => parts.length >= count)
      .map((count) => `${name}: ${parts.slice(0, count).join(", ")}`).concat(name);
  }

  // "n1 received VoteReply from n3 (term 7, vote granted)"
  describe(record, withFields = true) {
    const { what, name, outcome } = this.kindOf(record);
    const node = this.nameAt(record);
    const peer = this.nodes[this.peer[record]]?.name;
    if (what === "fired") {
      const { timer } = this.fields(record);
      if (timer === "host_sleep") return `${node} woke from a sleep`;
      return `timer "${timer}" of ${node} fired`;
    }
    if (this.isExit(record)) return `${node} exited`;
    if (what === "logged") return `${node} logged: ${this.fields(record).line}`;
    const text = {
      sent: `${node} sent ${name} to ${peer}`,
      received: `${node} received ${name} from ${peer}`,
      retransmitted: `TCP retransmitted from ${node} to ${peer}`,
      dropped: `${name} from ${node} to ${peer} was dropped: ${outcome}`,
      corrupted: `${name} from ${node} to ${peer} was corrupted`,
    }[what] ?? `${node} ${(name || what).replaceAll("_", " ")}`;
    const fields = withFields && shortened(inWords(this.fields(record), this.nodes), 2000);
    return fields ? `${text} (${fields})` : text;
  }
}
