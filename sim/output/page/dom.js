// Builds elements. Strings always become text nodes, and the policy in page.html makes the browser
// refuse to parse any string as markup.

const present = (children) => children.flat(Infinity).filter((child) => child || child === 0);

// `name` is a tag with classes, as in "p.note". Children that are false or absent are skipped.
export function element(name, ...children) {
  const [tag, ...classes] = name.split(".");
  const made = document.createElement(tag);
  made.classList.add(...classes.filter(Boolean));
  for (const child of present(children)) made.append(child);
  return made;
}

export const fill = (parent, ...children) => parent.replaceChildren(...present(children));

export const button = (classes, onclick, ...children) =>
  Object.assign(element(`button.${classes}`, children), { onclick });

// On a narrow screen each row becomes a block, in which a cell repeats its heading.
export const table = (classes, heads, rows) => element("div.scrolls", element(`table.${classes}`,
  element("tr", heads.map((head) => element("th", head))),
  rows.map((row) => element("tr", row.map((content, i) => {
    const cell = element("td", content);
    if (heads[i]) cell.dataset.head = heads[i];
    return cell;
  })))));

export function bar(share, classes = "", full = 90) {
  const made = element(`span.bar.${classes}`);
  made.style.width = `${Math.ceil(full * share) || 0}px`;
  return made;
}

// Takes the summary of a run or a sweep. Only a violation comes before a missed bound.
export const verdictWord = ({ verdict, exit_code }) =>
  (exit_code === 3 && verdict !== "violated" ? "missed" : verdict);

// The badge is green only if the command has passed, and says so where its word would mislead.
export function badge(summary) {
  const word = verdictWord(summary);
  const passes = summary.exit_code === 0;
  const standing = summary.exit_code === 4 ? ", not deterministic"
    : summary.exit_code === 130 ? ", incomplete"
      : passes === (word === "held") ? "" : passes ? ", as expected" : ", not as expected";
  const colour = word === "held" && !passes ? "inconclusive" : word;
  return element(`span.badge.${colour}`, word.toUpperCase() + standing);
}

export const link = (href, text) => Object.assign(element("a", text), { href });

// The page holds no path of its own, so that a result can move.
export function pageFolder() {
  try {
    if (location.protocol === "file:") return decodeURIComponent(new URL(".", location).pathname);
  } catch {
    // The path is not UTF-8.
  }
  return "./";
}

// A sandboxed frame has no clipboard, so the button also selects the text.
export function command(label, text) {
  const code = element("code", text);
  const copy = ({ target }) => {
    fill(target, "Copied ✓");
    setTimeout(() => fill(target, `Copy: ${label}`), 1500);
    getSelection().selectAllChildren(code);
    navigator.clipboard?.writeText(text).catch(() => document.execCommand("copy"));
  };
  return element("p", button("", copy, `Copy: ${label}`), " ", code);
}
