#include "sim/extensions/programs/program_log.h"

#include "sim/base/escape.h"
#include "sim/base/secrets.h"

namespace ballast::external {

void ExchangeLog::hear(const Exchange& exchange) {
  constexpr std::size_t max_bytes = std::size_t{1} << 20;
  const std::string node = to_text(exchange.node);
  std::string& text = exchanges_.emplace_back();
  const auto add = [&](const char* mark, std::string_view line) {
    text.append(node).append(mark).append(piece_without_secrets(line)) += '\n';
  };
  add(" > ", exchange.event);
  for (std::string_view log = exchange.log; !log.empty();) add(" ! ", take_line(log));
  if (!exchange.answer.empty()) add(" < ", exchange.answer);
  for (bytes_ += text.size(); bytes_ > max_bytes && exchanges_.size() > 1; ++left_out_) {
    bytes_ -= exchanges_.front().size();
    exchanges_.pop_front();
  }
}

std::string ExchangeLog::text() const {
  if (exchanges_.empty()) return {};
  std::string text = "# > event, ! standard error, < answer";
  if (left_out_ > 0) text += "; the first " + with_commas(left_out_) + " events are left out";
  text += '\n';
  for (const std::string& exchange : exchanges_) text += exchange;
  return text;
}

}  // namespace ballast::external
