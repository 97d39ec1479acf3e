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

// Cuts off further digits, as the stories do.
export function seconds(ns, digits = 6) {
  const text = String(Math.round(ns)).padStart(10, "0");
  return `${text.slice(0, -9)}${digits > 0 ? "." : ""}${text.slice(-9).slice(0, digits)} s`;
}

export function duration(ns) {
  const units = [[1e9, "s"], [1e6, "ms"], [1e3, "µs"]];
  const [size, unit] = units.find(([least]) => ns >= least) ?? [1, "ns"];
  return `${Number((ns / size).toPrecision(3))} ${unit}`;
}

// {"term":7,"candidate":{"$node":3}} becomes "term 7, candidate n3".
export function inWords(value, nodes, nested = false) {
  if (value === null || typeof value !== "object") return String(value ?? "none");
  if (Array.isArray(value)) return `[${value.map((v) => inWords(v, nodes, true)).join(", ")}]`;
  if (Number.isInteger(value.$node)) return nodes[value.$node]?.name ?? "none";
  const text = Object.entries(value).map(([k, v]) => `${k} ${inWords(v, nodes, true)}`).join(", ");
  return nested ? `(${text})` : text;
}

// A small object within a state gets a row for each member.
export const rowsOf = (state) => new Map(Object.entries(state ?? {}).flatMap(([key, value]) => {
  const members = value?.constructor === Object ? Object.entries(value) : [];
  return members.length < 2 || members.length > 8 ? [[key, value]]
    : members.map(([name, member]) => [`${key}.${name}`, member]);
}));

export const shellQuoted = (word) =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
