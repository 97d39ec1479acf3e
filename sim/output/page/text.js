// Reads JSON and CSV, and puts times and values into words.

// Integers that a double would round become strings, so that seeds and digests stay exact.
export function parseJson(text) {
  if (!/\d{16}/.test(text)) return JSON.parse(text);
  const exact = (token) =>
    /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token)) ? `"${token}"` : token;
  return JSON.parse(text.replace(/"(?:[^"\\]|\\.)*"|[-\d][-+.\deE]*/g, exact));
}

// Returns an object for each row. A field of Ballast's tables never holds a line break.
export function parseCsv(text) {
  const split = (line) => [...`${line},`.matchAll(/(?:"((?:[^"]|"")*)"|([^,]*)),/g)]
    .map(([, quoted, plain]) => plain ?? quoted.replaceAll('""', '"'));
  const [names, ...rows] = text.trimEnd().split("\n").map(split);
  return rows.map((row) => Object.fromEntries(names.map((name, i) => [name, row[i]])));
}

export const commas = (number) => String(number).replace(/\B(?=(\d{3})+$)/g, ",");
export const counted = (count, noun) => `${commas(count)} ${noun}${count === 1 ? "" : "s"}`;
export const shortened = (text, most) => (text.length > most ? `${text.slice(0, most)}…` : text);

// Cuts off further digits, as the timelines do.
export function seconds(ns, digits = 6) {
  const text = String(Math.round(ns)).padStart(10, "0");
  return `${text.slice(0, -9)}${digits > 0 ? "." : ""}${text.slice(-9).slice(0, digits)} s`;
}

// Rounds a time as the simulator's sentences do: to milliseconds, but to at least three digits.
export function briefSeconds(ns) {
  const rounded = ns < 1e8 ? Number(Number(ns).toPrecision(3)) : Math.round(ns / 1e6) * 1e6;
  return seconds(rounded, 9).replace(/0{0,6} s$/, " s");
}

// A latency that lands on a failed request is null in JSON, and "failed" in CSV.
export function duration(ns) {
  if (ns === null || ns === "failed") return "failed";
  // A row has the size of a unit, its name, and how many of it a duration must have.
  const units = [[86400e9, "d", 2], [3600e9, "h", 2],
    [1e9, "s", 1], [1e6, "ms", 1], [1e3, "µs", 1]];
  const [size, unit] = units.find(([each, , least]) => ns >= each * least) ?? [1, "ns"];
  return `${Number((ns / size).toPrecision(3))} ${unit}`;
}

// "n1, n2 and n3"
export const listed = (names) => [...new Set(names)]
  .sort((a, b) => a.localeCompare(b, "en", { numeric: true }))
  .join(", ").replace(/, (?!.*,)/, " and ");

const isBallot = (value) => Object.keys(value).join() === "round,proposer";
export const ballotOrder = (a, b) => a.round - b.round || a.proposer?.$node - b.proposer?.$node;

// {"term":7,"candidate":{"$node":3}} becomes "term 7, candidate n3". Ballots and requests have the
// short forms "2.n3" and "c1.2.7", and a hash or another huge number loses its middle.
export function inWords(value, nodes, nested = false) {
  const inner = (part) => inWords(part, nodes, true);
  if (value === null || typeof value !== "object") {
    return String(value ?? "none").replace(/^(-?\d{4})\d{9,}(\d{4})$/, "$1…$2");
  }
  if (Array.isArray(value)) return `[${value.map(inner).join(", ")}]`;
  if (Number.isInteger(value.$node)) return nodes[value.$node]?.name ?? "none";
  if (isBallot(value) && value.round === 0) return "none";
  if (isBallot(value) || Object.keys(value).join() === "client,session,sequence") {
    const name = (key) => ["proposer", "client"].includes(key) && nodes[value[key]]?.name;
    return Object.keys(value).map((key) => name(key) || inner(value[key])).join(".");
  }
  const parts = Object.entries(value).map(([key, part]) => `${key} ${inner(part)}`.trimEnd());
  return nested && parts.length > 1 ? `(${parts.join(", ")})` : parts.join(", ");
}

// A small object within a state gets a row for each member. A digest tells a reader nothing.
export const rowsOf = (state) => new Map(Object.entries(state ?? {}).flatMap(([key, value]) => {
  const members = value?.constructor === Object && !isBallot(value) ? Object.entries(value) : [];
  return members.length < 2 || members.length > 8 ? [[key, value]]
    : members.map(([name, member]) => [`${key}.${name}`, member]);
}).filter(([key]) => !key.endsWith("_digest")));

export const shellQuoted = (word) =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

// Formats a value as the tables do. `figure` has its details, which say whether it is only a limit.
export function markedText(value, figure, format) {
  if (figure?.settled === false) {
    return figure.low === null ? `${format(value)}?` : `>=${format(figure.low)}`;
  }
  return (figure?.limited_runs > 0 ? ">=" : "") + format(value);
}
