// Names the anomaly of a history that is not linearizable, and states it in one short sentence.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/history/model.h"
#include "sim/history/operation.h"

namespace ballast::history {

// Each of the first four is a stronger claim than those before it. The guide defines them.
enum class ObjectAnomaly : std::uint8_t {
  unnamed,
  non_monotonic_read,
  stale_read,
  lost_write,
  duplicate_execution,
  duplicate_delivery,
  aborted_read,
  garbage_read,
  two_holders,
  stale_token,
  reordered_writes,
};
constexpr auto enumerators(ObjectAnomaly) {
  return std::array<std::string_view, 11>{
      "not_linearizable",    "non_monotonic_read", "stale_read",      "lost_write",
      "duplicate_execution", "duplicate_delivery", "aborted_read",    "garbage_read",
      "two_holders",         "stale_token",        "reordered_writes"};
}
// The words with which a headline begins. name_of() gives the stable code.
constexpr std::string_view title_of(ObjectAnomaly anomaly) {
  constexpr decltype(enumerators(anomaly)) titles{
      "Not linearizable",    "Non-monotonic read",  "Stale read",      "Lost write",
      "Duplicate execution", "Duplicate delivery",  "Aborted read",    "Garbage read",
      "Two lock holders",    "Stale fencing token", "Reordered writes"};
  return titles[static_cast<std::size_t>(anomaly)];
}

// Knowledge beyond the operations. The defaults suit a file; a run also knows its servers.
class Participants {
 public:
  explicit Participants(const History& history) : history_(history) {}
  virtual ~Participants() = default;

  virtual std::string client(const RecordedOperation& op) const;
  virtual std::string value(Word word) const { return history_.values.say(word); }
  // The server that answered; empty if it is not known.
  virtual std::string server(const RecordedOperation&) const { return {}; }
  // Whether that server was down at some time between its answer and `until`.
  virtual bool crashed(const RecordedOperation&, Time /*until*/) const { return false; }
  // The arguments of the object's updates that have failed, as their clients were told.
  virtual std::vector<Word> failed(std::uint32_t /*object*/) const { return {}; }

 private:
  const History& history_;
};

struct Headline {
  ObjectAnomaly anomaly = ObjectAnomaly::unnamed;
  // "c2 read 0 from n3, 243 ms after n1 had acknowledged write 1"
  std::string text;
  OperationList operations;  // These operations prove the anomaly.
};

// `all` lists the operations of one object, and no order explains the operation `stuck` among them.
// An anomaly gets its name only if the listed operations prove it.
Headline headline_of(const History& history, Model model, const OperationList& all,
                     OperationIndex stuck, const Participants& participants);

}  // namespace ballast::history
