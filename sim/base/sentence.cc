#include "sim/base/sentence.h"

#include <algorithm>

#include "sim/base/text.h"

namespace ballast {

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

Sentence::Sentence(const char* text) { add(std::string_view(text)); }
Sentence::Sentence(const std::string& text) { add(std::string_view(text)); }

Sentence::Sentence(CheckedPattern pattern, std::initializer_list<SentenceArgument> arguments) {
  std::string_view rest = pattern.text;
  for (const SentenceArgument& argument : arguments) {
    const std::size_t gap = rest.find("{}");
    add(rest.substr(0, gap));
    argument.append_(*this, argument.value_);
    rest.remove_prefix(gap + 2);
  }
  add(rest);
}

Sentence Sentence::abbreviated(std::string text, std::string brief) {
  Sentence sentence;
  sentence.parts_.push_back({std::move(text), {}, {std::move(brief)}});
  return sentence;
}

Sentence Sentence::name_only(NodeId node) {
  Sentence sentence;
  sentence.parts_.push_back({{}, node});
  return sentence;
}

Sentence& Sentence::operator+=(const Sentence& more) {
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
  for (const Part& part : parts_)
    out += part.text.empty() ? node_id_text(part.node, servers) : part.text;
  return out;
}

std::string Sentence::brief(const NodeNames& names) const {
  Sentence shortened = *this;
  for (Part& part : shortened.parts_) {
    if (part.text.empty()) part.text = names.label(part.node);
    for (const std::string& form : part.short_forms) {
      const bool is_ambiguous = std::ranges::any_of(parts_, [&](const Part& other) {
        return other.text != part.text && std::ranges::count(other.short_forms, form) > 0;
      });
      if (is_ambiguous) continue;
      part.text = form;
      break;
    }
  }
  return shortened.text();
}

void Sentence::add(std::string_view text) {
  if (!text.empty()) parts_.push_back({std::string(text), {}});
}

void Sentence::add(std::int64_t number) { add(std::to_string(number)); }
void Sentence::add(std::uint64_t number) { add(std::to_string(number)); }
void Sentence::add(Time time) {
  parts_.push_back({to_text(time), {}, {to_brief_text(time), to_microsecond_text(time)}});
}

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

void Sentence::add(const std::vector<NodeId>& nodes) {
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (i > 0) add(i + 1 == nodes.size() ? " and " : ", ");
    add(nodes[i]);
  }
}

}  // namespace ballast
