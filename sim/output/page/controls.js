// Connects keys, buttons, filters and the pointer to a view.
import { shifted, zoomed } from "./axis.js";
import { button, element, fill } from "./dom.js";
import { tipPanel } from "./panels.js";

// An action has a key and perhaps a button. Shift reverses its direction. A label may be a
// function of the view. These actions stand in the toolbar.
const MAIN_ACTIONS = [
  { key: "k", label: (view) => (view.playing ? "Pause" : "Play"),
    act: (view) => (view.playing ? view.pause() : view.play()) },
  { key: "j", label: "◂ Step", act: (view) => view.nextScene(-1) },
  { key: "l", label: "Step ▸", act: (view, way) => view.nextScene(way) },
  { key: "+", label: "Zoom in", act: (view) => view.zoom(0.5) },
  { key: "-", label: "Zoom out", act: (view) => view.zoom(2) },
  { key: "d", label: (view) => (view.showsMessages ? "Hide messages" : "Show messages"),
    act: (view) => view.showMessages(!view.showsMessages), needs: (view) => view.hasChartsMode },
];

// Wraps an action that would show nothing in the charts alone.
const inDiagram = (act) => (view, way) => {
  view.showMessages(true);
  act(view, way);
};

const MENU_ACTIONS = [
  { key: "0", label: "Whole run", act: (view) => view.showWholeRun() },
  { key: "r", label: "Back to the opening", act: (view) => view.restore({}) },
  { key: "p", label: "Previous event", act: inDiagram((view) => view.nextEvent(-1)) },
  { key: "n", label: "Next event", act: inDiagram((view, way) => view.nextEvent(way)) },
  { key: "m", label: "Next message", act: inDiagram((view, way) => view.nextMessage(way)) },
  { key: "f", label: "Next fault", act: inDiagram((view, way) => view.nextFault(way)),
    needs: (view) => view.runs.some((run) => run.firedFaults.length > 0) },
  { key: "v", label: "Next violation", act: (view, way) => view.nextViolation(way),
    needs: (view) => view.run.story },
  { key: "c", label: "Cause of this event",
    act: inDiagram((view) => view.pick(view.run.trace.causeOf(view.focus))) },
  { key: "s", label: "Slowest request", needs: (view) => view.run.slowest,
    act: inDiagram((view) => view.showRequest(view.run.slowest)) },
  { key: "o", label: "Follow the other run", act: (view) => view.switchSide(),
    needs: (view) => view.divergence },
  { key: "e", label: (view) => (view.byEvents ? "Draw time to scale" : "Space events evenly"),
    act: inDiagram((view) => view.switchAxis()) },
  { key: "=", act: (view) => view.zoom(0.5) },
  { key: "arrowleft", act: (view) => view.pan(-0.2) },
  { key: "arrowright", act: (view) => view.pan(0.2) },
];
const actionsOf = (view, actions = [...MAIN_ACTIONS, ...MENU_ACTIONS]) =>
  actions.filter(({ needs }) => !needs || needs(view));
const buttonsOf = (view, actions) => actionsOf(view, actions).filter(({ label }) => label);

// If `change` removes the element that has the focus, the diagram gets it.
export function keepingFocus(view, change) {
  const focused = document.activeElement;
  change();
  if (!focused.isConnected) view.parts.diagram.focus({ preventScroll: true });
}

