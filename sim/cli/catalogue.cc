// `ballast list`, `ballast describe` and `ballast schema`: the built-in reference.
#include <algorithm>
#include <filesystem>

#include "sim/base/invocation.h"
#include "sim/base/json_writer.h"
#include "sim/base/problems.h"
#include "sim/base/similar_names.h"
#include "sim/cli/catalogue_entries.h"
#include "sim/cli/commands.h"
#include "sim/command/options.h"
#include "sim/scenario/json.h"
#include "sim/scenario/read_file.h"

namespace ballast {
namespace {

using reference::add_listed;
using reference::by_topic;
using reference::Entry;
using reference::Kind;
using reference::kinds;

const Kind* find_kind(std::string_view word) {
  for (const Kind& kind : kinds()) {
    if (word == kind.one || word == kind.many) return &kind;
  }
  return nullptr;
}

[[noreturn]] void reject_kind(std::string_view word, bool many) {
  std::vector<std::string_view> words;
  for (const Kind& kind : kinds()) words.push_back(many ? kind.many : kind.one);
  throw UsageError{ErrorCode::unknown_name,
                   formatted("there is no category {}{}\nExpected {}.", in_quotes(word),
                             did_you_mean(word, words), one_of(words)),
                   closest(word, words)};
}

std::string paragraph(const OptionRow& row) {
  const bool is_bare = row.usual.empty() || row.usual == "required";
  const std::string usual = is_bare ? row.usual : "default " + row.usual;
  return wrap(row.path + ": ", row.type + (usual.empty() ? "" : "; ") + usual, 8) +
         (row.meaning.empty() ? "" : wrap("    ", row.meaning, 4));
}

// Gives each option a paragraph. Unless `all` is set, a long list has only the common options,
// which have no topic and lie within no other option, and the names under each topic.
std::string options_text(const std::vector<OptionRow>& options, bool all) {
  constexpr std::size_t short_list = 20;
  all |= options.size() <= short_list;
  std::string text;
  std::string topics;
  std::size_t left_out = 0;
  for (const auto& [topic, rows] : by_topic(options)) {
    if (topic.empty() || all) text += topic.empty() ? "\n" : formatted("\n{}:\n\n", topic);
    std::string names;
    for (const OptionRow& row : rows) {
      const bool is_outer = row.path == row.key();
      if (all || (is_outer && topic.empty())) {
        text += paragraph(row);
        continue;
      }
      ++left_out;
      if (is_outer) add_listed(names, row.path);
    }
    if (!names.empty()) topics += wrap(formatted("{}: ", topic), names, 4);
  }
  if (left_out == 0) return text;
  return formatted("{}\n{}Add --all for {}, or ask for one with {}NAME.\n", text, topics,
                   counted(left_out, "more option"), own_command("describe"));
}

std::string named_line(std::string_view name, std::size_t widest, std::string_view text) {
  std::string line = "  " + std::string(name);
  line.resize(2 + widest + 2, ' ');
  return wrap(line, text, line.size());
}

// An item of the answer to `describe`.
struct Description {
  std::string_view kind;
  Entry entry;
  std::string text;
  std::vector<OptionRow> options = {};

  std::string shown(bool all) const { return text + options_text(options, all) + entry.appendix; }
};
using Descriptions = std::vector<Description>;

// Shows only those top-level keys that users write.
Description describe_scenario() {
  constexpr std::string_view keys_of_sweeps[] = {"has_random_faults", "has_fixed_keys",
                                                 "kept_disks"};
  const TypeInfo info = scenario_info();
  std::string text = info.doc + " For example:\n\n" +
                     R"(  { "nodes": { "server": { "count": 5, "algorithm": "raft" } },
    "workload": { "arrivals": { "poisson": "50/s" } },
    "faults": [ { "at": "3s", "crash": "leader", "for": "2s" } ] }

)";
  for (const auto& [topic, fields] : by_topic(info.fields)) {
    if (!topic.empty()) text += formatted("\n{}:\n", topic);
    for (const FieldInfo& field : fields) {
      if (!std::ranges::contains(keys_of_sweeps, field.name))
        text += named_line(field.name, 18, first_sentence(field.doc));
    }
  }
  text += "\n" + own_command("describe") +
          "WORD explains a key, an algorithm, a metric or a word of the output.\n" +
          own_command("list") + "shows the algorithms, faults and checks that exist.\n";
  return {"scenario", {"scenario", info.doc, "", info}, text};
}

