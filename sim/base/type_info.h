// Describes an input format as a tree, derived from a C++ type or composed by hand. `ballast
// describe` and the JSON Schema are both generated from it, so they always match read().
//
//   TypeInfo info = type_info<raft::Config>();           // from describe.h
//   TypeInfo group = TypeInfo::object("group", "", {     // by hand
//       FieldInfo::required("algorithm", TypeInfo::word({"raft", "paxos"}), "The algorithm."),
//       FieldInfo::optional("config", info, "Its options."),
//   });
//   TypeInfo nodes = TypeInfo::map_of(group);
//
// A described struct may have a help text: `static constexpr std::string_view doc = "...";`.
#pragma once

#include <any>
#include <concepts>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/read.h"

namespace ballast {

struct FieldInfo;

struct TypeInfo {
  enum class Kind {
    any,             // validated elsewhere
    boolean,         //
    integer,         // from min to max
    text,            //
    duration,        // from min to max
    duration_range,  // from min to max
    ratio,           // from min to max
    rate,            //
    bandwidth,       //
    word,            // one of words
    list,            // of parts[0]
    map,             // name -> parts[0]
    object,          // fields; with a part, also other keys
    one_of,          // parts
  };
  Kind kind = Kind::any;
  std::string name = {};        // of an object or a one_of, such as "poisson"
  std::string doc = {};         // the help text
  std::string definition = {};  // if set, the name of a shared definition in the schema
  std::string min = {};         // bounds as they are written in JSON ("1ms", "5"); empty for none
  std::string max = {};
  bool may_be_null = false;
  std::string_view example = {};  // see Field::for_example()
  std::vector<std::string> words = {};
  // Replaces `words` if they come from a registry, which may still grow before main() runs.
  const std::vector<std::string_view>* registered_words = nullptr;
  std::vector<TypeInfo> parts = {};
  std::vector<FieldInfo> fields;

  // Defined out of line, so that they are compiled once.
  TypeInfo();
  TypeInfo(const TypeInfo&);
  TypeInfo(TypeInfo&&) noexcept;
  TypeInfo& operator=(const TypeInfo&);
  TypeInfo& operator=(TypeInfo&&) noexcept;
  ~TypeInfo();

  std::vector<std::string_view> allowed_words() const;

  static TypeInfo of(Kind kind);
  static TypeInfo word(std::span<const std::string_view> words);
  static TypeInfo word(std::initializer_list<std::string_view> words);
  static TypeInfo list_of(TypeInfo element);
  static TypeInfo map_of(TypeInfo element);
  static TypeInfo object(std::string_view name, std::string_view doc,
                         std::vector<FieldInfo> fields);
  static TypeInfo one_of(std::vector<TypeInfo> alternatives);
  // The forms that read_named() and the alternatives of a variant accept: {"name": body}, {"name":
  // first member of body}, and "name" alone if the body has no required member.
  static TypeInfo named(TypeInfo body);
};

struct FieldInfo {
  std::string name = {};
  TypeInfo type = {};
  std::string doc = {};
  std::string default_json = {};  // empty for none
  bool is_required = false;
  // The sibling field whose value selects the part of a one_of by name, if any: {"algorithm":
  // "raft", "config": {...}}.
  std::string chosen_by = {};
  bool is_capacity_limit = false;  // see Field::limits_capacity()
  std::string_view topic = {};     // see Field::under()

  FieldInfo under(std::string_view heading) &&;
  FieldInfo for_example(std::string_view json) &&;

