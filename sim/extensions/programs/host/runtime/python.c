// Keeps the names in a Python program's folder from changing its run.
//
// Python lists every folder from which it imports, and keeps the names. One more file there moves
// all later objects, and so changes the order of a set that hashes their addresses. Python loads
// the module below at its start, and from then on asks only for the names that it needs.
//
// For the same reason, a node sees no __pycache__ of the project. So that not every process must
// compile all modules, a node keeps their bytecode in its memory, under a hash of the source. That
// concerns only the project's files and the node's own, which have 1 in the lower half of their
// device; see attributes.c.
#include "sim/extensions/programs/host/runtime/files.h"

static const char source[] =
    "import posix, sys\n"
    "class Names(str):\n"
    "    def __contains__(self, name): return posix.access(self + '/' + name, 0)\n"
    "def fill(finder): finder._path_cache = Names(finder.path)\n"
    "def is_own(path): return posix.stat(path).st_dev & 0xffffffff == 1\n"
    "def compile_once(loader, data, path, *more, **options):\n"
    "    compile_now = lambda: usual_compile(loader, data, path, *more, **options)\n"
    "    if type(data) != bytes or not posix.access(path, 0) or not is_own(path):\n"
    "        return compile_now()\n"
    "    key = ascii((path, more, options, sys.version, sys.flags.optimize)).encode() + data\n"
    "    name = cache + _imp.source_hash(0, key).hex()\n"
    "    try:\n"
    "        with open(name, 'rb') as file: return marshal.loads(file.read())\n"
    "    except (OSError, EOFError): pass\n"  // Another process may not have written it yet.
    "    code = compile_now()\n"
    "    try:\n"
    "        with open(name, 'xb') as file: file.write(marshal.dumps(code))\n"
    "    except OSError: pass\n"
    "    return code\n"
    "cache = '" BALLAST_BYTECODE_DIRECTORY
    "'\n"
    "if sys.version_info >= (3, 7) and posix.access(cache, 0):\n"
    "    import _imp, marshal\n"
    "    from _io import open\n"  // A test may replace the built-in one.
    "    Loader = sys.modules['_frozen_importlib_external'].SourceFileLoader\n"
    "    usual_compile, Loader.source_to_code = Loader.source_to_code, compile_once\n"
    "if sys.version_info[0] > 2:\n"
    "    sys.modules['_frozen_importlib_external'].FileFinder._fill_cache = fill\n"
    "    sys.path.remove('" BALLAST_PYTHON_DIRECTORY
    "')\n"
    "    own = sys.modules.pop(__name__)\n"
    "    try: import sitecustomize\n"  // that of the installation
    "    except ImportError: sys.modules[__name__] = own\n";

// The module takes the descriptor from which the host was loaded.
void start_python(void) {
  const long file = KERNEL(memfd_create, python_module, 0);
  KERNEL(write, file, source, sizeof source - 1);
  KERNEL(dup2, file, host_descriptor);
  KERNEL(close, file);
}

bool find_python_module(Path* path) {
  if (!starts_with(path->guest.chars, BALLAST_PYTHON_DIRECTORY)) return false;
  const char* const rest = path->guest.chars + length_of(BALLAST_PYTHON_DIRECTORY);
  if (rest[0] == 0) {
    append(&path->shared, "/");  // any folder will do; listing.c does not read it
  } else if (compare(rest + 1, python_module) == 0) {
    append(&path->shared, "/proc/self/fd/");
    append_number(&path->shared, host_descriptor);
  }
  return true;
}