// The entries of special areas are only counted, unless `all` is set.
std::string list_of(const Kind& kind, bool all) {
  std::vector<Entry> entries;
  std::map<std::string_view, std::uint64_t> left_out;
  for (Entry& entry : kind.entries()) {
    if (!entry.area.empty()) entry.topic = entry.area;
    if (all || entry.area.empty()) {
      entries.push_back(std::move(entry));
    } else {
      ++left_out[entry.area];
    }
  }
  std::size_t widest = 0;
  for (const Entry& entry : entries) widest = std::max(widest, entry.name.size());
  std::string text;
  for (const auto& [topic, group] : by_topic(entries)) {
    if (!topic.empty()) text += formatted("{}{}:\n", text.empty() ? "" : "\n", topic);
    for (const Entry& entry : group)
      text += named_line(entry.name, widest, first_sentence(entry.summary));
  }
  std::string areas;
  for (const auto& [area, count] : left_out) add_listed(areas, formatted("{} ({})", area, count));
  return areas.empty() ? text : text + "\n" + wrap("Add --all for these areas: ", areas + ".", 2);
}

// One line for each kind: how many there are, and the first names.
std::string overview() {
  std::string text;
  for (const Kind& kind : kinds()) {
    const std::vector<Entry> entries = kind.entries();
    std::string names;
    for (const Entry& entry : entries) {
      if (!entry.area.empty()) continue;
      const bool fits = names.size() + entry.name.size() <= 50;
      add_listed(names, fits ? entry.name : "...");
      if (!fits) break;
    }
    const std::string count = std::to_string(entries.size());
    text += "  " + std::string(kind.many) + std::string(18 - kind.many.size() - count.size(), ' ') +
            count + "  " + names + "\n";
  }
  return formatted("{}\n{}KIND lists one kind, and {}NAME explains an item.\n", text,
                   own_command("list"), own_command("describe"));
}

std::string list_as_json(std::span<const Kind> chosen) {
  std::string text;
  JsonWriter w(text, JsonWriter::Style::indented);
  w.begin_object();
  for (const Kind& kind : chosen) {
    w.key(kind.many).begin_array();
    for (const Entry& entry : kind.entries()) {
      w.begin_object().member("name", entry.name).member("summary", entry.summary);
      if (entry.has_duration) w.member("has_duration", *entry.has_duration);
      w.end_object();
    }
    w.end_array();
  }
  w.end_object();
  return text + "\n";
}

ExitCode execute_list(const Arguments& arguments) {
  const std::string word = arguments.text("KIND");
  const Kind* chosen = find_kind(word);
  if (chosen == nullptr && !word.empty()) reject_kind(word, true);
  std::string text;
  if (format_of(arguments) == Format::json) {
    text = list_as_json(chosen == nullptr ? kinds() : std::span(chosen, 1));
  } else if (chosen != nullptr) {
    text = list_of(*chosen, arguments.has("--all"));
  } else {
    text = overview();
  }
  return print_text(text);
}

Description describe_entry(std::string_view kind, const Entry& entry) {
  const std::string more =
      (entry.source.empty() ? "" : wrap("Source: ", entry.source, 2)) + entry.details;
  return {kind, entry,
          wrap(entry.name + ": ", entry.summary, 2) + (more.empty() ? "" : "\n") + more,
          option_rows(entry.options)};
}

// Collects the members that a path can name below a type, through lists, maps and alternatives.
void collect_members(const TypeInfo& type, std::vector<const FieldInfo*>& members) {
  for (const FieldInfo& field : type.fields) members.push_back(&field);
  for (const TypeInfo& part : type.parts) collect_members(part, members);
}

