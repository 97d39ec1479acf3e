// Runs one command of `ballast` on a file system in memory. The build supplies "ballast.js".
import createBallast from "ballast.js";

async function execute({ module, words, files, read }) {
  const result = { stdout: "", stderr: "", files: {} };
  const { FS, callMain } = await createBallast({
    thisProgram: "scripts/ballast",
    instantiateWasm(imports, done) {
      const instance = new WebAssembly.Instance(module, imports);
      done(instance);
      return instance.exports;
    },
    print: (line) => (result.stdout += `${line}\n`),
    printErr: (line) => (result.stderr += `${line}\n`),
    quit(code, reason) {
      if (reason?.name !== "ExitStatus") throw new Error(`${result.stderr}${reason}`);
      result.code = code;
    },
  });
  FS.mkdir("/ballast");
  FS.chdir("/ballast");
  for (const [path, text] of Object.entries(files)) {
    FS.mkdirTree(`/ballast/${path}`.replace(/[^/]*$/, ""));
    FS.writeFile(path, text);
  }
  callMain(words);
  for (const [name, path] of Object.entries(read)) {
    if (FS.analyzePath(path).exists) {
      result.files[name] = new TextDecoder().decode(FS.readFile(path));
    }
  }
  return result;
}

self.onmessage = ({ data }) =>
  execute(data).then(postMessage, (error) => postMessage({ failure: error.message ?? `${error}` }));
