// Speaks Ballast's protocol: reads one event per line, and answers each with one line of effects.
// Standard output belongs to the protocol, so log with console.error.
import { createInterface } from "node:readline";

const effects = [];

/** Sends a message to a node or a list of nodes. It may be lost, late or duplicated. */
export const send = (to, type, body) => effects.push({ do: "send", to, type, body });

/** Writes a record to the journal. Messages, replies and facts wait until it is on disk. */
export const persist = (type, body) => effects.push({ do: "persist", type, body });

/** Fires the timer once, at a random time between the two durations. */
export const setTimer = (timer, after, max_after) =>
  effects.push({ do: "timer", timer, after, max_after });

/** Answers a client. */
export const reply = (request, value) => effects.push({ do: "reply", request, value });

/** States a fact for the checks. */
export const observe = (fact, fields) => effects.push({ do: "observe", fact: { [fact]: fields } });

export function serve(Node, hello) {
  let node;
  createInterface({ input: process.stdin }).on("line", (line) => {
    const event = JSON.parse(line);
    // Ballast reuses the process, so nothing may survive a boot.
    if (event.event === "boot") node = new Node(event.self, event.members, event.journal);
    else if (event.event === "request") node.onRequest(event.request, event.value);
    else if (event.event === "message") node.onMessage(event.from, event.type, event.body);
    else if (event.event === "timer") node.onTimer();
    const answer = event.event === "hello" ? { protocol: 1, ...hello } : { effects };
    process.stdout.write(JSON.stringify(answer) + "\n");
    effects.length = 0;
  });
}