// Describes a part of the format. The path is written as for --set, but may omit the names of
// groups and the indices of lists.
Description describe_setting(const std::string& path) {
  const FieldInfo root = FieldInfo::required("a scenario", scenario_info(), "");
  const FieldInfo* field = &root;
  bool in_element = false;
  for (const std::string& word : parts_between('.', path)) {
    std::vector<const FieldInfo*> members;
    collect_members(field->type, members);
    std::vector<std::string_view> names;
    const FieldInfo* found = nullptr;
    for (const FieldInfo* member : members) {
      if (member->name == word && found == nullptr) found = member;
      names.push_back(member->name);
    }
    const bool is_element = field->type.kind == TypeInfo::Kind::map ||
                            (field->type.kind == TypeInfo::Kind::list && parse_seed(word));
    if (!field->chosen_by.empty()) {
      throw UsageError{ErrorCode::ambiguous,
                       formatted("the members of {} depend on the {}; see {}{}", field->name,
                                 field->chosen_by, own_command("describe"), field->chosen_by)};
    }
    // A group may have the name of a key, as in nodes.server.count.
    if (is_element && !in_element && found != nullptr &&
        found->type.kind == type_info<std::string>().kind && !path.ends_with(word))
      found = nullptr;
    const std::string meant = did_you_mean(word, names);
    const bool is_typo = !closest_spelling(word, names).empty() && path.ends_with(word);
    if (found == nullptr && (in_element || !is_element || is_typo)) {
      throw UsageError{
          ErrorCode::unknown_name,
          field->name + " has no member " + in_quotes(word) +
              (meant.empty() && !names.empty() ? "; expected " + one_of(names) : meant),
          closest(word, names)};
    }
    in_element = found == nullptr;
    if (found != nullptr) field = found;
  }
  const TypeInfo& type = field->type.parts.size() == 1 && field->type.fields.empty()
                             ? field->type.parts[0]
                             : field->type;
  const Entry entry{path, type.doc.empty() ? field->doc : type.doc, "", field->type};
  // Faults, checks and algorithms have entries of their own.
  std::vector<OptionRow> rows = option_rows(type);
  std::erase_if(rows, [&](const OptionRow& row) {
    return path == "faults" || path == "check" ? row.path != row.key()
                                               : row.path.contains("config.");
  });
  const std::string head = type.fields.empty()
                               ? paragraph(option_rows(TypeInfo::object("", "", {*field})).front())
                               : wrap(path + ": ", entry.summary, 2);
  return {"scenario", entry, head, std::move(rows)};
}

// The words that may follow `describe KIND`.
std::vector<std::string> item_names(std::string_view word) {
  std::vector<std::string> names;
  const Kind* kind = find_kind(word);
  if (kind == nullptr) return names;
  if (kind->one != "scenario") {
    for (const Entry& entry : kind->entries()) names.push_back(entry.name);
    return names;
  }
  for (const FieldInfo& field : scenario_info().fields) {
    if (!field.name.starts_with('$')) names.push_back(field.name);
  }
  return names;
}

std::vector<std::string> list_words(std::string_view) {
  std::vector<std::string> words;
  for (const Kind& kind : kinds()) words.emplace_back(kind.many);
  return words;
}

std::vector<std::string> describe_words(std::string_view) {
  std::vector<std::string> words = item_names("algorithm");
  for (const Kind& kind : kinds()) words.emplace_back(kind.one);
  for (const reference::Lookup& lookup : reference::lookups()) words.emplace_back(lookup.kind);
  return words;
}

// Describes the items of one kind that have this name, or all of them if the name is empty.
Descriptions describe_items(const Kind& kind, const std::string& name) {
  if (kind.one == "scenario" && !name.empty() && !name.ends_with(".json"))
    return {describe_setting(name)};
  const std::vector<Entry> entries = kind.entries();
  Descriptions found;
  std::vector<std::string_view> names;
  for (const Entry& entry : entries) {
    names.push_back(entry.name);
    if (name.empty() || entry.name == name) found.push_back(describe_entry(kind.one, entry));
  }
  if (!found.empty()) return found;
  throw UsageError{
      ErrorCode::unknown_name,
      formatted("there is no {} {}{}", kind.one, in_quotes(name), did_you_mean(name, names)),
      closest(name, names)};
}

// Whether the word is a name of the entry, in any case, in the singular or the plural.
bool is_called(const Entry& entry, const std::string& word) {
  const auto is = [wanted = lower(word)](const std::string& name) {
    const std::string known = lower(name);
    return known == wanted || known + "s" == wanted || known == wanted + "s";
  };
  return is(entry.name) || std::ranges::any_of(entry.aliases, is);
}

// The keys of all parts of a scenario. The path of an option begins with its owner:
// "raft.heartbeat".
std::vector<OptionRow> all_keys() {
  std::vector<OptionRow> rows = scenario_keys();
  for (const std::string_view kind :
       {"algorithm", "policy", "fault", "trigger", "check", "distribution", "profile"}) {
    for (const Entry& entry : find_kind(kind)->entries()) {
      for (OptionRow& row : option_rows(entry.options)) {
        row.path = (kind == "profile" ? "profile" : entry.name) + "." + row.path;
        rows.push_back(std::move(row));
      }
    }
  }
  return rows;
}

