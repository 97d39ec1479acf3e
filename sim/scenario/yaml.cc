#include "sim/scenario/yaml.h"

#include <utility>

#ifdef BALLAST_HAS_YAML
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/parser.h>

#include <map>
#include <sstream>

#include "sim/base/escape.h"
#else
#include "sim/scenario/json.h"
#endif

namespace ballast {

#ifdef BALLAST_HAS_YAML

namespace {

// Builds the tree from the parser's events, so that each value keeps its place.
class YamlTree final : public YAML::EventHandler {
 public:
  YamlTree(std::uint32_t source, std::size_t& bytes, YamlNulls nulls)
      : source_(source), nulls_(nulls), bytes_(bytes) {}

  Position position(const YAML::Mark& mark) const {
    return {source_, static_cast<std::uint32_t>(mark.line + 1),
            static_cast<std::uint32_t>(mark.column + 1)};
  }
  Value documents() { return std::move(open_.front().value); }

  // At a stray comma, the parser finds empty documents without end.
  void OnDocumentStart(const YAML::Mark& mark) override {
    if (std::exchange(document_start_, mark.pos) == mark.pos)
      throw YAML::ParserException(mark, "expected a value");
    anchors_.clear();
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    begin({}, mark, anchor);
    end();
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& text) override {
    begin({Value::Kind::string, tag == "?", utf8(text)}, mark, anchor);
    end();
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const auto found = anchors_.find(anchor);
    if (found == anchors_.end()) throw YAML::ParserException(mark, "an alias contains itself");
    begin(found->second, mark, YAML::NullAnchor);
    end();
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    begin({Value::Kind::array}, mark, anchor);
  }
  void OnMapStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    begin({Value::Kind::object}, mark, anchor);
  }
  void OnSequenceEnd() override { end(); }
  void OnMapEnd() override { end(); }

 private:
  static constexpr std::size_t max_depth = 100;

  // The children of an open object are its keys and values in turn.
  struct Open {
    Value value;
    YAML::Mark mark = {};
    YAML::anchor_t anchor = YAML::NullAnchor;
  };

  void count(const Value& v, std::size_t depth, const YAML::Mark& mark) {
    bytes_ += sizeof v + v.text.size() + v.key.size();
    if (bytes_ > max_yaml_bytes || depth > max_depth)
      throw Problem{ErrorCode::too_large, position(mark),
                    "with the files before it, the document is too large or too deeply nested"};
    for (const Value& child : v.children) count(child, depth + 1, mark);
  }

  void begin(Value v, const YAML::Mark& mark, YAML::anchor_t anchor) {
    count(v, open_.size(), mark);
    v.at = position(mark);
    open_.push_back({std::move(v), mark, anchor});
    is_copy_ = !open_.back().value.children.empty();
  }

  void end() {
    Open done = std::move(open_.back());
    open_.pop_back();
    if (done.value.is(Value::Kind::object) && !std::exchange(is_copy_, false))
      done.value.children = members_of(std::move(done.value.children));
    if (done.anchor != YAML::NullAnchor) {
      count(done.value, open_.size(), done.mark);
      anchors_[done.anchor] = done.value;
    }
    is_copy_ = false;
    open_.back().value.children.push_back(std::move(done.value));
  }

  // A member of the object itself wins over a merged one, and an earlier merge over a later one.
  std::vector<Value> members_of(std::vector<Value> keys_and_values) const {
    std::vector<Value> members, merged;
    std::map<std::string, bool> seen;
    for (std::size_t i = 0; i + 1 < keys_and_values.size(); i += 2) {
      const Value& key = keys_and_values[i];
      Value& value = keys_and_values[i + 1];
      if (!key.is(Value::Kind::string))
        refuse(ErrorCode::syntax, key, "expected a text as the key");
      if (std::exchange(seen[key.text], true))
        refuse(ErrorCode::duplicate, key, "the key " + in_quotes(key.text) + " is given twice");
      value.key = key.text;
      value.key_at = key.at;
      if (key.text == "<<") {
        merged = value.is(Value::Kind::array) ? value.children : std::vector{value};
      } else if (!value.is(Value::Kind::null) || nulls_ == YamlNulls::kept) {
        members.push_back(std::move(value));
      }
    }
    for (const Value& object : merged) {
      if (!object.is(Value::Kind::object))
        refuse(ErrorCode::syntax, object, "expected a mapping to merge");
      for (const Value& member : object.children) {
        if (!std::exchange(seen[member.key], true)) members.push_back(member);
      }
    }
    return members;
  }

  [[noreturn]] static void refuse(ErrorCode code, const Value& v, std::string sentence) {
    throw Problem{code, v.at, std::move(sentence)};
  }

  std::uint32_t source_;
  YamlNulls nulls_;
  std::vector<Open> open_ = {{{Value::Kind::array}}};
  std::map<YAML::anchor_t, Value> anchors_;
  int document_start_ = -1;
  std::size_t& bytes_;
  bool is_copy_ = false;  // the open value is that of an alias, so its members are complete
};

}  // namespace

std::optional<Value> parse_yaml(std::string_view text, std::string_view name, Problems& problems,
                                std::size_t& bytes, YamlNulls nulls) {
  YamlTree tree(problems.add_source(std::string(name), text), bytes, nulls);
  std::istringstream stream{std::string(text)};
  try {
    for (YAML::Parser parser(stream); parser.HandleNextDocument(tree);) {
    }
    return tree.documents();
  } catch (const YAML::Exception& error) {
    problems.add(ErrorCode::syntax, tree.position(error.mark),
                 "invalid YAML: " + visible(utf8(error.msg)));
  } catch (const Problem& problem) {
    problems.add(problem.code, problem.at, "invalid YAML: " + problem.sentence);
  }
  return std::nullopt;
}

#else

namespace {

void turn_scalars_into_strings(Value& v, YamlNulls nulls) {
  if (v.is(Value::Kind::boolean)) v.text = v.truth ? "true" : "false";
  if (v.is(Value::Kind::boolean) || v.is(Value::Kind::number)) v.kind = Value::Kind::string;
  if (v.is(Value::Kind::object) && nulls == YamlNulls::left_out)
    std::erase_if(v.children, [](const Value& each) { return each.is(Value::Kind::null); });
  for (Value& child : v.children) turn_scalars_into_strings(child, nulls);
}

}  // namespace

std::optional<Value> parse_yaml(std::string_view text, std::string_view name, Problems& problems,
                                std::size_t& /*bytes*/, YamlNulls nulls) {
  const std::size_t first = text.find_first_not_of(" \t\r\n");
  if (first == std::string_view::npos || text[first] != '{') {
    problems.add(ErrorCode::not_in_build, {problems.add_source(std::string(name)), 0, 0},
                 "this build reads no YAML; convert the file to JSON, or install yaml-cpp "
                 "(scripts/setup) and configure the build again");
    return std::nullopt;
  }
  std::optional<Value> document = parse_json(text, name, problems);
  if (!document) return std::nullopt;
  turn_scalars_into_strings(*document, nulls);
  return Value{.kind = Value::Kind::array, .children = {std::move(*document)}};
}

#endif

}  // namespace ballast
