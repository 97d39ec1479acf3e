#include "sim/report/record/program_log.h"

#include "sim/base/escape.h"
#include "sim/external/conversation.h"
#include "sim/run/run.h"

namespace ballast {

void ProgramLog::hear(const external::Exchange& exchange) {
  constexpr std::size_t max_bytes = std::size_t{1} << 20;
  const std::string node = to_text(exchange.node);
  std::string& text = exchanges_.emplace_back();
  const auto add = [&](const char* mark, std::string_view line) {
    text.append(node).append(mark).append(line.data(), line.size()) += '\n';
  };
  add(" > ", exchange.event);
  for (std::string_view log = exchange.log; !log.empty();) add(" ! ", external::take_line(log));
  if (!exchange.answer.empty()) add(" < ", exchange.answer);
  for (bytes_ += text.size(); bytes_ > max_bytes && exchanges_.size() > 1; ++left_out_) {
    bytes_ -= exchanges_.front().size();
    exchanges_.pop_front();
  }
}

std::string ProgramLog::text() const {
  if (exchanges_.empty()) return {};
  std::string text = "# > event, ! standard error, < answer";
  if (left_out_ > 0) text += "; the first " + with_commas(left_out_) + " events are left out";
  text += '\n';
  for (const std::string& exchange : exchanges_) text += exchange;
  return text;
}

std::string why_not_deterministic(const Scenario& scenario) {
  if (programs_digest(scenario).empty()) return {};
  for (const Violation& found : run(with_determinism_check(scenario)).violations) {
    if (found.sentence.pattern() != external::not_deterministic) continue;
    return Sentence("ballast: seed {}, {} at {}: {}\n", scenario.seed, found.node, found.at,
                    found.sentence)
        .text();
  }
  return "ballast: in one more run, two processes of the program gave the same answers. Unless a "
         "file that the program imports or starts has changed, look for " +
         std::string(external::usual_causes) + "\n";
}

}  // namespace ballast
