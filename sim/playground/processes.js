// The functions of Linux that start an external program, which Emscripten lacks. Nothing calls
// them, because read_program() refuses every program in a browser.
for (const name of ["memfd_create", "personality", "posix_spawnp"]) {
  LibraryManager.library[name] = function () {
    abort("a browser cannot start a program");
  };
}