// Describes every key whose path ends with this name. A key of the scenario itself is shown with
// its members.
Descriptions describe_keys(const std::string& name, std::vector<OptionRow> rows) {
  const auto fields = scenario_info().fields;
  if (std::ranges::find(fields, name, &FieldInfo::name) != fields.end()) {
    return {describe_setting(name)};
  }
  std::vector<OptionRow> found;
  std::string below;  // the path of the last key with this name
  for (OptionRow& row : rows) {
    const bool is_named = row.path == name || row.path.ends_with("." + name);
    if (is_named) below = row.path;
    const bool is_member = !below.empty() && row.path.starts_with(below) &&
                           row.path.find_first_of(".[", below.size()) == below.size();
    const bool is_new = std::ranges::find(found, row.path, &OptionRow::path) == found.end();
    if ((is_named || is_member) && is_new) found.push_back(std::move(row));
  }
  if (found.empty()) return {};
  std::string text;
  for (const OptionRow& row : found) text += paragraph(row);
  return {{"key", {name, found.front().meaning, ""}, text}};
}

// Gives the glossary's definitions, and then the first item with this name in full. Namesakes
// follow if they are short, and are otherwise pointed to.
Descriptions describe_any_item(const std::string& name) {
  Descriptions found;
  std::vector<std::string> known = describe_words("");
  Descriptions terms;
  std::string see_also;
  const auto add = [&](Description each, const std::string& words) {
    if (each.kind == "term") {
      terms.push_back(std::move(each));
    } else if (found.empty() || std::ranges::count(each.shown(false), '\n') <= 24) {
      found.push_back(std::move(each));
    } else {
      see_also += formatted("See also: {}{}\n", own_command("describe"), words);
    }
  };
  const std::vector<OptionRow> keys = all_keys();
  const Descriptions of_keys = describe_keys(name, keys);
  const bool is_top_key = !of_keys.empty() && of_keys.front().kind == "scenario";
  if (is_top_key) found = of_keys;
  for (const Kind& kind : kinds()) {
    if (kind.one == "scenario" || (is_top_key && kind.one == "resource")) continue;
    for (const Entry& entry : kind.entries()) {
      known.push_back(entry.name);
      known.insert(known.end(), entry.aliases.begin(), entry.aliases.end());
      if (!is_called(entry, name)) continue;
      add(describe_entry(kind.one, entry), std::string(kind.one) + " " + shell_quoted(entry.name));
    }
  }
  for (const OptionRow& row : keys) known.insert(known.end(), {std::string(row.key()), row.path});
  if (!is_top_key && !of_keys.empty()) add(of_keys.front(), "key " + name);
  found.insert(found.begin(), terms.begin(), terms.end());
  const bool is_option = find_algorithm(name.substr(0, name.find('.'))) != nullptr;
  if (found.empty() && name.contains('.') && !is_option) {
    return describe_items(*find_kind("scenario"), name);
  }
  if (found.empty()) {
    const std::vector<std::string_view> names(known.begin(), known.end());
    throw UsageError{
        ErrorCode::unknown_name,
        formatted("nothing is called {}{}", in_quotes(name), did_you_mean(name, names)),
        closest(name, names)};
  }
  if (!see_also.empty()) found.back().entry.appendix += "\n" + see_also;
  return found;
}

Descriptions describe_key(const std::string& name) {
  Descriptions found = describe_keys(name, all_keys());
  if (found.empty())
    throw UsageError{ErrorCode::unknown_name, "no key is called " + in_quotes(name)};
  return found;
}

// Defines the word, shows the scenario's key of that name, and lists the items.
Descriptions describe_kind(const Kind& kind, const std::string& word, bool all) {
  Descriptions found;
  for (const Entry& term : find_kind("term")->entries()) {
    if (is_called(term, word)) found.push_back(describe_entry("term", term));
  }
  const auto fields = scenario_info().fields;
  if (const auto key = std::ranges::find(fields, word, &FieldInfo::name); key != fields.end()) {
    found.push_back({"key", {}, wrap(word + ": ", key->doc, 2)});
  }
  found.push_back({kind.one,
                   {},
                   formatted("{}\n{}{} NAME explains one of them.\n", list_of(kind, all),
                             own_command("describe"), kind.one)});
  return found;
}

// Describes each algorithm that a scenario uses. It only looks for their names, because whoever
// asks may still be mending the file.
Descriptions describe_algorithms_in(const std::string& file) {
  const FileText text = read_file(file);
  if (text.status != FileStatus::complete) throw text.to_error(file);
  Problems problems;
  const std::optional<Value> scenario = parse_limited_json(text.text, file, problems);
  if (!scenario) throw problems.to_error();
  const Value* nodes = scenario->find("nodes");
  Descriptions found;
  for (const Entry& entry : find_kind("algorithm")->entries()) {
    const auto runs_it = [&](const Value& group) {
      const Value* name = group.find("algorithm");
      return name != nullptr && name->text == entry.name;
    };
    if (nodes != nullptr && std::ranges::any_of(nodes->children, runs_it))
      found.push_back(describe_entry("algorithm", entry));
  }
  return found.empty() ? Descriptions{describe_setting("nodes")} : found;
}

