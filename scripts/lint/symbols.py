"""Checks which library functions the object files call. Unlike the banned words, this check sees
through macros, templates and third-party headers."""
import pathlib
import re
import subprocess

# All objects can influence an event, except the commands, which read options and write reports.
COMMANDS = re.compile(r"unity_commands_cxx|ballast_(histories|proxies)_cold\.dir/")
# The symbols that a target, or a unit of sim/cmake/units.cmake, may need around the runs.
ALLOWED = {
    "searches": r"std::(chrono|thread|locale)::.*",  # jobs, their number and their time limit
    # The start and the timeout of a program, and the search for its executable.
    "extensions_programs": r"getenv|std::locale::.*",
    "extensions_programs_host": r"getenv|std::locale::.*",
    "extensions_programs_images": r"getenv|std::locale::.*",  # the folder of the cache
    "extensions_programs_maelstrom": r"std::locale::.*",
    "extensions_programs_servers": r"std::locale::.*",
    "ballast_programs_cold": r"getenv|std::locale::.*",  # the user's consent, and paths
    "ballast_observability_cold": r"std::locale::.*",  # paths
    "output": r"gmtime_r|std::(chrono|locale)::.*",  # the manifest, and file streams
    "run": r"std::thread::.*|clock_gettime",  # the watchdog
}

LIBM = ("log log2 log10 log1p exp exp2 expm1 pow sin cos sincos tan asin acos atan atan2 sinh cosh "
        "tanh asinh acosh atanh cbrt hypot lgamma tgamma erf erfc fma")
FORBIDDEN = [
    (rf"({LIBM.replace(' ', '|')})[fl]?", "libm differs between CPUs and libraries"),
    (r"s?rand(_r)?|s?random(_r)?|[dlm]rand48|getrandom|std::random_device::.*",
     "draw from a Stream"),
    (r"time|clock|gettimeofday|clock_gettime|localtime(_r)?|gmtime(_r)?|std::chrono::.*",
     "simulated time only"),
    (r"(secure_)?getenv|setlocale|std::locale::.*", "no environment and no locale"),
    (r"pthread_create|std::thread::.*|std::this_thread::.*", "one run is one thread"),
    # Symbols that reveal a hash container, in libstdc++ and libc++.
    (r".*_Prime_rehash_policy.*|.*__next_prime.*|std::_Hash_bytes.*", "no hash containers"),
]


def objects(build):
    """None if sim/ or algorithms/ has no object, so that a moved folder is noticed."""
    build = pathlib.Path(build)
    rules = build / "build.ninja"  # tells the current objects from those of earlier builds
    current = rules.read_text() if rules.exists() else None
    found = [[str(path) for path in sorted(build.glob(f"{top}/CMakeFiles/*.dir/**/*.o"))
              if not COMMANDS.search(str(path))
              and (current is None or str(path.relative_to(build)) in current)]
             for top in ("sim", "algorithms")]
    return sum(found, []) if all(found) else []


def findings(paths):
    """(object, symbol, why) for each forbidden symbol that one of the objects needs."""
    for path in paths:
        nm = subprocess.run(["nm", "-C", "-u", path], capture_output=True, text=True, check=True)
        allowed = "|".join(symbols for name, symbols in ALLOWED.items()
                           if f"/unity_{name}_cxx" in path or f"/{name}.dir/" in path)
        for line in nm.stdout.splitlines():
            symbol = line.split(maxsplit=1)[-1].split("@")[0]
            for pattern, why in FORBIDDEN:
                if re.fullmatch(pattern, symbol) and not re.fullmatch(allowed, symbol):
                    yield path, symbol, why


# A program for the self-test: its object file must contain each symbol of PLANTED.
PLANT = """
#include <chrono>
#include <cmath>
#include <cstdlib>
#include <random>
#include <thread>
#include <unordered_map>
double planted(double x, std::unordered_map<int, int>& seen) {
  seen[1] = std::rand();
  std::random_device dice;
  const auto now = std::chrono::steady_clock::now().time_since_epoch().count();
  std::thread([] {}).join();
  return std::log(x) + std::pow(x, x) + static_cast<double>(dice() + now + time(nullptr)) +
         (std::getenv("HOME") != nullptr ? 1 : 0);
}
"""
PLANTED = ["log", "pow", "rand", "std::random_device::", "std::chrono::", "time", "getenv",
           "std::thread::", "_Prime_rehash_policy"]
