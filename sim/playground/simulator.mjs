// The commands of `ballast` that the page uses. A scenario is {path, text}. Each command takes an
// AbortSignal, which ends its worker at once.
import { unpack } from "./packing.mjs";

const traceCap = 200000;
const shrinkFor = "20s";

export class Simulator {
  #module;
  #workerUrl;
  #idle = [];

  constructor(packedWasm, workerSource) {
    const headers = { "content-type": "application/wasm" };
    this.#module = WebAssembly.compileStreaming(new Response(unpack(packedWasm), { headers }));
    this.#workerUrl = URL.createObjectURL(new Blob([workerSource], { type: "text/javascript" }));
  }

  // Returns the text of the errors, which is empty for a valid scenario.
  async validate(scenario, signal) {
    const { code, stderr } = await this.#execute("validate", scenario, [], {}, signal);
    return code === 0 ? "" : stderr;
  }

  // Runs without a trace, which is the quickest way to a verdict. An invalid scenario has no
  // summary.
  async judge(scenario, signal) {
    const read = { summary: "results/latest/summary.json" };
    const options = ["--trace", "none", "--color", "never"];
    await this.#module;
    const begun = performance.now();
    const { stdout, stderr, files } = await this.#execute("run", scenario, options, read, signal);
    const summary = files.summary && JSON.parse(files.summary);
    return { summary, text: stdout + stderr, milliseconds: performance.now() - begun };
  }

  // Returns the text of report.html.
  async report(scenario, signal) {
    const read = { page: "results/latest/report.html" };
    const options = ["--trace-cap", `${traceCap}`];
    const { stderr, files } = await this.#execute("run", scenario, options, read, signal);
    if (!files.page) throw new Error(stderr);
    return files.page;
  }

  // Returns the JSON output of `ballast shrink`, with the `text` of the smallest scenario.
  async shrink(scenario, signal) {
    const read = { text: "shrunk.json" };
    const options = ["--jobs", "1", "--for", shrinkFor, "--out", read.text, "--json"];
    const result = await this.#execute("shrink", scenario, options, read, signal);
    if (result.code !== 0) throw new Error(result.stderr);
    return { ...JSON.parse(result.stdout), ...result.files };
  }

  async #execute(command, { path, text }, options, read, signal) {
    const module = await this.#module;
    signal.throwIfAborted();
    const worker = this.#idle.pop() ?? new Worker(this.#workerUrl);
    return new Promise((resolve, reject) => {
      const fail = (error) => {
        worker.terminate();
        reject(error);
      };
      const abort = () => fail(signal.reason);
      signal.addEventListener("abort", abort);
      worker.onerror = (event) => fail(new Error(event.message));
      worker.onmessage = ({ data }) => {
        if (signal.aborted) return;
        signal.removeEventListener("abort", abort);
        if ("failure" in data) return fail(new Error(data.failure));
        this.#idle.push(worker);
        resolve(data);
      };
      const words = [command, path, ...options];
      worker.postMessage({ module, words, files: { [path]: text }, read });
    });
  }
}
