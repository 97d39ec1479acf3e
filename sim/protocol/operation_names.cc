// Maps the names of operations to their values and back; see request.h.
#include <algorithm>
#include <map>
#include <mutex>
#include <stdexcept>

#include "sim/base/assert.h"
#include "sim/base/escape.h"
#include "sim/base/read.h"
#include "sim/protocol/request.h"

namespace ballast {
namespace {

constexpr auto built_in_operation_names = enumerators(Operation{});

// The table only grows, and a name has the same value whatever else is in it.
struct CustomOperationNames {
  std::mutex mutex;
  std::map<Operation, std::string> by_value;
};

CustomOperationNames& custom_operation_names() {
  static CustomOperationNames names;
  return names;
}

// A command of a test template is an operation, and may have any name that a file can have.
bool is_operation_name(std::string_view name) {
  return !name.empty() && name.size() <= 255 && visible(utf8(name)) == name;
}

}  // namespace

Operation operation_named(std::string_view name) {
  const auto built_in = std::ranges::find(built_in_operation_names, name);
  if (built_in != built_in_operation_names.end())
    return static_cast<Operation>(built_in - built_in_operation_names.begin());
  if (!is_operation_name(name))
    throw std::invalid_argument("an operation's name of up to 255 bytes of printable text");
  constexpr std::uint32_t custom_bit = 1U << 31;
  const Operation operation{static_cast<std::uint32_t>(digest(name)) | custom_bit};
  CustomOperationNames& names = custom_operation_names();
  const std::lock_guard lock(names.mutex);
  const std::string& known = names.by_value.try_emplace(operation, name).first->second;
  if (known != name)
    throw std::invalid_argument("an operation's name with another hash than " + in_quotes(known));
  return operation;
}

std::string_view name_of(Operation operation) {
  if (!is_custom(operation)) return built_in_operation_names[static_cast<std::size_t>(operation)];
  CustomOperationNames& names = custom_operation_names();
  const std::lock_guard lock(names.mutex);
  const auto found = names.by_value.find(operation);
  SIM_ASSERT(found != names.by_value.end(), "a custom operation comes from operation_named()");
  return found->second;
}

bool read(const Value& v, Operation& out, Reader& r, const Limits&) try {
  out = operation_named(v.is(Value::Kind::string) ? v.text : "");
  return true;
} catch (const std::invalid_argument& expected) {
  return r.wrong(v, expected.what());
}

}  // namespace ballast
