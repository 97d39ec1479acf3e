#include "sim/protocol/mutant.h"

#include <algorithm>
#include <stdexcept>

namespace ballast {

MutantList::MutantList() : names_{"none"}, factories_{nullptr} {}
MutantList::~MutantList() = default;

// Sorted on insertion, so that nothing depends on the order in which files are linked.
void MutantList::add(std::string_view name, Factory create) {
  if (std::find(names_.begin(), names_.end(), name) != names_.end()) {
    throw std::logic_error("an algorithm has two mutants named " + in_quotes(name));
  }
  const auto place = std::lower_bound(names_.begin() + 1, names_.end(), name);
  factories_.insert(factories_.begin() + (place - names_.begin()), create);
  names_.insert(place, name);
}

MutantList::Factory MutantList::factory(std::string_view name) const {
  const auto found = std::find(names_.begin(), names_.end(), name);
  if (found == names_.end()) throw std::logic_error("there is no mutant " + in_quotes(name));
  return factories_[static_cast<std::size_t>(found - names_.begin())];
}

bool MutantList::read(const Value& v, std::string_view& name, Reader& r) const {
  std::size_t index = 0;
  if (!read_word(v, index, r, names_)) return false;
  name = names_[index];
  return true;
}

TypeInfo MutantList::info() const {
  TypeInfo words = TypeInfo::of(TypeInfo::Kind::word);
  words.registered_words = &names_;
  return words;
}

}  // namespace ballast