export function pressKey(view, event) {
  if (event.key === "Escape") {
    document.activeElement.closest(".menu")?.querySelector("summary").focus();
    closeMenus();
  }
  const action = actionsOf(view).find(({ key }) => key === event.key.toLowerCase());
  if (!action || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  action.act(view, event.shiftKey ? -1 : 1);
}

export function closeMenus(except = null) {
  for (const menu of document.querySelectorAll(".menu")) menu.open &&= menu.contains(except);
}

// A menu can have thousands of boxes, so they are made when it opens.
function filterMenu(view, key, title, all, usual = all) {
  if (all.length === 0) return null;
  const [summary, list] = [element("summary"), element("div")];
  const chosen = () => view.filters[key] ?? usual;
  const count = () =>
    fill(summary, title, chosen().length < all.length && `: ${chosen().length} of ${all.length}`);
  const makeBoxes = () => {
    const shown = new Set(chosen());
    const boxes = all.map((value) =>
      Object.assign(element("input"), { type: "checkbox", value, checked: shown.has(value) }));
    list.onchange = () => {
      const values = boxes.filter((box) => box.checked).map((box) => box.value);
      const isUsual = values.length === all.length && usual.length === all.length;
      view.setFilters({ ...view.filters, [key]: isUsual ? undefined : values });
      count();
    };
    const setAll = (checked) => () => {
      for (const box of boxes) box.checked = checked;
      list.onchange();
    };
    fill(list, button("", setAll(true), "All"), " ", button("", setAll(false), "None"),
      element("div", boxes.map((box) => element("label", box, box.value))));
  };
  count();
  summary.onclick = makeBoxes;
  return element(`details.${key}`, summary, list);
}

export function toolbar(view) {
  const union = (list) => [...new Set(view.runs.flatMap(list))];
  const names = (lanes) => lanes.map((lane) => lane.name);
  const buttons = (actions) => buttonsOf(view, actions).map(({ key, act }) => button("action",
    (event) => keepingFocus(view, () => act(view, event.shiftKey ? -1 : 1)),
    element("span"), " ", element("kbd", key)));
  const filters = view.showsMessages && [
    filterMenu(view, "nodes", "Nodes", names(view.allLanes), names(view.usualLanes)),
    filterMenu(view, "kinds", "Kinds", union((run) => run.trace.kinds.map((k) => k.label)).sort()),
    filterMenu(view, "terms", view.run.hasBallots ? "Ballots" : "Terms",
      union((run) => run.terms.map(String)))];
  const help = element("p.muted", "Drag or press ← → to move. Ctrl and the wheel zoom. Click a " +
    "message again and again for its causes. With Shift, a key goes backwards.");
  return [buttons(MAIN_ACTIONS), element("details.menu", element("summary", "More"),
    element("div", buttons(MENU_ACTIONS), filters, help))];
}

export function labelButtons(view) {
  const texts = buttonsOf(view).map(({ label }) => (label.call ? label(view) : label));
  view.parts.tools.querySelectorAll(".action span").forEach((span, i) => {
    if (span.textContent !== texts[i]) fill(span, texts[i]);
  });
}

export function followPointer(view, canvas, tip) {
  let drag = null;
  let clicked = {};
  const thingAt = (event) => view.diagram?.thingAt(event.offsetX, event.offsetY);
  const perPixel = () => (view.range.to - view.range.from) / view.diagram.pen.width;
  const showTip = (event) => {
    const thing = !drag && thingAt(event);
    tip.hidden = !(thing?.run || thing?.text);
    if (tip.hidden) return;
    fill(tip, tipPanel(thing));
    tip.style.left = `${Math.min(event.clientX + 14, innerWidth - tip.offsetWidth - 20)}px`;
    tip.style.top = `${Math.min(event.clientY + 14, innerHeight - tip.offsetHeight - 4)}px`;
  };
  tip.hidden = true;
  canvas.onpointerdown = (event) => {
    if (event.button !== 0) return;
    drag = { x: event.clientX, range: view.range, moved: false };
    canvas.setPointerCapture(event.pointerId);
  };
  canvas.onpointermove = (event) => {
    if (drag && (drag.moved ||= Math.abs(event.clientX - drag.x) > 3)) {
      view.setRange(shifted(drag.range, (drag.x - event.clientX) * perPixel()));
    }
    showTip(event);
  };
  // A finger cannot hover, so a tap shows the values until the next one.
  canvas.onpointerup = (event) => {
    const isClick = drag && !drag.moved;
    drag = null;
    if (!isClick) return;
    const again = Math.hypot(event.x - clicked.x, event.y - clicked.y) < 3;
    showTip(event);
    view.click(thingAt(event), view.diagram.pen.time(event.offsetX), again);
    clicked = event;
  };
  canvas.onpointerleave = canvas.onpointercancel = (event) => {
    tip.hidden ||= event.type === "pointercancel" || event.pointerType !== "touch";
    drag = null;
  };
  // The wheel scrolls the page until the diagram has the focus.
  canvas.addEventListener("wheel", (event) => {
    if (document.activeElement !== canvas && !event.ctrlKey) return;
    event.preventDefault();
    tip.hidden = true;
    const fixed = view.diagram.pen.time(event.offsetX);
    const range = zoomed(view.range, 2 ** (event.deltaY / 200), fixed);
    view.setRange(shifted(range, event.deltaX * perPixel()));
  }, { passive: false });
}
