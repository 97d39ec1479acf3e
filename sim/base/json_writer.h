// Writes JSON into a growing buffer: no tree, no locale, no floating point. Traces, summaries and
// schemas all come out of here; nlohmann/json only reads.
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace ballast {

// Appends one JSON document to a string, and handles commas and optional indentation. The caller
// balances objects and arrays, and writes a key before each member. Numbers are integers; write a
// fraction as a string, or scale it.
class JsonWriter {
 public:
  // `typed` is compact, but writes a NodeId as {"$node":3}, so that a story can name the node.
  enum class Style { compact, indented, typed };
  static constexpr std::string_view node_tag = "$node";

  explicit JsonWriter(std::string& out, Style style = Style::compact) : out_(out), style_(style) {}

  // Writes compact JSON, and lists the places in `out` at which the number of a node begins.
  // append_typed() makes the typed text from both, which is cheaper than writing the value again.
  JsonWriter(std::string& out, std::vector<std::size_t>& node_places)
      : out_(out), style_(Style::compact), node_places_(&node_places) {}
  static void append_typed(std::string& out, std::string_view compact,
                           const std::vector<std::size_t>& node_places);

  JsonWriter& begin_object() { return open('{'); }
  JsonWriter& end_object() { return close('}'); }
  JsonWriter& begin_array() { return open('['); }
  JsonWriter& end_array() { return close(']'); }

  JsonWriter& key(std::string_view name);

  JsonWriter& value(std::string_view text);
  JsonWriter& value(const char* text) { return value(std::string_view(text)); }
  JsonWriter& value(bool truth) { return raw(truth ? "true" : "false"); }
  template <std::integral T>
    requires(!std::same_as<T, bool>)
  JsonWriter& value(T number) {
    return integer(std::conditional_t<std::is_signed_v<T>, std::int64_t, std::uint64_t>{number});
  }
  JsonWriter& node(std::uint32_t number);
  JsonWriter& null() { return raw("null"); }

  // Inserts text that is JSON already, such as a decimal whose digits the caller formed.
  JsonWriter& raw(std::string_view json);

  template <class T>
  JsonWriter& member(std::string_view name, const T& v) {
    key(name);
    return value(v);
  }

 private:
  JsonWriter& integer(std::int64_t number);
  JsonWriter& integer(std::uint64_t number);
  JsonWriter& open(char bracket);
  JsonWriter& close(char bracket);
  bool needs_comma();
  void separate();
  void append_string(std::string_view text, std::string_view suffix);
  void line();
  void quote(std::string_view text);
  void escape(char c);

  std::string& out_;
  Style style_;
  std::vector<std::size_t>* node_places_ = nullptr;
  int depth_ = 0;
  bool first_ = true;
  bool after_key_ = false;
};

}  // namespace ballast
