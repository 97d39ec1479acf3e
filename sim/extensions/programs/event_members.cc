#include "sim/extensions/programs/event_members.h"

#include <string>

#include "sim/extensions/programs/line.h"

namespace ballast::external {

void write_item(JsonWriter& w, const Item& item) {
  w.member("type", item.type).key("body").raw(item.body);
}

void write_request_id(JsonWriter& w, const RequestId& id) {
  w.key("request")
      .begin_array()
      .value(id.client.value)
      .value(id.session)
      .value(id.sequence)
      .end_array();
}

void write_request(JsonWriter& w, const Request& request) {
  const Command& command = request.command;
  write_request_id(w, request.id);
  w.member("operation", name_of(command.operation)).member("key", command.key);
  w.member("value", command.value).member("expected", command.expected);
  w.member("digest", std::string("#").append(to_hex(digest(request))));
  if (command.operation == Operation::work) w.member("work", command.work);
  if (command.operation == Operation::administer) {
    constexpr auto commands = enumerators(Administration{});
    // A fault may have corrupted the key, so it may lie beyond the last command.
    w.member("command", commands[command.key % commands.size()]);
  }
}

void write_reply(JsonWriter& w, const Answer& answer) {
  write_request_id(w, answer.request);
  w.member("outcome", name_of(answer.response.outcome)).member("value", answer.response.value);
  w.member("leader", answer.response.leader.value);
}

}  // namespace ballast::external
