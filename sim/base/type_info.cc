#include "sim/base/type_info.h"

#include <algorithm>
#include <array>
#include <limits>

#include "sim/base/text.h"

namespace ballast {
namespace {

using Kind = TypeInfo::Kind;

constexpr std::string_view no_duration = "0s";

TypeInfo duration_like(Kind kind, const Limits& limits) {
  TypeInfo info = TypeInfo::of(kind);
  const Duration least = least_duration(limits);
  info.min = to_text(least);
  if (limits.max != Limits{}.max) info.max = to_text(Duration{limits.max});
  const std::string_view what = kind == Kind::duration ? "duration" : "duration_range";
  info.definition = (least.ns < 0 ? "signed_" : "") + std::string(what);
  return info;
}

std::string decimal(WideSigned number) {
  return number < 0 ? std::to_string(static_cast<std::int64_t>(number))
                    : std::to_string(static_cast<std::uint64_t>(number));
}

}  // namespace

TypeInfo::TypeInfo() = default;
TypeInfo::TypeInfo(const TypeInfo&) = default;
TypeInfo::TypeInfo(TypeInfo&&) noexcept = default;
TypeInfo& TypeInfo::operator=(const TypeInfo& other) { return *this = TypeInfo(other); }
TypeInfo& TypeInfo::operator=(TypeInfo&&) noexcept = default;
TypeInfo::~TypeInfo() = default;

std::vector<std::string_view> TypeInfo::allowed_words() const {
  if (registered_words != nullptr) return *registered_words;
  return {words.begin(), words.end()};
}

TypeInfo TypeInfo::of(Kind kind) {
  TypeInfo info;
  info.kind = kind;
  return info;
}

TypeInfo TypeInfo::word(std::span<const std::string_view> words) {
  TypeInfo info = of(Kind::word);
  info.words.assign(words.begin(), words.end());
  return info;
}

TypeInfo TypeInfo::word(std::initializer_list<std::string_view> words) {
  return word(std::span<const std::string_view>(words.begin(), words.size()));
}

TypeInfo TypeInfo::list_of(TypeInfo element) {
  TypeInfo info = of(Kind::list);
  info.parts.push_back(std::move(element));
  return info;
}

TypeInfo TypeInfo::map_of(TypeInfo element) {
  TypeInfo info = of(Kind::map);
  info.parts.push_back(std::move(element));
  return info;
}

TypeInfo TypeInfo::object(std::string_view name, std::string_view doc,
                          std::vector<FieldInfo> fields) {
  TypeInfo info = of(Kind::object);
  info.name = name;
  info.doc = doc;
  info.fields = std::move(fields);
  return info;
}

// Flattens nested alternatives, unless they are named.
TypeInfo TypeInfo::one_of(std::vector<TypeInfo> alternatives) {
  TypeInfo info = of(Kind::one_of);
  for (TypeInfo& each : alternatives) {
    if (each.kind == Kind::one_of && each.name.empty() && each.definition.empty()) {
      for (TypeInfo& part : each.parts) info.parts.push_back(std::move(part));
    } else {
      info.parts.push_back(std::move(each));
    }
  }
  return info;
}

TypeInfo TypeInfo::named(TypeInfo body) {
  const std::string name = body.name;
  const std::string doc = body.doc;
  const auto none_required_from = [&](std::size_t first) {
    return std::none_of(body.fields.begin() + static_cast<std::ptrdiff_t>(first), body.fields.end(),
                        [](const FieldInfo& f) { return f.is_required; });
  };
  const bool bare = none_required_from(0);
  TypeInfo content = body;
  if (!body.fields.empty() && body.fields[0].type.kind != Kind::object && none_required_from(1)) {
    content = one_of({body, body.fields[0].type});
  }
  std::vector<TypeInfo> forms;
  forms.push_back(object(
      "", "", {FieldInfo::required(name, std::move(content), doc).for_example(body.example)}));
  if (bare) forms.push_back(word({name}));
  return one_of(std::move(forms));
}

FieldInfo FieldInfo::required(std::string_view name, TypeInfo type, std::string_view doc) {
  FieldInfo field = optional(name, std::move(type), doc);
  field.is_required = true;
  return field;
}

FieldInfo FieldInfo::optional(std::string_view name, TypeInfo type, std::string_view doc,
                              std::string_view default_json) {
  FieldInfo field;
  field.name = name;
  field.type = std::move(type);
  field.doc = doc;
  field.default_json = default_json;
  return field;
}

TypeInfo make_type_info(Type<bool>, const Limits&) { return TypeInfo::of(Kind::boolean); }
TypeInfo make_type_info(Type<std::string>, const Limits&) { return TypeInfo::of(Kind::text); }
TypeInfo make_type_info(Type<Duration>, const Limits& limits) {
  return duration_like(Kind::duration, limits);
}
TypeInfo make_type_info(Type<Time>, const Limits& limits) {
  return duration_like(Kind::duration, limits);
}
TypeInfo make_type_info(Type<DurationRange>, const Limits& limits) {
  return duration_like(Kind::duration_range, limits);
}
TypeInfo make_type_info(Type<Ratio>, const Limits& limits) {
  TypeInfo info = TypeInfo::of(Kind::ratio);
  const RatioBounds bounds = bounds_of_ratio(limits);
  info.min = std::to_string(bounds.min);
  info.max = std::to_string(bounds.max);
  if (bounds.min == 0 && bounds.max == 1) info.definition = "probability";
  return info;
}
TypeInfo make_type_info(Type<Rate>, const Limits&) {
  TypeInfo info = TypeInfo::of(Kind::rate);
  info.definition = "rate";
  return info;
}
TypeInfo object_info(std::string_view name, std::string_view doc,
                     std::initializer_list<FieldToDescribe> fields) {
  TypeInfo info = TypeInfo::object(name, doc, {});
  for (const FieldToDescribe& each : fields) {
    FieldInfo& f = info.fields.emplace_back();
    f.name = each.spec->name;
    f.doc = each.spec->doc;
    if (each.spec->is_group_wide) f.doc += " The same for the whole group.";
    f.is_required = each.spec->required;
    f.topic = each.spec->topic;
    f.is_capacity_limit = each.spec->is_capacity_limit;
    f.type = each.describe(each.default_value, each.spec->limits);
    if (!each.spec->example.empty()) f.type.example = each.spec->example;
    JsonWriter w(f.default_json);
    if (!f.is_required) each.write(w, each.default_value);
  }
  return info;
}

TypeInfo variant_info(std::span<const DescribeFunction> alternatives) {
  std::vector<TypeInfo> parts;
  for (const DescribeFunction describe : alternatives)
    parts.push_back(TypeInfo::named(describe({})));
  return TypeInfo::one_of(std::move(parts));
}

FieldInfo named_member(const TypeInfo& body) {
  return FieldInfo::optional(body.name, TypeInfo::one_of({body, body.fields.front().type}),
                             body.doc)
      .for_example(body.example);
}

FieldInfo FieldInfo::under(std::string_view heading) && {
  topic = heading;
  return std::move(*this);
}

FieldInfo FieldInfo::for_example(std::string_view json) && {
  type.example = json;
  return std::move(*this);
}

TypeInfo integer_info(const IntegerBounds& bounds) {
  TypeInfo info = TypeInfo::of(Kind::integer);
  info.min = decimal(bounds.min);
  info.max = decimal(bounds.max);
  return info;
}

// --- The table ---------------------------------------------------------------------------------

namespace {

// Whether a bound is merely the limit of an integer type, and not worth showing.
bool says_nothing(const std::string& bound) {
  static const std::array<std::string, 7> widest = {
      "0",
      decimal(std::numeric_limits<std::int64_t>::min()),
      decimal(std::numeric_limits<std::int64_t>::max()),
      decimal(std::numeric_limits<std::uint64_t>::max()),
      decimal(std::numeric_limits<std::uint32_t>::max()),
      std::string(no_duration),
      to_text(-Duration::max()),
  };
  return bound.empty() || std::find(widest.begin(), widest.end(), bound) != widest.end();
}

std::string with_bounds(std::string_view what, const TypeInfo& info) {
  std::string text(what);
  if (!says_nothing(info.max)) return text + " from " + info.min + " to " + info.max;
  return says_nothing(info.min) ? text : text + " of at least " + info.min;
}

std::string alternatives_text(const std::vector<std::string>& words) {
  std::string text;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (i > 0) text += i + 1 == words.size() ? " or " : ", ";
    text += words[i];
  }
  return text;
}

// Whether this is a named alternative, {"name": ...}.
bool is_named(const TypeInfo& info) {
  return info.kind == Kind::object && info.name.empty() && info.fields.size() == 1;
}

// Whether this is only the short form of another alternative, as "closed" is of {"closed": ...}.
bool only_shortens(const TypeInfo& info, const std::vector<TypeInfo>& alternatives) {
  return info.kind == Kind::word &&
         std::any_of(alternatives.begin(), alternatives.end(), [&](const TypeInfo& other) {
           return is_named(other) && info.allowed_words()[0] == other.fields[0].name;
         });
}

std::string kind_text(const TypeInfo& info) {
  switch (info.kind) {
    case Kind::any:
      return "any value";
    case Kind::boolean:
      return "true or false";
    case Kind::integer:
      return with_bounds("whole number", info);
    case Kind::text:
      return "text";
    case Kind::duration:
      return with_bounds("duration", info);
    case Kind::duration_range:
      return with_bounds("range of durations", info);
    case Kind::ratio:
      return info.definition == "probability" ? "probability"
                                              : "ratio from " + info.min + " to " + info.max;
    case Kind::rate:
      return "rate";
    case Kind::bandwidth:
      return "bandwidth such as \"1Gbit/s\" or \"400MB/s\"";
    case Kind::word:
    case Kind::one_of: {
      if (!info.name.empty()) return info.name;
      std::vector<std::string> parts;
      for (const std::string_view word : info.allowed_words()) parts.push_back(in_quotes(word));
      for (const TypeInfo& part : info.parts) {
        const std::string text = to_text(part);
        if (!only_shortens(part, info.parts) && std::ranges::count(parts, text) == 0)
          parts.push_back(text);
      }
      return alternatives_text(parts);
    }
    case Kind::list:
      return "list of: " + to_text(info.parts[0]);
    case Kind::map:
      return "object of names, each with: " + to_text(info.parts[0]);
    case Kind::object:
      return is_named(info) ? "{" + in_quotes(info.fields[0].name) + ": ...}" : "object";
  }
  return {};
}

void add_rows(std::vector<OptionRow>& rows, const std::string& path, const TypeInfo& info) {
  // A shared definition, such as a distribution, is described once and elsewhere.
  if (!info.definition.empty() && info.kind != Kind::object) return;
  switch (info.kind) {
    case Kind::any:
    case Kind::boolean:
    case Kind::integer:
    case Kind::text:
    case Kind::duration:
    case Kind::duration_range:
    case Kind::ratio:
    case Kind::rate:
    case Kind::bandwidth:
    case Kind::word:
      return;
    case Kind::list:
      add_rows(rows, path + "[]", info.parts[0]);
      return;
    case Kind::map:
      add_rows(rows, path + (path.empty() ? "NAME" : ".NAME"), info.parts[0]);
      return;
    case Kind::one_of:
      for (const TypeInfo& part : info.parts) add_rows(rows, path, part);
      return;
    case Kind::object:
      for (const FieldInfo& field : info.fields) {
        const std::string name = path.empty() ? field.name : path + "." + field.name;
        std::string usual = field.default_json;
        if (field.is_required) usual = "required";
        // A field whose type depends on another field is described elsewhere.
        if (!field.chosen_by.empty()) {
          rows.push_back({name, "object", usual, field.doc});
          continue;
        }
        // Objects and alternatives show no default; an object's members show their own.
        if (field.type.kind == Kind::object || is_named(info)) usual.clear();
        rows.push_back(
            {name, to_text(field.type), usual, field.doc.empty() ? field.type.doc : field.doc});
        add_rows(rows, name, field.type);
      }
      return;
  }
}

}  // namespace

std::string to_text(const TypeInfo& info) {
  return kind_text(info) + (info.may_be_null ? " or null" : "");
}

std::vector<OptionRow> option_rows(const TypeInfo& object) {
  std::vector<OptionRow> rows;
  add_rows(rows, "", object);
  for (OptionRow& row : rows) {
    const std::string outermost = row.path.substr(0, row.path.find_first_of(".["));
    const auto field = std::ranges::find(object.fields, outermost, &FieldInfo::name);
    if (field != object.fields.end()) row.topic = field->topic;
  }
  return rows;
}

}  // namespace ballast
