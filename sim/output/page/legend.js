// The legend of the diagram shows each mark that this view can have, with its name.
import { element } from "./dom.js";

// Returns pairs of a class in page.css, which draws the mark, and its name.
export function legendOf(view) {
  const { run, diagram, strong } = view;
  if (!view.showsMessages) return run.firedFaults.length > 0 ? [["period", "a fault"]] : [];
  const roles = run.hasBallots ? ["proposes", "prepares", "has promised"]
    : ["leader", "candidate", "follower"];
  const hasBand = (stops) =>
    run.bands.some((bands) => bands.items.some((band) => band.stops === stops));
  const { ok, fail, info, open } = run.summary.operations;
  return [
    diagram.shadesMessages ? ["shade", "messages; zoom in for arrows"]
      : ["faint", view.divergence ? "message of both runs" : "message"],
    strong.length > 0 && ["strong", strong === view.path ? "one request" : "cause"],
    ...run.terms.length > 0 ? [["leads", roles[0]], ["stands", roles[1]], ["follows", roles[2]],
      ["hues", `a colour for each ${run.termName}`]] : [],
    run.terms.some((term) => !run.ranks.has(term)) && ["nobody", "term without a leader"],
    hasBand(true) && ["hatch", "down, paused or cut off"],
    hasBand(false) && ["degraded", "partition, or other fault that leaves it running"],
    run.states.some((bands) => bands.rows.length > 0) && ["field", "field of the state"],
    view.opening.frames.length > 0 && ["frame", "conflicting operation"],
    ok > 0 && ["answered", "operation"], fail > 0 && ["failed", "error"],
    info > 0 && ["unanswered", "unanswered"], open > 0 && ["pending", "still open"],
    view.byEvents && ["uneven", "time is not to scale"],
  ].filter(Boolean);
}

export const legendPanel = (legend) =>
  legend.map(([mark, name]) => element("span", element(`i.${mark}`), name));
