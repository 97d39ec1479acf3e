#include "sim/protocol/any_fact.h"

#include <algorithm>
#include <stdexcept>
#include <string>

#include "sim/protocol/register_fact.h"

namespace ballast {
namespace {

std::vector<const FactKind*>& all_fact_kinds() {
  static std::vector<const FactKind*> all;
  return all;
}

}  // namespace

std::span<const FactKind* const> fact_kinds() { return all_fact_kinds(); }

void FactKind::enlist() {
  std::vector<const FactKind*>& all = all_fact_kinds();
  const auto place = std::ranges::lower_bound(all, name, {}, &FactKind::name);
  if (place != all.end() && (*place)->name == name)
    throw std::logic_error(Sentence("two facts are named \"{}\": rename one", name).text());
  for (const FactKind* other : all) {
    if (other->code == code) {
      throw std::logic_error(
          Sentence("the facts \"{}\" and \"{}\" have the same code", other->name, name).text());
    }
  }
  if (all.size() == FactSet::max_kinds) throw std::logic_error("too many kinds of facts");
  index = all.size();
  all.insert(place, this);
}

void FactKind::throw_unregistered(std::string_view fact) {
  throw std::logic_error(
      Sentence("the fact \"{}\" is not registered: add a RegisterFact for it", fact).text());
}

FactSet::FactSet(std::initializer_list<const FactKind*> kinds) {
  for (const FactKind* kind : kinds) insert(*kind);
}

FactSet FactSet::with(FactActivity activity) {
  FactSet set;
  for (const FactKind* kind : fact_kinds()) {
    if (kind->activity == activity) set.insert(*kind);
  }
  return set;
}

FactSet& FactSet::operator|=(const FactSet& other) {
  for (std::size_t i = 0; i < std::size(words_); ++i) words_[i] |= other.words_[i];
  return *this;
}

Sentence detail::default_words(const FactKind& kind,
                               std::initializer_list<SentenceArgument> values) {
  Sentence words("stated {}", kind.name);
  std::size_t i = 0;
  for (const SentenceArgument& value : values) {
    words += i == 0 ? Sentence(" ({} {}", kind.field_names()[i], value)
                    : Sentence(", {} {}", kind.field_names()[i], value);
    ++i;
  }
  if (i > 0) words += ")";
  return words;
}

std::vector<Subject> detail::default_topics(const Sentence& fields) {
  for (const Subject& subject : fields.subjects()) {
    if (!subject.is<NodeId>()) return {subject};
  }
  return fields.subjects();
}

}  // namespace ballast
