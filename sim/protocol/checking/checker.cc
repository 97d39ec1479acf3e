#include "sim/protocol/checking/checker.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace ballast {
namespace {

// Both lists are sorted on insertion, so that nothing depends on the link order.
std::vector<CheckInfo>& all_checks() {
  static std::vector<CheckInfo> all;
  return all;
}
std::vector<CheckExtension>& all_check_extensions() {
  static std::vector<CheckExtension> all;
  return all;
}

}  // namespace

void Violations::raise(Violation violation) { raised_.push_back(std::move(violation)); }

void Checker::raise(const StatedFact& heard, const Sentence& sentence,
                    std::initializer_list<EventId> witnesses) const {
  raise(heard, sentence, std::vector<EventId>(witnesses));
}

void Checker::raise(const StatedFact& heard, const Sentence& sentence,
                    std::vector<EventId> witnesses) const {
  raise(heard, /*code=*/"", sentence, std::move(witnesses));
}

void Checker::raise(const StatedFact& heard, std::string_view code, const Sentence& sentence,
                    std::vector<EventId> witnesses) const {
  std::erase(witnesses, EventId{});
  witnesses.push_back(heard.event);
  violations_->raise({.property = std::string(property_),
                      .sentence = sentence,
                      .event = heard.event,
                      .at = heard.at,
                      .node = heard.node,
                      .witnesses = std::move(witnesses),
                      .code = std::string(code),
                      .step = heard.cause});
}

void Checker::undecided(NoteCode code, const Sentence& why) const {
  if (!decisions_->why_undecided) decisions_->why_undecided = Note(code, why.brief({}));
}

std::span<const CheckInfo> checks() { return all_checks(); }
std::span<const CheckExtension> check_extensions() { return all_check_extensions(); }

const CheckInfo* find_check(std::string_view name) {
  for (const CheckInfo& info : all_checks()) {
    if (info.name == name) return &info;
  }
  return nullptr;
}

void register_check(CheckInfo info, const ListenerFactory& factory) {
  if (find_check(info.name) != nullptr) {
    throw std::logic_error(Sentence("two checks are named \"{}\": rename one", info.name).text());
  }
  info.factory = &factory;
  std::vector<CheckInfo>& all = all_checks();
  const auto order = [](const CheckInfo& each) { return std::pair(each.rank, each.name); };
  all.insert(std::ranges::lower_bound(all, order(info), {}, order), info);
}

void register_check(const CheckExtension& extension) {
  std::vector<CheckExtension>& all = all_check_extensions();
  auto place = all.begin();
  for (const CheckExtension& other : all) {
    if (other.check == extension.check && other.algorithm == extension.algorithm) {
      throw std::logic_error(
          Sentence("{} extends the check \"{}\" twice", other.algorithm, other.check).text());
    }
    if (other.algorithm < extension.algorithm) ++place;
  }
  all.insert(place, extension);
}

}  // namespace ballast
