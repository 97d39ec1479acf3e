// The editor of the scenario, with the simulator's errors at their places.
import CodeMirror from "codemirror/lib/codemirror.js";
import "codemirror/addon/edit/matchbrackets.js";
import "codemirror/mode/javascript/javascript.js";
import { element } from "./dom.mjs";

// Matches an error of Problems::to_text() in sim/base/problems.cc: a line with the place and the
// sentence, a line of the source, and a line with marks and a suggestion.
const errorPattern = new RegExp(
  String.raw`^[^\s:]+:(\d+):(\d+): error: ([^\n]*)` +
    String.raw`(?:\n *\d+ \|[^\n]*\n +\|\s+(\^~*)(?: did you mean "(.*)"\?)?)?`,
  "gm",
);

export class Editor {
  #view;
  #marks = [];

  constructor(parent, onEdit) {
    this.#view = CodeMirror(parent, {
      mode: { name: "javascript", json: true },
      theme: "ballast",
      lineNumbers: true,
      lineWrapping: true,
      matchBrackets: true,
      screenReaderLabel: "Scenario",
      extraKeys: { Tab: false, "Shift-Tab": false }, // these keys move the focus
    });
    this.#view.on("change", (_, { origin }) => origin !== "setValue" && onEdit());
    new ResizeObserver(() => this.#view.refresh()).observe(parent);
    // A wrapped line continues to the right of its own indentation.
    this.#view.on("renderLine", (_, { text }, { style }) => {
      const indent = Math.min(text.match(/^ */)[0].length, 12) + 2;
      style.textIndent = `-${indent}ch`;
      style.paddingLeft = `calc(${indent}ch + 4px)`;
    });
  }

  get text() {
    return this.#view.getValue();
  }

  set text(text) {
    this.showErrors("");
    if (text !== this.text) this.#view.setValue(text);
  }

  // Replaces the first match, and selects the new text to show the change.
  replace(pattern, replacement) {
    const match = pattern.exec(this.text);
    if (!match) return;
    const at = (offset) => this.#view.posFromIndex(match.index + offset);
    this.#view.setSelection(at(0), at(match[0].length));
    this.#view.replaceSelection(replacement(match), "around");
  }

  // Marks the errors in the simulator's output.
  showErrors(output, { scroll = false } = {}) {
    this.#view.operation(() => {
      for (const mark of this.#marks.splice(0)) mark.clear();
      const places = [...output.matchAll(errorPattern)].map((error) => this.#mark(error));
      if (scroll && places.length > 0) this.#view.scrollIntoView(places[0], 80);
    });
  }

  #mark([, row, column, sentence, marks = "^", suggestion]) {
    const view = this.#view;
    const line = Math.min(row - 1, view.lastLine());
    // The simulator counts code points, and the editor counts UTF-16 units.
    const points = [...view.getLine(line)];
    const at = (offset) => ({ line, ch: points.slice(0, column - 1 + offset).join("").length });
    const underline = view.markText(at(0), at(marks.length), { className: "wrong" });
    const note = element("div", { className: "error" }, sentence);
    const onclick = () => {
      const place = underline.find();
      if (place) view.replaceRange(`"${suggestion}"`, place.from, place.to);
      view.focus();
    };
    if (suggestion) {
      const isString = /^".*"$/.test(view.getRange(at(0), at(marks.length)));
      const question = `Did you mean "${suggestion}"?`;
      const hint = isString ? element("button", { onclick }, question) : question;
      note.prepend(element("p", {}, hint)); // the sentence may list dozens of choices
    }
    this.#marks.push(underline, view.addLineWidget(line, note));
    return at(0);
  }
}