std::string descriptions_as_json(const Descriptions& found) {
  std::string text;
  JsonWriter w(text, JsonWriter::Style::indented);
  w.begin_object().key("items").begin_array();
  for (const Description& each : found) {
    const Entry& entry = each.entry;
    w.begin_object()
        .member("kind", each.kind)
        .member("name", entry.name)
        .member("summary", entry.summary);
    w.member("text", each.shown(true))
        .key("schema")
        .raw(json_schema(entry.options, entry.name))
        .end_object();
  }
  w.end_array().end_object();
  return text + "\n";
}

ExitCode execute_describe(const Arguments& arguments) {
  const std::string word = arguments.text("KIND");
  const std::string name = arguments.text("NAME");
  if (arguments.has("--markdown")) {
    const Kind* kind = find_kind(word);
    if (kind == nullptr || !name.empty() || format_of(arguments) == Format::json) {
      throw UsageError{ErrorCode::conflict,
                       "--markdown takes a kind alone, as in: describe faults --markdown"};
    }
    return print_text(reference::markdown_page(*kind));
  }
  Descriptions found;
  if (name.empty() && (word.empty() || word == "scenario")) {
    found = {describe_scenario()};
  } else if (const reference::Lookup* lookup = reference::find_lookup(word);
             lookup && !name.empty()) {
    found = {describe_entry(lookup->kind, lookup->entry(name))};
  } else if (std::error_code ignored;
             name.empty() && word.ends_with(".json") && std::filesystem::exists(word, ignored)) {
    found = describe_algorithms_in(word);
  } else if (word == "key" && !name.empty()) {
    found = describe_key(name);
  } else if (const Kind* kind = find_kind(word)) {
    const bool lists = name.empty() && format_of(arguments) == Format::text;
    found =
        lists ? describe_kind(*kind, word, arguments.has("--all")) : describe_items(*kind, name);
  } else if (name.empty()) {
    found = describe_any_item(word);
  } else {
    reject_kind(word, false);
  }
  std::string text;
  if (format_of(arguments) == Format::json) {
    text = descriptions_as_json(found);
  } else {
    for (const Description& each : found)
      text += (text.empty() ? "" : "\n") + each.shown(arguments.has("--all"));
  }
  return print_text(text);
}

ExitCode execute_schema(const Arguments&) {
  const std::string text = json_schema(scenario_info(), "Ballast scenario");
  return print_text(text);
}

}  // namespace

CommandSpec list_spec() {
  return {"list",
          "List algorithms, faults, profiles, checks, scenarios and more",
          "Example:\n  ballast list faults",
          {{"KIND",
            "",
            "algorithms, policies, faults, checks, metrics, scenarios, ...; default an overview",
            Occurs::at_most_once,
            {},
            list_words},
           {"--all", "", "Include the services of the platform, and LLM inference"},
           json_option},
          execute_list};
}

CommandSpec describe_spec() {
  return {"describe",
          "Explain a key, an algorithm, a metric or a word of the output",
          "Examples:\n"
          "  ballast describe raft\n"
          "  ballast describe raft.max_batch\n"
          "  ballast describe zones\n"
          "  ballast describe fault partition\n"
          "  ballast describe program 'python3 mynode.py'\n"
          "  ballast describe scenario network",
          {{"KIND",
            "",
            "Any word, or a scenario file for its algorithms; or, before a NAME, its kind: "
            "algorithm, policy, fault, check, metric, key, "
            "program, scenario, ...; default an overview",
            Occurs::at_most_once,
            {},
            describe_words},
           {"NAME",
            "",
            "The item, or the part of a scenario; default a list of this kind",
            Occurs::at_most_once,
            {},
            item_names},
           {"--all", "", "Explain every option, and not only the common ones"},
           markdown_option,
           json_option},
          execute_describe,
          ProgramUse::typed};
}

CommandSpec schema_spec() {
  return {"schema",
          "Show the JSON Schema of scenarios, for editors",
          "Example:\n  ballast schema > scenarios/schema.json",
          {json_option},
          execute_schema};
}

}  // namespace ballast
