#include "sim/extensions/programs/host/stacks.h"

#include <signal.h>

#include <algorithm>
#include <fstream>

#include "sim/base/text.h"
#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/host/unwinder.h"
#include "sim/extensions/programs/regex.h"
#include "sim/kernel/packet_text.h"

namespace ballast::external {
namespace {

// A server may have hundreds of workers that all wait at one place.
void add_stack(std::vector<ThreadStack>& stacks, ThreadStack stack) {
  const auto same = std::ranges::find(stacks, stack.frames, &ThreadStack::frames);
  if (same == stacks.end() || stack.frames.empty()) return stacks.push_back(std::move(stack));
  same->threads.push_back(std::move(stack.threads.front()));
}

// goroutine 7 [chan receive]:
// main.(*Node).wait(0xc000010000)
//         example/node.go:12 +0x25
std::vector<ThreadStack> read_dump_of_go(std::string_view dump) {
  static const Regex heading(R"(^(goroutine \d+) .*?(\[.*\]):$)");
  static const Regex call(R"(^(\S+)\(.*\)$|^(created by \S+))");
  static const Regex place(R"(^\t(?:.*/)?([^/]+:\d+))");
  static const Regex internal(R"(^(created by )?runtime\.[a-z(])");
  std::vector<ThreadStack> stacks;
  for (std::string function; !dump.empty();) {
    const std::string_view line = take_line(dump);
    if (const auto goroutine = heading.search(line)) {
      stacks.push_back({{formatted("{} {}", (*goroutine)[1], (*goroutine)[2])}, {}});
    } else if (const auto called = call.search(line)) {
      function = formatted("{}{}", (*called)[1], (*called)[2]);
    } else if (const auto at = place.search(line); at && !stacks.empty()) {
      if (!internal.search(function))
        stacks.back().frames.push_back(formatted("{} ({})", function, (*at)[1]));
    }
  }
  return stacks;
}

// "main" #1 prio=5 ...
//         at java.lang.Object.wait(Object.java:338)
//         - locked <0x00000000d5a0> (a java.lang.Object)
std::vector<ThreadStack> read_dump_of_java(std::string_view dump) {
  static const Regex heading(R"re(^(".*") .*\bnid=)re");
  static const Regex frame(R"(^\tat ([^(]+)\((?:[^/]*/)?(.*)\)$)");
  std::vector<ThreadStack> stacks;
  // The report on a deadlock repeats the stacks of its threads.
  dump = dump.substr(0, dump.find("\nJNI global ref"));
  while (!dump.empty()) {
    const std::string_view line = take_line(dump);
    if (const auto thread = heading.search(line)) {
      stacks.push_back({{formatted("Java thread {}", (*thread)[1])}, {}});
    } else if (const auto at = frame.search(line); at && !stacks.empty()) {
      stacks.back().frames.push_back(formatted("{} ({})", (*at)[1], (*at)[2]));
    } else if (line.starts_with("\t- ") && !stacks.empty()) {
      stacks.back().frames.emplace_back(line.substr(1));
    }
  }
  return stacks;
}

// Thread 0x00007a0001ffe6c0 (most recent call first):
//   File "/ballast/1/2/node/node.py", line 12 in wait
std::vector<ThreadStack> read_dump_of_python(std::string_view dump) {
  static const Regex heading(R"((?i)thread (0x[0-9a-f]+).*\(most recent call first\):$)");
  static const Regex frame(R"re(^  File "(?:.*/)?(.*)", line (\d+) in (.*)$)re");
  std::vector<ThreadStack> stacks;
  while (!dump.empty()) {
    const std::string_view line = take_line(dump);
    if (const auto thread = heading.search(line)) {
      stacks.push_back({{formatted("Python thread {}", (*thread)[1])}, {}});
    } else if (const auto at = frame.search(line); at && !stacks.empty()) {
      stacks.back().frames.push_back(formatted("{} ({}:{})", (*at)[3], (*at)[1], (*at)[2]));
    }
  }
  return stacks;
}

struct Runtime {
  int signal = 0;
  std::vector<ThreadStack> (*read_dump)(std::string_view) = nullptr;
};

// Other programs take these signals as an order to end, and Go's servers often do so for SIGQUIT.
// Python prints because every guest has PYTHONFAULTHANDLER set.
std::optional<Runtime> runtime_of(const InspectedProcess& process) {
  if (process.is_go) return Runtime{SIGABRT, read_dump_of_go};
  static const Regex python(R"(/(lib)?python[\d.]*(\.so[\d.]*)?$)");
  std::ifstream maps(formatted("/proc/{}/maps", process.real_id));
  for (std::string line; std::getline(maps, line);) {
    if (line.ends_with("/libjvm.so")) return Runtime{SIGQUIT, read_dump_of_java};
    if (python.search(line)) return Runtime{SIGABRT, read_dump_of_python};
  }
  return std::nullopt;
}

std::string command_of(std::string arguments) {
  std::ranges::replace(arguments, '\0', ' ');
  arguments.erase(arguments.find_last_not_of(' ') + 1);
  return excerpt(without_credentials(arguments));
}

}  // namespace

ProcessStacks stacks_of(const InspectedProcess& process,
                        const std::function<std::string(int signal)>& dump) {
  ProcessStacks result{process.id, command_of(process.arguments), {}, {}};
  Unwinder unwinder(process.real_id);
  std::vector<ThreadStack> stacks;
  for (const InspectedProcess::Thread& thread : process.threads)
    stacks.push_back({{thread.description}, unwinder.frames(thread.registers)});
  result.remark = unwinder.limitation();

  const std::optional<Runtime> runtime = runtime_of(process);
  std::vector<ThreadStack> own;
  const std::string dumped = runtime ? dump(runtime->signal) : "";
  if (runtime) own = runtime->read_dump(dumped);
  std::erase_if(own, [](const ThreadStack& each) { return each.frames.empty(); });
  if (!own.empty()) {
    // The native frames would only show the inside of the runtime, and so would a wait for a futex.
    std::erase_if(stacks, [](const ThreadStack& each) {
      return each.threads.front().contains(" waits in futex");
    });
    for (ThreadStack& each : stacks) each.frames.clear();
    stacks.insert(stacks.end(), own.begin(), own.end());
    const bool is_cut = dumped.contains("\n...\n");
    result.remark = is_cut ? "Python tells only its newest 100 threads" : "";
  } else if (runtime) {
    result.remark = joined({"its runtime has printed no stacks", result.remark}, "; ");
  }
  for (ThreadStack& each : stacks) {
    for (auto* texts : {&each.threads, &each.frames})
      std::ranges::transform(*texts, texts->begin(), excerpt);
    add_stack(result.stacks, std::move(each));
  }
  return result;
}

}  // namespace ballast::external
