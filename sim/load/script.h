// A scripted workload: an explicit list of client operations.
#pragma once

#include <cstdint>
#include <variant>

#include "sim/base/read.h"
#include "sim/base/type_info.h"
#include "sim/protocol/request.h"

namespace ballast {

// The operations, named as in the enumeration Operation.
namespace scripted {

struct Read {
  std::uint64_t key = 0;
  static constexpr std::string_view name = "read";
  static constexpr std::string_view doc = "Reads a register or a counter.";
  static constexpr auto fields = Fields{field("key", &Read::key, "The key to read.")};
};

struct Write {
  std::int64_t value = 0;
  std::uint64_t key = 0;
  static constexpr std::string_view name = "write";
  static constexpr std::string_view doc = "Writes a register.";
  static constexpr auto fields =
      Fields{field("value", &Write::value, "The value to write.").needed(),
             field("key", &Write::key, "The key of the register.")};
};

struct Cas {
  std::int64_t value = 0;
  std::int64_t expected = 0;
  std::uint64_t key = 0;
  static constexpr std::string_view name = "cas";
  static constexpr std::string_view doc = "Writes a register if it holds the expected value.";
  static constexpr auto fields =
      Fields{field("value", &Cas::value, "The value to write.").needed(),
             field("expected", &Cas::expected, "The expected current value.").needed(),
             field("key", &Cas::key, "The key of the register.")};
};

struct Propose {
  std::int64_t value = 0;
  static constexpr std::string_view name = "propose";
  static constexpr std::string_view doc = "Proposes a value.";
  static constexpr auto fields = Fields{field("value", &Propose::value, "The value.").needed()};
};

struct Work {
  std::uint64_t work = 0;
  std::uint64_t key = 0;
  static constexpr std::string_view name = "work";
  static constexpr std::string_view doc = "Submits a job.";
  static constexpr auto fields =
      Fields{field("work", &Work::work,
                   "The job's size, as a quantile of the server's service time, scaled to 2^64."),
             field("key", &Work::key, "The key, for policies that balance by key.")};
};

struct Delete {
  std::uint64_t key = 0;
  static constexpr std::string_view name = "delete";
  static constexpr std::string_view doc = "Deletes a key.";
  static constexpr auto fields = Fields{field("key", &Delete::key, "The key to delete.")};
};

struct Add {
  std::int64_t value = 0;
  std::uint64_t key = 0;
  static constexpr std::string_view name = "add";
  static constexpr std::string_view doc = "Adds to a counter.";
  // This limit keeps the sums within the integer range of a history.
  static constexpr std::int64_t max_amount = 1'000'000'000'000;
  static constexpr auto fields = Fields{field("value", &Add::value, "The amount to add.")
                                            .at_least(-max_amount)
                                            .at_most(max_amount)
                                            .needed(),
                                        field("key", &Add::key, "The key of the counter.")};
};

struct Enqueue {
  std::int64_t value = 0;
  std::uint64_t key = 0;
  static constexpr std::string_view name = "enqueue";
  static constexpr std::string_view doc = "Puts a value into a queue.";
  static constexpr auto fields = Fields{
      field("value", &Enqueue::value, "The value; an empty queue answers 0.").at_least(1).needed(),
      field("key", &Enqueue::key, "The key of the queue.")};
};

struct Dequeue {
  std::uint64_t key = 0;
  static constexpr std::string_view name = "dequeue";
  static constexpr std::string_view doc = "Takes the oldest value out of a queue.";
  static constexpr auto fields = Fields{field("key", &Dequeue::key, "The key of the queue.")};
};

struct Acquire {
  std::uint64_t key = 0;
  static constexpr std::string_view name = "acquire";
  static constexpr std::string_view doc = "Takes a lock, if it is free.";
  static constexpr auto fields = Fields{field("key", &Acquire::key, "The key of the lock.")};
};

struct Release {
  std::uint64_t key = 0;
  static constexpr std::string_view name = "release";
  static constexpr std::string_view doc = "Releases a lock, if this session holds it.";
  static constexpr auto fields = Fields{field("key", &Release::key, "The key of the lock.")};
};

struct Administer {
  Administration command = Administration::transfer_leadership;
  std::int64_t value = 0;
  static constexpr std::string_view name = "administer";
  static constexpr std::string_view doc = "Sends an administrative command to the group.";
  static constexpr auto fields =
      Fields{field("command", &Administer::command, "The command."),
             field("value", &Administer::value,
                   "The number of the node that the command refers to; for set_voters, the sum of "
                   "2^(n-1) over all new voters n.")};
};

struct Append {
  std::int64_t value = 1;
  std::uint64_t key = 0;
  static constexpr std::string_view name = "append";
  static constexpr std::string_view doc = "Appends an element to a list.";
  static constexpr auto fields = Fields{
      field("value", &Append::value, "The element.").at_least(1).at_most(greatest_element).needed(),
      field("key", &Append::key, "The key of the list.")};
};

struct Custom {
  std::string operation;
  std::uint64_t key = 0;
  std::int64_t expected = 0;
  std::int64_t value = 0;
  static constexpr std::string_view name = "custom";
  static constexpr std::string_view doc = "Sends an operation that the target itself has named.";
  static constexpr auto fields =
      Fields{field("operation", &Custom::operation, "Its name, such as \"transfer\".").needed(),
             field("key", &Custom::key, "The key."),
             field("other_key", &Custom::expected, "The second key.").at_least(0),
             field("value", &Custom::value, "The value.")};
  std::string problem() const;
};

// The order must be that of Operation, because command() converts the index into an Operation.
using Action = std::variant<Read, Write, Cas, Propose, Work, Delete, Add, Enqueue, Dequeue, Acquire,
                            Release, Administer, Append, Custom>;
static_assert(std::variant_size_v<Action> == enumerators(Operation{}).size() + 1);

}  // namespace scripted

struct ScriptedOperation {
  Time at;                   // The client's own clock decides when this time has come.
  std::uint32_t client = 1;  // A script numbers the clients from 1.
  scripted::Action action;
  NodeId server = {};  // This server gets the first attempt. By default the client chooses.

  static ScriptedOperation of(Time at, std::uint32_t client, const Command& command);
  Command command() const;
};

// Reads {"at": "1.2s", "client": 2, "write": {"key": 3, "value": 7}}. A body may be shortened to
// its first member: {"at": "2s", "read": 3}.
bool read(const Value& v, ScriptedOperation& out, Reader& r, const Limits& limits = {});
void write_json(JsonWriter& w, const ScriptedOperation& operation);
TypeInfo make_type_info(Type<ScriptedOperation>, const Limits&);

}  // namespace ballast
