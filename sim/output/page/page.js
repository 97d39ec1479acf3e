// Builds the page from the data in it, and keeps the address at the moment that it shows.
import { closeMenus, keepingFocus, pressKey } from "./controls.js";
import { button, element, verdictWord } from "./dom.js";
import { readMoment, writeMoments } from "./moment.js";
import { resultPanel } from "./result.js";
import { Run } from "./run.js";
import { sweepPanel } from "./sweep.js";
import { parseJson } from "./text.js";
import { View } from "./view.js";

// A page in a frame tells its parent, which owns the address.
function publishMoment(views) {
  const moment = writeMoments(views.map((view) => view.moment)) +
    (views.at(-1).root.hidden ? "&full" : "");
  if (parent === window) history.replaceState(null, "", `#${moment}`);
  else parent.postMessage({ ballast: "moment", moment }, "*");
}

function showRuns({ runs: packed, program, divergence }) {
  const records = document.querySelectorAll("script.records");
  const runs = packed.map((run, i) => new Run(run, records[i].textContent));
  let timer;
  const onMove = () => {
    clearTimeout(timer); // browsers limit how often the address may change
    timer = setTimeout(() => publishMoment(views), 150);
  };
  const options = { program, divergence, onMove };
  const views = divergence ? [new View(runs, options)]
    : runs.map((run) => new View([run], options));
  // A failure has two views, and opens on the second.
  let active;
  const show = (view) => {
    active = view;
    views.forEach((each, i) => {
      each.root.hidden = each !== view;
      tabs[i].ariaCurrent = String(each === view);
    });
    view.draw();
  };
  const tabs = views.map((view, i) => button("", () => show(view), ["Full run", "Shrunk run"][i]));
  document.title = `${verdictWord(runs[0].summary)}: ${runs[0].summary.scenario}`;
  document.body.append(element("main",
    views.length > 1 && element("nav.runs", [...tabs].reverse()), views.map((view) => view.root)));

  const restore = (text) => {
    views.forEach((view, i) => view.restore(readMoment(text, i)));
    show(views.at(new URLSearchParams(text).has("full") ? 0 : -1));
  };
  restore(location.hash.slice(1));
  addEventListener("hashchange", () => restore(location.hash.slice(1)));
  addEventListener("message", ({ source, data }) => {
    if (source === parent && data?.ballast === "moment") restore(String(data.moment));
  });
  addEventListener("keydown", (event) => keepingFocus(active, () => pressKey(active, event)));
  addEventListener("pointerdown", (event) => closeMenus(event.target));
  for (const view of views) {
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => view.redraw());
    new ResizeObserver(() => view.redraw()).observe(view.parts.diagram);
  }
  window.views = views; // for the console, and for tests
}

export function showPage() {
  const data = parseJson(document.getElementById("data").textContent);
  if (data.runs) return showRuns(data);
  document.title = data.result?.scenario ?? `${verdictWord(data.sweep)}: ${data.sweep.claim}`;
  document.body.append(element("main", data.result ? resultPanel(data) : sweepPanel(data)));
}
