#include "sim/load/script.h"

#include <stdexcept>
#include <utility>

namespace ballast {

std::string scripted::Custom::problem() const try {
  if (is_custom(operation_named(operation))) return {};
  return formatted("{} is built in; write it in place of {}", in_quotes(operation),
                   in_quotes(name));
} catch (const std::invalid_argument& wanted) {
  return formatted("expected {}", wanted.what());
}

ScriptedOperation ScriptedOperation::of(Time at, std::uint32_t client, const Command& command) {
  ScriptedOperation operation{at, client, {}};
  if (is_custom(command.operation)) {
    operation.action = scripted::Custom{std::string(name_of(command.operation)), command.key,
                                        command.expected, command.value};
    return operation;
  }
  switch (command.operation) {
    case Operation::read:
      operation.action = scripted::Read{command.key};
      break;
    case Operation::write:
      operation.action = scripted::Write{command.value, command.key};
      break;
    case Operation::cas:
      operation.action = scripted::Cas{command.value, command.expected, command.key};
      break;
    case Operation::propose:
      operation.action = scripted::Propose{command.value};
      break;
    case Operation::work:
      operation.action = scripted::Work{command.work, command.key};
      break;
    case Operation::delete_:
      operation.action = scripted::Delete{command.key};
      break;
    case Operation::add:
      operation.action = scripted::Add{command.value, command.key};
      break;
    case Operation::enqueue:
      operation.action = scripted::Enqueue{command.value, command.key};
      break;
    case Operation::append:
      operation.action = scripted::Append{command.value, command.key};
      break;
    case Operation::dequeue:
      operation.action = scripted::Dequeue{command.key};
      break;
    case Operation::acquire:
      operation.action = scripted::Acquire{command.key};
      break;
    case Operation::release:
      operation.action = scripted::Release{command.key};
      break;
    case Operation::administer:
      operation.action =
          scripted::Administer{static_cast<Administration>(command.key), command.value};
      break;
  }
  return operation;
}

Command ScriptedOperation::command() const {
  Command result;
  result.operation = static_cast<Operation>(action.index());
  const auto copy_members = [&](const auto& body) {
    if constexpr (requires { body.operation; }) result.operation = operation_named(body.operation);
    if constexpr (requires { body.key; }) result.key = body.key;
    if constexpr (requires { body.command; }) result.key = static_cast<std::uint64_t>(body.command);
    if constexpr (requires { body.value; }) result.value = body.value;
    if constexpr (requires { body.expected; }) result.expected = body.expected;
    if constexpr (requires { body.work; }) result.work = body.work;
  };
  std::visit(copy_members, action);
  return result;
}

namespace {

// Stores the member that names an operation in `named`. Returns null, or the surplus member if the
// object names several operations. The last parameter only carries the types.
template <class... Actions>
const Value* take_action(ObjectReader& object, NamedBody& named, std::variant<Actions...>*) {
  const Value* surplus = nullptr;
  for (const std::string_view name : {Actions::name...}) {
    const Value* body = object.take(name);
    if (body == nullptr) continue;
    if (named.body != nullptr) surplus = body;
    named = {name, body, body->key_at};
  }
  return surplus;
}

constexpr scripted::Action* action_types = nullptr;

}  // namespace

bool read(const Value& v, ScriptedOperation& out, Reader& r, const Limits&) {
  ObjectReader object(v, r);
  object.must_have("at", out.at);
  object.may_have("client", out.client, {1, Limits{}.max});
  object.may_have("server", out.server, {1, Limits{}.max});
  NamedBody named;
  if (const Value* surplus = take_action(object, named, action_types)) {
    object.fail();
    r.error(ErrorCode::conflict, surplus->key_at, "one entry is one operation");
  }
  if (named.body == nullptr) {
    if (v.is(Value::Kind::object) && object.finish()) {
      r.error(ErrorCode::missing_key, v.at,
              std::string(r.path()) + " says when, but not what: expected " +
                  one_of(enumerators(Operation{})));
    }
    return false;
  }
  if (!read_alternative(named, out.action, r)) object.fail();
  return object.finish();
}

void write_json(JsonWriter& w, const ScriptedOperation& operation) {
  w.begin_object();
  w.key("at");
  write_json(w, operation.at);
  w.member("client", operation.client);
  if (operation.server) w.member("server", operation.server.value);
  write_alternative(w, operation.action);
  w.end_object();
}

TypeInfo make_type_info(Type<ScriptedOperation>, const Limits&) {
  std::vector<FieldInfo> fields{
      FieldInfo::required("at", type_info<Time>(), "The sending time, by the client's clock."),
      FieldInfo::optional("client", type_info<std::uint32_t>({1, Limits{}.max}),
                          "The number of the client, from 1.", "1"),
      FieldInfo::optional("server", type_info<std::uint32_t>({1, Limits{}.max}),
                          "The number of the server that gets the first attempt; by default the "
                          "client chooses.")};
  for (const DescribeFunction describe : alternatives_of(Type<scripted::Action>{})) {
    fields.push_back(named_member(describe({})));
  }
  return TypeInfo::object("operation", "One request: its time, client and operation.",
                          std::move(fields));
}

}  // namespace ballast
