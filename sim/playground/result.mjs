// The right half of the page: the verdict, and report.html in a sandbox.
import { byId, element } from "./dom.mjs";

const count = (number, noun) => `${number.toLocaleString("en")} ${noun}${number === 1 ? "" : "s"}`;

// Replaces the whole result. `kind` is a verdict, or "waiting", "stopped" or "invalid".
export function showStatus(kind, headline, sentence = "") {
  byId("result").dataset.kind = kind;
  byId("headline").textContent = headline;
  byId("sentence").textContent = sentence;
  for (const id of ["figures", "notes", "next", "report"]) byId(id).replaceChildren();
  byId("terminal").hidden = true;
}

export function showVerdict(summary, milliseconds) {
  const { verdict, violations, reasons } = summary;
  if (verdict === "violated") {
    showStatus(verdict, `Violated: ${violations[0].property}`);
  } else if (verdict === "held") {
    showStatus(verdict, "Held");
  } else {
    showStatus(verdict, "Inconclusive", reasons.join("; "));
  }
  const title = "A hash of the whole run. The command line prints the same one.";
  byId("figures").append(
    `computed in ${Math.round(milliseconds)} ms · fingerprint `,
    element("code", { id: "fingerprint", title }, summary.fingerprint),
  );
}

export function showErrors(output) {
  showStatus("invalid", "Cannot run", "The editor shows each error at its place.");
  byId("report").append(element("pre", { tabIndex: 0 }, output));
}

export function showTerminal({ path }, output) {
  byId("command").textContent = `scripts/ballast run ${path}`;
  byId("output").textContent = output;
  byId("terminal").hidden = false;
}

export function addNote(sentence) {
  byId("notes").append(element("p", {}, sentence));
}

export function offer(id, label, title, onclick) {
  byId("next").append(element("button", { id, title, onclick }, label));
}

export function shrunkInWords({ before, after, runs, complete }) {
  const sizes = ["fault", "operation", "node"].map(
    (noun) => `${after[`${noun}s`]} of ${count(before[`${noun}s`], noun)}`,
  );
  const end = complete ? "Nothing more can be removed" : "Time ran out; shrink again to go on";
  return `Shrunk in ${count(runs, "run")} to ${sizes.join(", ")}. ${end}.`;
}

export function showInPlaceOfReport(sentence) {
  byId("report").replaceChildren(element("p", {}, sentence));
}

// The report announces its moment when it is first drawn and at each change, and accepts one in a
// message of the same form.
export function showReport(page, firstMoment, onMoment) {
  const frame = element("iframe", {
    title: "Space-time diagram and story of the run",
    sandbox: "allow-scripts",
    allow: "clipboard-write *",
    srcdoc: page,
  });
  let drawn = false;
  window.onmessage = ({ source, data }) => {
    if (!source || source !== frame.contentWindow || data?.ballast !== "moment") return;
    if (drawn) return onMoment(data.moment);
    drawn = true;
    frame.className = "drawn";
    if (firstMoment) source.postMessage({ ballast: "moment", moment: firstMoment }, "*");
  };
  byId("report").replaceChildren(frame);
}
