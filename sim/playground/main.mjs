// Connects the editor, the simulator, the result and the address.
import { byId, element } from "./dom.mjs";
import { Editor } from "./editor.mjs";
import { nameOf, readLink, writeLink } from "./link.mjs";
import * as result from "./result.mjs";
import { Simulator } from "./simulator.mjs";

const tour = new Map([
  ["bugs/raft_vote_not_persisted", "A forgotten vote"],
  ["bugs/raft_commit_prior_term", "Raft's Figure 8"],
  ["quick/paxos_duel", "Duelling Paxos"],
  ["balancing/black_hole", "A black hole behind a balancer"],
]);
const mostOperationsDrawn = 500000; // a traced run keeps its whole history in memory
const plantedBug = /"bug"\s*:\s*"(?!none")\w+"/;
const seed = /"seed"\s*:\s*(\d+)/;

const built = JSON.parse(byId("built").textContent);
const shipped = new Map(Object.entries(built.scenarios));
const editor = new Editor(byId("editor"), onEdit);
const simulator = new Simulator(built.wasm, built.worker);

let shown = {}; // the last run, as a link holds it: {text, fingerprint, moment}
let job = new AbortController();
let validation = new AbortController();
let addressTimer;

function scenario() {
  const name = nameOf(editor.text, shipped);
  return { path: name ? `scenarios/${name}.json` : "scenario.json", text: editor.text };
}

function showWhichScenario() {
  const name = nameOf(editor.text, shipped) ?? "";
  byId("examples").value = name;
  for (const button of byId("tour").children) button.ariaPressed = button.value === name;
  byId("edited").hidden = editor.text === shown.text;
}

function onEdit() {
  showWhichScenario();
  validation.abort();
  const { signal } = (validation = new AbortController());
  const show = (errors) => editor.showErrors(errors);
  // If validation itself fails, the next run says why.
  setTimeout(() => simulator.validate(scenario(), signal).then(show, () => {}), 400);
}

// Ends the job under way, and starts another.
async function start(work) {
  job.abort();
  clearTimeout(addressTimer);
  const { signal } = (job = new AbortController());
  byId("stop").disabled = false;
  try {
    await work(signal);
  } catch (error) {
    if (signal !== job.signal) return;
    const [kind, headline, sentence] = signal.aborted
      ? ["stopped", "Stopped", "Press Run to start again."]
      : ["invalid", "Cannot run", error.message];
    if (byId("result").dataset.kind === "waiting") result.showStatus(kind, headline, sentence);
    else result.showInPlaceOfReport(`${headline}. ${sentence}`);
  }
  if (signal === job.signal) byId("stop").disabled = true;
}

// Browsers limit the rate of changes to the address.
function updateAddressSoon() {
  const { signal } = job;
  const update = (link) => signal.aborted || history.replaceState(null, "", link);
  clearTimeout(addressTimer);
  addressTimer = setTimeout(() => writeLink(shown, shipped).then(update, () => {}), 300);
}

function offerNextSteps(verdict) {
  const change = (pattern, replacement) => () => {
    editor.replace(pattern, replacement);
    runEdited();
  };
  if (verdict === "violated") {
    result.offer("shrink", "Shrink", "Remove all that this violation does not need", shrink);
  }
  if (plantedBug.test(shown.text)) {
    const mend = change(plantedBug, () => '"bug": "none"');
    result.offer("mend", "Remove the bug", "Run the correct algorithm in the same world", mend);
  }
  if (seed.test(shown.text)) {
    const reseed = change(seed, ([, number]) => `"seed": ${BigInt(number) + 1n}`);
    result.offer("reseed", "Next seed", "Run with other random choices", reseed);
  }
}

// Runs the editor's text. A link supplies the fingerprint to expect and the moment to show.
async function run(signal, { fromLink, fingerprint, moment, note } = {}) {
  const input = scenario();
  const isNew = !fromLink && input.text !== shown.text;
  shown = { text: input.text, moment };
  validation.abort();
  showWhichScenario();
  result.showStatus("waiting", "Running");
  if (isNew) {
    const link = await writeLink(shown, shipped).catch(() => "#");
    signal.throwIfAborted();
    history.pushState(null, "", link);
  }

  const { summary, text, milliseconds } = await simulator.judge(input, signal);
  if (editor.text === input.text) editor.showErrors(summary ? "" : text, { scroll: true });
  if (!summary) return result.showErrors(text);
  result.showVerdict(summary, milliseconds);
  result.showTerminal(input, text);
  offerNextSteps(summary.verdict);
  if (note) result.addNote(note);
  if (fingerprint && fingerprint !== summary.fingerprint) {
    result.addNote(`The sender saw another run (${fingerprint}), perhaps in another version.`);
  }
  shown.fingerprint = summary.fingerprint;
  updateAddressSoon();

  if (summary.operations?.invoked > mostOperationsDrawn) {
    return result.showInPlaceOfReport('The run is too long to draw here. Shorten its "duration".');
  }
  result.showInPlaceOfReport("Drawing the run…");
  result.showReport(await simulator.report(input, signal), moment, (now) => {
    shown.moment = now;
    updateAddressSoon();
  });
}

function runEdited() {
  start(run);
}

function runExample({ target }) {
  editor.text = shipped.get(target.value);
  start(run);
}

function shrink() {
  start(async (signal) => {
    result.showStatus("waiting", "Shrinking", "Ballast removes faults, requests and nodes.");
    const shrunk = await simulator.shrink(scenario(), signal);
    editor.text = shrunk.text;
    await run(signal, { note: result.shrunkInWords(shrunk) });
  });
}

function openLink() {
  start(async (signal) => {
    result.showStatus("waiting", "Starting");
    const link = await readLink(location.hash, shipped);
    signal.throwIfAborted();
    editor.text = link?.text ?? shipped.get([...tour.keys()][0]);
    await run(signal, { ...link, fromLink: true });
  });
}

async function copyLink({ target }) {
  try {
    const state = editor.text === shown.text ? shown : { text: editor.text };
    const link = new URL(await writeLink(state, shipped), location).href;
    // A page that is served without TLS has no clipboard.
    if (!navigator.clipboard) return prompt("Copy this link:", link);
    await navigator.clipboard.writeText(link);
    target.textContent = "Copied";
    setTimeout(() => (target.textContent = "Copy link"), 1500);
  } catch (error) {
    result.addNote(error.message);
  }
}

function download() {
  const href = `data:application/json,${encodeURIComponent(editor.text)}`;
  element("a", { href, download: "scenario.json" }).click();
}

function listExamples() {
  for (const [value, label] of tour) {
    byId("tour").append(element("button", { value, onclick: runExample }, label));
  }
  const list = byId("examples");
  for (const value of shipped.keys()) {
    const [folder] = value.split("/");
    const label = folder === "external" ? "external (command line only)" : folder;
    if (list.lastElementChild.label !== label) list.append(element("optgroup", { label }));
    list.lastElementChild.append(element("option", { value }, value));
  }
}

listExamples();
byId("examples").onchange = runExample;
byId("run").onclick = runEdited;
byId("stop").onclick = () => job.abort();
byId("copy").onclick = copyLink;
byId("download").onclick = download;
byId("widen").onclick = ({ target }) => {
  target.ariaExpanded = !document.querySelector("main").classList.toggle("wide");
};
window.onkeydown = (event) => {
  if (event.key !== "Enter" || !(event.ctrlKey || event.metaKey)) return;
  event.preventDefault();
  runEdited();
};
window.onhashchange = openLink;
openLink();
