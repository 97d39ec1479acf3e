// The fragment of the page's address; README.md lists its keys. Anyone can write a link, so
// readLink() trusts nothing in it. `shipped` maps names such as "quick/paxos_duel" to texts.
import { pack, unpack } from "./packing.mjs";

const mostBytes = 1 << 19;
const tooLarge = "A link holds a scenario of at most 512 KiB.";

export function nameOf(text, shipped) {
  return [...shipped.keys()].find((name) => shipped.get(name) === text);
}

export async function writeLink({ text, fingerprint, moment }, shipped) {
  if (new Blob([text]).size > mostBytes) throw new Error(tooLarge);
  const name = nameOf(text, shipped);
  let link = name ? `#example=${name}` : `#scenario=${await pack(text)}`;
  if (fingerprint) link += `&fingerprint=${fingerprint}`;
  if (moment) link += `&moment=${encodeURIComponent(moment)}`;
  return link;
}

async function unpackScenario(packed) {
  const reader = unpack(packed).getReader();
  const pieces = [];
  for (let size = 0; size <= mostBytes; size += pieces.at(-1).length) {
    const { done, value } = await reader.read().catch(() => {
      throw new Error("The link is damaged or cut short. Ask its sender for the whole link.");
    });
    if (done) return new Blob(pieces).text();
    pieces.push(value);
  }
  throw new Error(tooLarge);
}

// Returns {text, fingerprint, moment}, or null if the link names no scenario.
export async function readLink(fragment, shipped) {
  const keys = new URLSearchParams(fragment.slice(1));
  if (!keys.has("scenario") && !keys.has("example")) return null;
  const text = keys.has("scenario")
    ? await unpackScenario(keys.get("scenario"))
    : shipped.get(keys.get("example"));
  if (text === undefined) throw new Error("This version lacks the example. Choose another above.");
  return {
    text,
    fingerprint: keys.get("fingerprint")?.match(/^[0-9a-f]{16}$/)?.[0],
    moment: keys.get("moment")?.slice(0, 2000),
  };
}
