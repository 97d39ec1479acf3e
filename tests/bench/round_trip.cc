// The cost of one event and one answer: through two bare pipes, through external::Child, and as a
// whole event of a run. This executable is also the child, which answers without reading the event.
// Run it on one CPU: taskset -c 0 bench_round_trip
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>

#include "sim/base/escape.h"
#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/consent.h"
#include "sim/scenario/json.h"
#include "tests/support/run.h"

namespace ballast {
namespace {

constexpr int trips = 50'000;
constexpr std::string_view event =
    R"({"event":"timer","now":50000000,"monotonic":50000000,"timer":"t"})"
    "\n";

void put(int pipe, std::string_view text) {
  if (write(pipe, text.data(), text.size()) < 0) std::abort();
}

bool get(int pipe) {
  char line[4096];
  return ::read(pipe, line, sizeof line) > 0;
}

// Without reuse the process ends with the run, and its time is then counted.
void serve(int in, int out) {
  if (get(in))
    put(out, R"({"protocol":1,"name":"idle","timers":["t"],"reuse":false})"
             "\n");
  while (get(in))
    put(out, R"({"effects":[{"do":"timer","timer":"t","after":1000000}]})"
             "\n");
}

void bare_pipes(const std::string&) {
  int down[2], up[2];
  if (pipe(down) != 0 || pipe(up) != 0) std::abort();
  if (fork() == 0) {
    close(down[1]);
    serve(down[0], up[1]);
    _exit(0);
  }
  for (int i = 0; i < trips; ++i) {
    put(down[1], event);
    get(up[0]);
  }
  for (const int end : {down[0], down[1], up[0], up[1]}) close(end);
  wait(nullptr);
}

void through_child(const std::string& command) {
  external::Child child({command});
  for (int i = 0; i < trips; ++i) {
    child.write_line(event.substr(0, event.size() - 1));
    child.read_line();
  }
}

void whole_events(const std::string& command) {
  Problems problems;
  const std::string text = R"({"name":"idle","nodes":{"n":{"program":)" + to_json(command) + "}}}";
  Scenario scenario = read_scenario(parse_json(text, "", problems).value(), problems).value();
  scenario.duration = Duration{trips * std::int64_t{1'000'000}};
  if (run(scenario).counters.timers != trips) std::abort();
}

// The CPU time of this process and its ended children.
double microseconds() {
  long sum = 0;
  for (const auto who : {RUSAGE_SELF, RUSAGE_CHILDREN}) {
    rusage used{};
    getrusage(who, &used);
    for (const timeval& t : {used.ru_utime, used.ru_stime}) sum += t.tv_sec * 1'000'000 + t.tv_usec;
  }
  return static_cast<double>(sum);
}

void measure(const char* name, void (*way)(const std::string&), const std::string& command) {
  double best = 1e9;
  for (int round = 0; round < 5; ++round) {
    const double before = microseconds();
    way(command);
    best = std::min(best, (microseconds() - before) / trips);
  }
  std::printf("%-12s %5.2f us\n", name, best);
}

}  // namespace
}  // namespace ballast

int main(int argc, char** argv) {
  using namespace ballast;
  external::allow_all_programs();
  if (argc > 1) {
    serve(STDIN_FILENO, STDOUT_FILENO);
    return 0;
  }
  const std::string command = shell_quoted(argv[0]) + " serve";
  measure("two pipes", bare_pipes, command);
  measure("round trip", through_child, command);
  measure("whole event", whole_events, command);
}
