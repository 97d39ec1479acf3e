// Compares a text whose wording is the subject of a test with a file, as golden.py does.
import assert from "node:assert/strict";
import fs from "node:fs";

// Requires that tests/golden/NAME.txt holds these lines; BALLAST_UPDATE_GOLDEN=1 writes it.
export function checkGolden(name, lines) {
  const file = new URL(`../golden/${name}.txt`, import.meta.url);
  const text = `${lines.join("\n")}\n`;
  if (process.env.BALLAST_UPDATE_GOLDEN === "1") {
    fs.mkdirSync(new URL(".", file), { recursive: true });
    fs.writeFileSync(file, text);
  }
  assert.equal(text, fs.readFileSync(file, "utf8"));
}
