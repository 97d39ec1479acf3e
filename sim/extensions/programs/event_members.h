// Writes the members that several events of the line protocol share.
#pragma once

#include <ranges>

#include "sim/base/json_writer.h"
#include "sim/extensions/programs/item.h"
#include "sim/protocol/request.h"

namespace ballast::external {

void write_item(JsonWriter& w, const Item& item);
void write_request_id(JsonWriter& w, const RequestId& id);
void write_request(JsonWriter& w, const Request& request);
void write_reply(JsonWriter& w, const Answer& answer);

void write_records(JsonWriter& w, std::ranges::range auto&& records) {
  w.begin_array();
  for (const Item& record : records) {
    write_item(w.begin_object(), record);
    w.end_object();
  }
  w.end_array();
}

}  // namespace ballast::external
