#include "sim/output/text/stacks.h"

#include "sim/base/text.h"

namespace ballast {

std::string stacks_text(std::span<const ProcessStacks> processes, std::string_view indent) {
  constexpr std::size_t max_named_threads = 3;
  std::string text;
  for (const ProcessStacks& process : processes) {
    text += formatted("{}process {}: {}\n", indent, process.id, process.command);
    if (!process.remark.empty()) text += formatted("{}  ({})\n", indent, process.remark);
    for (const ThreadStack& stack : process.stacks) {
      text += formatted("{}  {}\n", indent, first_few(stack.threads, max_named_threads));
      for (const std::string& frame : stack.frames)
        text += formatted("{}      {}\n", indent, frame);
    }
  }
  return text;
}

}  // namespace ballast
