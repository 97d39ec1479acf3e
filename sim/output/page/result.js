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

export function resultPanel({ result, tables, explanation, picture }) {
  return [
    element("p", element("b", result.scenario), element("span.muted", ` · ${result.method}`)),
    element("h1", result.headline), explanation.map((text) => element("p", text)),
    [...result.warnings, ...result.notes].map((note) => element("p.note", note.message)),
    picture && resultPicture(picture), drawings.map((draw) => draw(result)),
    tables.map(({ title, rows: [headings, ...rows], footnotes }) => headings && [
      title && element("h2", title), table("rows.grid", headings, rows),
      footnotes.map((text) => element("p.muted", text))])];
}
