// Speaks Ballast's protocol: reads one event per line, and answers each with one line of effects.
// Standard output belongs to the protocol, so log with console.error. The guide's page on the
// protocol lists all members of events and effects.
import { createInterface } from "node:readline";

const effects = [];

/** Asks for any effect of the protocol, such as "request", "exit" or "fail". */
export function effect(name, members) {
  effects.push(JSON.stringify({ do: name, ...members }));
}

// The last argument of these functions adds optional members, such as { ahead: true } or
// { outcome: "redirect", leader: 2 }.

/** Sends a message to a node or a list of nodes. It may be lost, late or duplicated. */
export const send = (to, type, body, more) => effect("send", { to, type, body, ...more });

/** Writes a record to the journal. Messages, replies and facts wait until it is on disk. */
export const persist = (type, body, more) => effect("persist", { type, body, ...more });

/** Answers a client. */
export const reply = (request, value, more) => effect("reply", { request, value, ...more });

/** States a fact for the checks. */
export const observe = (fact, fields, more) =>
  effect("observe", { fact: { [fact]: fields }, ...more });

/** Fires the timer once, at a random time between the two durations. */
export const setTimer = (timer, after, max_after) => effect("timer", { timer, after, max_after });

export const cancelTimer = (timer) => effect("timer", { timer });

// Each handler gets the whole event. The last three are called only if `hello` asks for them, as in
// handles_stop: true.
const HANDLERS = {
  request: "onRequest", message: "onMessage", timer: "onTimer", reply: "onReply",
  write_error: "onWriteError", connection_error: "onConnectionError", stop: "onStop",
};

/** Makes a new Node from each boot event. Traces and stories show what its state() returns. */
export function serve(Node, hello) {
  let node;
  const answer = (event) => {
    if (event.event === "hello") return JSON.stringify({ protocol: 1, ...hello });
    // Ballast reuses the process, so nothing may survive a boot.
    if (event.event === "boot") node = new Node(event);
    else node[HANDLERS[event.event]](event);
    return `{"effects":[${effects.splice(0)}],"state":${JSON.stringify(node.state?.() ?? null)}}`;
  };
  createInterface({ input: process.stdin })
    .on("line", (line) => process.stdout.write(answer(JSON.parse(line)) + "\n"));
}
