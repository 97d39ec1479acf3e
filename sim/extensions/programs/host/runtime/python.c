// Keeps the names in a Python program's folder from changing its run.
//
// Python lists every folder from which it imports, and keeps the names. One more file there moves
// all later objects, and so changes the order of a set that hashes their addresses. Python loads
// the module below at its start, and from then on asks only for the names that it needs.
#include "sim/extensions/programs/host/runtime/host.h"

static const char source[] =
    "import posix, sys\n"
    "class Names(str):\n"
    "    def __contains__(self, name): return posix.access(self + '/' + name, 0)\n"
    "def fill(finder): finder._path_cache = Names(finder.path)\n"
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
