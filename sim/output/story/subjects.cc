#include "sim/output/story/subjects.h"

#include <algorithm>

#include "sim/protocol/user_event.h"

namespace ballast {
namespace {

NodeId as_node(Subject subject) { return {static_cast<std::uint32_t>(subject.number())}; }

}  // namespace

void Subjects::add(Subject subject) {
  if (subject.is<NodeId>()) {
    nodes.insert(as_node(subject));
  } else if (subject.is<Slot>()) {
    entries.insert(subject.number());
  } else if (!contains(subject)) {
    others_by_number_.emplace(subject.number(), subject);
  }
}

void Subjects::add(const std::vector<Subject>& subjects) {
  for (const Subject& subject : subjects) add(subject);
}

void Subjects::add_witness(const Fact& fact) {
  // Only a check knows which fields of a user event are its key.
  if (user_event_of(fact) != nullptr) return;
  add(fact.kind().topics(fact));
  add(fact.kind().related(fact));
}

bool Subjects::contains(Subject subject) const {
  if (subject.is<NodeId>()) return nodes.contains(as_node(subject));
  if (subject.is<Slot>()) return entries.contains(subject.number());
  for (auto [at, end] = others_by_number_.equal_range(subject.number()); at != end; ++at) {
    if (at->second == subject) return true;
  }
  return false;
}

bool Subjects::is_relevant(const Fact& fact) const {
  const auto is_field = [](const auto& each) { return each.second.template is<EventField>(); };
  if (user_event_of(fact) != nullptr && std::ranges::none_of(others_by_number_, is_field))
    return true;  // Without a key, any event of the application may matter.
  const FactKind& kind = fact.kind();
  if (kind.in_stories != InStories::on_topic) return kind.in_stories == InStories::always;
  return includes_topic_of(fact);
}

bool Subjects::includes_topic_of(const Fact& fact) const {
  // A key selects its operations, but an operation as a witness does not bring in its whole key.
  const auto* invoked = fact.get_if<Invoked>();
  if (invoked != nullptr && contains(KeyId{invoked->key})) return true;
  const std::vector<Subject> topics = fact.kind().topics(fact);
  for (const Subject& topic : topics) {
    if (contains(topic)) return true;
  }
  return topics.empty();
}

}  // namespace ballast
