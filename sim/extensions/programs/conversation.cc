#include "sim/extensions/programs/conversation.h"

#include <algorithm>

namespace ballast::external {
namespace {

constexpr std::size_t longest_transcript = std::size_t{64} << 20;

void expect_same(std::string_view event, std::string_view first, std::string_view second) {
  if (first == second) return;
  // Long answers are quoted from shortly before the difference.
  const auto common = static_cast<std::size_t>(
      std::mismatch(first.begin(), first.end(), second.begin(), second.end()).first -
      first.begin());
  const std::size_t from = common < 200 ? 0 : common - 100;
  const std::string dots = from == 0 ? "" : "...";
  throw ProgramError{not_deterministic,
                     {},
                     ": to the event " + excerpt(event) + " one process answered " + dots +
                         excerpt(first.substr(from)) + " and another " + dots +
                         excerpt(second.substr(from)) + "; the usual causes are " +
                         std::string(usual_causes)};
}

}  // namespace

Conversation::Conversation(const Settings& settings)
    : program_(*settings.program),
      listener_(program_.server() == nullptr ? settings.listener
                                             : nullptr),  // a server has its own log
      check_determinism_(settings.check_determinism) {}

// Like an observer, the listener stays with the original.
Conversation::Conversation(const Conversation& other)
    : program_(other.program_),
      listener_(nullptr),
      check_determinism_(other.check_determinism_),
      transcript_(other.transcript_),
      too_long_(other.too_long_),
      bytes_(other.bytes_) {}

std::string_view Conversation::ask(NodeId node, std::string_view event) {
  std::string_view answer;
  try {
    answer = ask_patiently(event);
  } catch (ProgramError& error) {
    if (listener_ != nullptr) listener_->hear({node, event, {}, channel_ ? channel_->log() : ""});
    if (error.timed_out) error.evidence += "; the event was " + excerpt(event);
    throw;
  }
  if (listener_ != nullptr) listener_->hear({node, event, answer, channel_->log()});
  if (check_determinism_) {
    // A new process also reveals state that leaks from one incarnation into the next.
    if (!twin_) twin_ = caught_up(program_.start());
    expect_same(event, answer, twin_->ask(event));
  }
  bytes_ += event.size() + answer.size();
  too_long_ = too_long_ || transcript_.size() + event.size() + answer.size() > longest_transcript;
  if (!too_long_) {
    transcript_.append(event) += '\n';
    transcript_.append(answer) += '\n';
  }
  return answer;
}

// A busy machine can make a correct program miss its deadline, so a hang must happen twice.
std::string_view Conversation::ask_patiently(std::string_view event) {
  try {
    if (!channel_) channel_ = caught_up(program_.take());
    return channel_->ask(event);
  } catch (const ProgramError& error) {
    if (!error.timed_out || too_long_) throw;
  }
  channel_.reset();
  channel_ = caught_up(program_.start());
  return channel_->ask(event);
}

std::unique_ptr<Channel> Conversation::caught_up(std::unique_ptr<Channel> channel) const {
  if (too_long_)
    throw ProgramError{{"too_long_to_copy",
                        "an incarnation of over 64 MiB of events and answers cannot be copied"}};
  for (std::string_view rest = transcript_; !rest.empty();) {
    const std::string_view event = take_line(rest);
    expect_same(event, take_line(rest), channel->ask(event));
  }
  return channel;
}

// Other surplus is reported as the answer to the next event, which does not depend on timing.
void Conversation::expect_silence() const {
  std::string_view surplus = channel_->surplus();
  if (!surplus.starts_with('{')) return;
  throw ProgramError{
      {"two_answers", "the program answered one event with two lines"},
      {},
      "; all effects belong into one answer, but it went on with " + excerpt(take_line(surplus))};
}

bool Conversation::inspect(NodeId node) const {
  if (listener_ == nullptr || !channel_) return false;
  constexpr std::string_view event = R"({"event":"inspect"})";
  channel_->ask(event);
  listener_->hear({node, event, {}, channel_->log()});
  return !channel_->log().empty();
}

void Conversation::end() {
  if (channel_) program_.give_back(std::move(channel_));
  twin_.reset();
  transcript_.clear();
  too_long_ = false;
}

void Conversation::abandon() {
  channel_.reset();
  twin_.reset();
}

}  // namespace ballast::external