  static FieldInfo required(std::string_view name, TypeInfo type, std::string_view doc);
  static FieldInfo optional(std::string_view name, TypeInfo type, std::string_view doc,
                            std::string_view default_json = {});
};

// --- From types --------------------------------------------------------------------------------
// Support another type by overloading `TypeInfo make_type_info(Type<T>, const Limits&)`.

template <class T>
struct Type {};

template <class T>
TypeInfo type_info(const Limits& limits = {}) {
  return make_type_info(Type<T>{}, limits);
}

TypeInfo make_type_info(Type<bool>, const Limits&);
TypeInfo make_type_info(Type<std::string>, const Limits&);
TypeInfo make_type_info(Type<Duration>, const Limits& limits);
TypeInfo make_type_info(Type<Time>, const Limits& limits);
TypeInfo make_type_info(Type<DurationRange>, const Limits& limits);
TypeInfo make_type_info(Type<Ratio>, const Limits& limits);
TypeInfo make_type_info(Type<Rate>, const Limits&);
// This overload is never defined; describe.h says why it exists.
template <std::floating_point T>
TypeInfo make_type_info(Type<T>, const Limits&);
TypeInfo integer_info(const IntegerBounds& bounds);

template <std::integral T>
TypeInfo make_type_info(Type<T>, const Limits& limits) {
  return integer_info(bounds_of<T>(limits));
}
template <class Tag, class Rep>
TypeInfo make_type_info(Type<Id<Tag, Rep>>, const Limits& limits) {
  return type_info<Rep>(limits);
}
template <NamedEnum E>
TypeInfo make_type_info(Type<E>, const Limits&) {
  static constexpr auto words = enumerators(E{});
  return TypeInfo::word(words);
}
template <class T>
TypeInfo make_type_info(Type<std::optional<T>>, const Limits& limits) {
  TypeInfo info = type_info<T>(limits);
  info.may_be_null = true;
  return info;
}
template <class T>
TypeInfo make_type_info(Type<std::vector<T>>, const Limits& limits) {
  return TypeInfo::list_of(type_info<T>(limits));
}

// A struct is described from a table of its fields, so that little code is compiled for each
// struct.
struct FieldToDescribe {
  const FieldSpec* spec;
  const void* default_value;
  WriteFunction write;
  TypeInfo (*describe)(const void* default_value, const Limits& limits);
};
TypeInfo object_info(std::string_view name, std::string_view doc,
                     std::initializer_list<FieldToDescribe> fields);

// A nested struct has the defaults that the outer struct gives it.
template <class T>
TypeInfo describe_erased([[maybe_unused]] const void* default_value,
                         [[maybe_unused]] const Limits& limits) {
  if constexpr (Described<T>) {
    return object_info(*static_cast<const T*>(default_value), T::fields);
  } else {
    return make_type_info(Type<T>{}, limits);
  }
}
template <class T, class... At>
TypeInfo object_info([[maybe_unused]] const T& defaults,
                     [[maybe_unused]] const FieldList<At...>& list) {
  std::string_view name;
  std::string_view doc;
  if constexpr (requires { T::name; }) name = T::name;
  if constexpr (requires { T::doc; }) doc = T::doc;
  TypeInfo info = object_info(
      name, doc,
      {FieldToDescribe{&(list.At::value), &(defaults.*member_at<T, At>),
                       &write_erased<typename At::Type>, &describe_erased<typename At::Type>}...});
  if constexpr (requires {
                  { T::example } -> std::same_as<const std::string_view&>;
                })
    info.example = T::example;
  return info;
}
template <Described T>
TypeInfo make_type_info(Type<T>, const Limits&) {
  return object_info(T{}, T::fields);
}

using DescribeFunction = TypeInfo (*)(const Limits& limits);
// For each alternative of a variant, the function that describes it.
template <class... Ts>
std::span<const DescribeFunction> alternatives_of(Type<std::variant<Ts...>>) {
  static constexpr DescribeFunction all[] = {&type_info<Ts>...};
  return all;
}
TypeInfo variant_info(std::span<const DescribeFunction> alternatives);
// Describes a member that is named after `body` and holds it, or the value of its first field.
FieldInfo named_member(const TypeInfo& body);
template <class... Ts>
TypeInfo make_type_info(Type<std::variant<Ts...>> type, const Limits&) {
  return variant_info(alternatives_of(type));
}

// --- Help texts and JSON Schema ----------------------------------------------------------------

// A type in a few words: "duration of at least 1ms", "one of "random" or "round_robin"".
std::string to_text(const TypeInfo& info);

struct OptionRow {
  std::string path;  // "retry.attempts", "zones[].name", or "nodes.NAME.count" below a map
  std::string type;
  std::string usual;  // the default in JSON, "required", or nothing
  std::string meaning;
  std::string_view topic = {};  // that of the outermost option in the path

  std::string_view key() const { return std::string_view(path).substr(path.rfind('.') + 1); }
};

// The options of an object, each followed by the options within it.
std::vector<OptionRow> option_rows(const TypeInfo& object);

// A whole JSON Schema (draft-07) for documents of this type.
std::string json_schema(const TypeInfo& root, std::string_view title);

// --- Type-erased configurations ----------------------------------------------------------------

// How a registry reads, describes and writes the Config of an algorithm, a policy or a check:
//
//   std::any config = spec.defaults;
//   if (const Value* given = object.take("config")) spec.read(*given, config, reader);
//   ... std::any_cast<const raft::Config&>(config)
struct ConfigSpec {
  // A function, because describing all options of all algorithms would slow down every start.
  TypeInfo (*info)() = [] { return TypeInfo{}; };
  std::any defaults = {};  // a Config as default-constructed
  // The `any` arguments hold this Config. Reading leaves absent members unchanged.
  bool (*read)(const Value& v, std::any& config, Reader& r) = nullptr;
  // Like `read`, for a result of read_named(): the body of "name", {"name": {...}} or {"name":
  // value}.
  bool (*read_body)(const NamedBody& named, std::any& config, Reader& r) = nullptr;
  void (*write)(JsonWriter& w, const std::any& config) = nullptr;
  ChangedFields (*changed)(const std::any& a, const std::any& b) =
      [](const std::any&, const std::any&) { return ChangedFields{}; };
};

template <Described Config>
ConfigSpec config_spec() {
  ConfigSpec spec;
  spec.info = [] { return type_info<Config>(); };
  spec.defaults = Config{};
  spec.read = [](const Value& v, std::any& config, Reader& r) {
    return read_erased<Config>(v, std::any_cast<Config>(&config), r, {});
  };
  spec.read_body = [](const NamedBody& named, std::any& config, Reader& r) {
    return ballast::read_body(named, *std::any_cast<Config>(&config), r);
  };
  spec.write = [](JsonWriter& w, const std::any& config) {
    write_json(w, *std::any_cast<Config>(&config));
  };
  spec.changed = [](const std::any& a, const std::any& b) {
    return changed_fields(*std::any_cast<Config>(&a), *std::any_cast<Config>(&b));
  };
  return spec;
}

}  // namespace ballast
