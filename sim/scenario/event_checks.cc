#include "sim/scenario/event_checks.h"

namespace ballast {

bool read(const Value& v, FieldNames& out, Reader& r, const Limits&) {
  if (v.is(Value::Kind::array)) return read(v, out.names, r);
  out.names = {v.text};
  return v.is(Value::Kind::string) ||
         r.wrong(v, R"(the name of a field, such as "job", or a list of names)",
                 ExampleFrom::caller);
}

void write_json(JsonWriter& w, const FieldNames& fields) {
  if (fields.names.size() == 1) return write_json(w, fields.names.front());
  write_json(w, fields.names);
}

TypeInfo make_type_info(Type<FieldNames>, const Limits&) {
  return TypeInfo::one_of({type_info<std::string>(), type_info<std::vector<std::string>>()});
}

std::vector<std::string_view> OneHolder::events() const {
  if (until.empty()) return {from};
  return {from, until};
}

std::string OneHolder::problem() const {
  return from == until ? "from and until must name two different events" : "";
}

std::string Eventually::problem() const {
  if (any_order && key.names.empty())
    return "any_order needs a key, or the first event would count for all later ones";
  return after == event ? "after and event must name two different events" : "";
}

std::vector<std::string_view> events_of(const EventCheck& check) {
  return std::visit([](const auto& each) { return each.events(); }, check);
}

}  // namespace ballast
