// The page of a Result (sim/output/result.h): its headline, its picture and its tables.
import { element, table } from "./dom.js";

// Functions that return further elements for a result.
export const drawings = [];

// The command draws the picture after it has written the page, and only if matplotlib is there.
function resultPicture(path) {
  const picture = Object.assign(element("img"), { src: path, alt: "The tables as a picture" });
  picture.onerror = () =>
    picture.replaceWith(element("p.muted", "For a picture, run ballast plot on this folder."));
  return element("div.scrolls", picture);
}

// The first table answers the question. Those with a title hold its details.
function resultTable({ title, rows: [headings, ...rows], footnotes }, index) {
  if (!headings) return null;
  const content = [table("rows.grid", headings, rows),
    footnotes.map((text) => element("p.muted", text))];
  return title && index > 0 ? element("details.table", element("summary", title), content)
    : [title && element("h2", title), content];
}

export function resultPanel({ result, tables, explanation, picture }) {
  const explained = explanation.map((text) => element(text[0] === " " ? "p.item" : "p", text));
  // A list would push the picture off the screen.
  const isList = drawings.length > 0
    || (Boolean(picture) && explanation.some((text) => text[0] === " "));
  const [answer, ...details] = tables.map(resultTable);
  return [
    element("p", element("b", result.scenario), element("span.muted", ` · ${result.method}`)),
    element("h1", result.headline), !isList && explained,
    [...result.warnings, ...result.notes].map((note) => element("p.note", note.message)),
    picture && resultPicture(picture), drawings.map((draw) => draw(result)),
    answer, isList && explained, details];
}
