#include "sim/protocol/checking/sentence.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/text.h"

namespace ballast {

Subject::Subject(const Ballot& ballot) : Subject(of<Ballot>(ballot.round, ballot.proposer.value)) {}

Subject::Subject(const RequestId& request)
    : Subject(of<RequestId>(request.sequence,
                            std::uint64_t{request.client.value} << 32 | request.session)) {}

SentenceArgument::SentenceArgument(const char* text)
    : value_(text), append_([](Sentence& sentence, const void* value) {
        sentence += static_cast<const char*>(value);
      }) {}

Sentence::Sentence() = default;
Sentence::Sentence(const Sentence&) = default;
Sentence::Sentence(Sentence&&) noexcept = default;
Sentence& Sentence::operator=(const Sentence& other) { return *this = Sentence(other); }
Sentence& Sentence::operator=(Sentence&&) noexcept = default;
Sentence::~Sentence() = default;

Sentence::Sentence(const char* text) : pattern_(text) { add(pattern_); }
Sentence::Sentence(const std::string& text) { add(std::string_view(text)); }

Sentence::Sentence(Pattern pattern, std::initializer_list<SentenceArgument> arguments)
    : pattern_(pattern.text) {
  std::string_view rest = pattern.text;
  for (const SentenceArgument& argument : arguments) {
    const std::size_t gap = rest.find("{}");
    SIM_ASSERT(gap != std::string_view::npos, "a Sentence has a {} for each argument");
    add(rest.substr(0, gap));
    argument.append_(*this, argument.value_);
    rest.remove_prefix(gap + 2);
  }
  SIM_ASSERT(rest.find("{}") == std::string_view::npos, "a Sentence has an argument for each {}");
  add(rest);
}

Sentence& Sentence::operator+=(const Sentence& more) {
  if (pattern_.empty()) pattern_ = more.pattern_;
  for (std::size_t i = 0, n = more.parts_.size(); i < n; ++i) parts_.push_back(more.parts_[i]);
  for (const Subject& subject : more.subjects_) about(subject);
  return *this;
}

Sentence& Sentence::about(Subject subject) {
  if (!mentions(subject)) subjects_.push_back(subject);
  return *this;
}

bool Sentence::mentions(Subject subject) const {
  return std::find(subjects_.begin(), subjects_.end(), subject) != subjects_.end();
}

std::string Sentence::text(std::uint32_t servers) const {
  std::string out;
  for (const Part& part : parts_) {
    if (!part.text.empty()) {
      out += part.text;
    } else if (part.node.value <= servers) {
      out += to_text(part.node);
    } else {
      out += 'c';
      out += std::to_string(part.node.value - servers);
    }
  }
  return out;
}

std::string Sentence::brief(std::uint32_t servers) const {
  Sentence shortened = *this;
  for (Part& part : shortened.parts_) {
    if (part.brief.empty()) continue;
    const bool ambiguous = std::any_of(parts_.begin(), parts_.end(), [&](const Part& other) {
      return other.brief == part.brief && other.text != part.text;
    });
    if (!ambiguous) part.text = part.brief;
  }
  return shortened.text(servers);
}

void Sentence::add(std::string_view text) {
  if (!text.empty()) parts_.push_back({std::string(text), {}});
}

void Sentence::add(std::int64_t number) { add(std::to_string(number)); }
void Sentence::add(std::uint64_t number) { add(std::to_string(number)); }
void Sentence::add(Time time) { parts_.push_back({to_text(time), {}, to_brief_text(time)}); }

// A randomly drawn duration reads better in seconds: "1.32309621 s" instead of "1323096210ns".
void Sentence::add(Duration duration) {
  const bool unwieldy = duration.ns >= 1'000'000 && duration.ns % 1000 != 0;
  if (unwieldy) return add(Time{duration.ns});
  add(to_text(duration));
}

void Sentence::add(NodeId node) {
  if (node) about(node);
  parts_.push_back({{}, node});
}

// A small digest is the value itself, as in single-decree Paxos; a large one is a hash.
void Sentence::add(ValueDigest value) {
  constexpr std::int64_t largest_plain = 1'000'000'000'000;
  const auto number = static_cast<std::int64_t>(value.value);
  if (-largest_plain < number && number < largest_plain) return add(number);
  std::string hash = "#";
  hash += to_hex(value.value);
  parts_.push_back({hash, {}, hash.substr(0, 7)});
}

void Sentence::add(const Ballot& ballot) {
  about(ballot).add(ballot.round);
  if (ballot == Ballot{}) return;
  add(".");
  parts_.push_back({{}, ballot.proposer});
}

void Sentence::add(const RequestId& request) {
  about(request) += Sentence("request {} of ", request.sequence);
  if (request.session > 0) *this += Sentence("session {} of ", request.session);
  add(request.client);
}

void Sentence::add(const std::vector<NodeId>& nodes) {
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (i > 0) add(i + 1 == nodes.size() ? " and " : ", ");
    add(nodes[i]);
  }
}

}  // namespace ballast
