// `ballast list`, `ballast describe` and `ballast schema`: the built-in reference.
#include <algorithm>
#include <filesystem>

#include "sim/base/problems.h"
#include "sim/check/checks.h"
#include "sim/cli/commands.h"
#include "sim/cli/load.h"
#include "sim/explore/invocation.h"
#include "sim/explore/random_faults.h"
#include "sim/history/history.h"
#include "sim/protocol/checking/meter.h"
#include "sim/protocol/register.h"
#include "sim/scenario/json.h"
#include "sim/scenario/programs.h"

namespace ballast {
namespace {

namespace fs = std::filesystem;

// An item that `list` and `describe` can show.
struct Entry {
  std::string name;
  std::string summary;
  std::string details;  // the options
};

struct Kind {
  std::string_view one;
  std::string_view many;
  std::vector<Entry> (*entries)();
};

std::string options(const TypeInfo& info) {
  return info.fields.empty() ? "No options.\n" : options_table(info);
}

// Lists coverage goals, one per line.
std::string goals(std::span<const GoalInfo> all) {
  std::string text;
  for (const GoalInfo& goal : all) {
    text += wrap("  " + std::string(goal.name) + ": ", goal.doc, 4);
  }
  return text.empty() ? text : "\nCoverage goals:\n" + text;
}

// Lists the figures that are measured for an algorithm, one per line.
std::string figure_list(std::string_view algorithm) {
  const Group group{.name = {}, .nodes = {}, .algorithm = algorithm};
  std::string text;
  for (const FigureInfo& figure : figures_for({&group, 1})) {
    text += wrap("  " + std::string(figure.name) + ": ", figure.summary, 4);
  }
  return text.empty() ? text : "\nMeasured figures:\n" + text;
}

std::vector<Entry> algorithm_entries() {
  std::vector<Entry> entries;
  for (const AlgorithmInfo& info : algorithms()) {
    std::string details;
    for (const Operation operation : info.operations) {
      details += (details.empty() ? "Serves: " : ", ") + std::string(name_of(operation));
    }
    details += details.empty() ? "Serves no requests.\n\n" : ".\n\n";
    entries.push_back(
        {std::string(info.name), std::string(info.summary),
         details + options(info.config.info()) + figure_list(info.name) + goals(info.goals)});
  }
  return entries;
}

std::vector<Entry> policy_entries() {
  std::vector<Entry> entries;
  for (const CatalogueEntry& each : catalogue()) {
    if (each.kind != "policy") continue;
    std::string details;
    if (!each.source.empty()) details += wrap("Source: ", each.source, 2) + "\n";
    details += each.options == nullptr ? options({}) : options(each.options().info());
    entries.push_back({std::string(each.name), std::string(each.summary), details});
  }
  return entries;
}

std::vector<Entry> typed_entries(const std::vector<TypeInfo>& types) {
  std::vector<Entry> entries;
  for (const TypeInfo& type : types) entries.push_back({type.name, type.doc, options(type)});
  return entries;
}

std::vector<Entry> fault_entries() { return typed_entries(fault_infos()); }
std::vector<Entry> trigger_entries() { return typed_entries(trigger_infos()); }

// Appends a name to a list that commas separate.
void add_listed(std::string& list, std::string_view name) {
  if (!list.empty()) list += ", ";
  list += name;
}

std::vector<Entry> fact_entries() {
  const Checks all({{"server", {NodeId{1}}}}, 1, checks());
  std::vector<Entry> entries;
  for (const FactKind* kind : fact_kinds()) {
    std::string fields;
    for (const std::string_view name : kind->field_names()) add_listed(fields, name);
    std::string listeners;
    for (const Checks::Active& check : all.active()) {
      if (check.facts.contains(*kind)) add_listed(listeners, check.info.name);
    }
    entries.push_back({std::string(kind->name), std::string(kind->summary),
                       wrap("Fields: ", fields.empty() ? "none" : fields, 2) +
                           wrap("Checks: ", listeners.empty() ? "none" : listeners, 2)});
  }
  return entries;
}

std::vector<Entry> check_entries() {
  const Checks all({{"server", {NodeId{1}}}}, 1, checks());
  std::vector<Entry> entries;
  for (const Checks::Active& check : all.active()) {
    const CheckInfo& info = check.info;
    std::string names;
    for (const FactKind* kind : fact_kinds()) {
      if (check.facts.contains(*kind)) add_listed(names, kind->name);
    }
    std::string details = info.source.empty() ? "" : wrap("Source: ", info.source, 2);
    details += wrap("Facts: ", names, 2) + "\nNo options.\n";
    entries.push_back({std::string(info.name), std::string(info.summary), details});
  }
  for (Entry& entry : typed_entries(run_check_infos())) entries.push_back(std::move(entry));
  return entries;
}

// Lists the values of `ballast check --consistency`.
std::vector<Entry> consistency_entries() {
  std::vector<Entry> entries;
  for (std::size_t i = 0; i < enumerators(history::Consistency{}).size(); ++i) {
    const auto info = history::consistency_info(static_cast<history::Consistency>(i));
    entries.push_back({std::string(info.name), std::string(info.summary),
                       wrap("", info.definition, 0) + "\n" +
                           wrap("Source: ", std::string(info.source) + ".", 2)});
  }
  return entries;
}

// Describes a value of `ballast check --model`.
Entry model_entry(const history::ModelInfo& info, const std::string& operations) {
  return {std::string(info.name), std::string(info.summary),
          "Operations, by \"f\", and their \"value\":\n" + operations +
              wrap("--initial: ", info.initial, 2) + "Example: " + std::string(info.example) +
              "\n"};
}
std::vector<Entry> model_entries() {
  std::vector<Entry> entries;
  const auto line = [](std::string_view word, std::string_view value) {
    return wrap("  " + std::string(word) + ": ", value, 4);
  };
  for (std::size_t i = 0; i < enumerators(history::Model{}).size(); ++i) {
    const auto model = static_cast<history::Model>(i);
    std::string operations;
    for (const history::Spelling& each : history::spellings(model)) {
      operations += line(each.word, each.value);
    }
    entries.push_back(model_entry(history::model_info(model), operations));
  }
  for (std::size_t i = 0; i < enumerators(history::TransactionModel{}).size(); ++i) {
    const auto model = static_cast<history::TransactionModel>(i);
    entries.push_back(
        model_entry(history::model_info(model), line("txn", history::value_of_txn(model))));
  }
  return entries;
}

std::vector<Entry> distribution_entries() { return typed_entries(distribution_infos()); }

// Each entry includes the profile's JSON, so that users can copy it.
std::vector<Entry> profile_entries() {
  std::vector<Entry> entries;
  for (const NamedProfile& each : built_in_profiles()) {
    const Profile profile = *find_profile(each.name);
    entries.push_back({std::string(each.name), profile.description,
                       std::string(each.text) + "\n" + options(type_info<Profile>())});
  }
  return entries;
}

// Lists the files in the nearest scenarios/ folder, searching upwards from the working directory.
std::vector<Entry> scenario_entries() {
  std::error_code error;
  fs::path root = "scenarios";
  for (int up = 0; up < 8 && !fs::is_directory(root, error); ++up) root = ".." / root;
  std::vector<Entry> entries;
  for (fs::recursive_directory_iterator at(root, error), end; !error && at != end;
       at.increment(error)) {
    if (at->path().extension() != ".json") continue;
    const std::string file = at->path().string();
    Problems ignored;
    const Value tree = parse_limited_json(read_file(file).text, file, ignored).value_or(Value{});
    // A listing starts no program.
    if (!names_program(tree) && !load({file, {}, std::nullopt}).scenario) continue;
    const auto text = [&](std::string_view key) {
      return tree.find(key) == nullptr ? "" : visible(tree.find(key)->text);
    };
    entries.push_back({visible(file), text("name"), text("description") + "\n"});
  }
  std::stable_sort(entries.begin(), entries.end(),
                   [](const Entry& a, const Entry& b) { return a.name < b.name; });
  return entries;
}

constexpr std::array kinds{
    Kind{"algorithm", "algorithms", algorithm_entries},
    Kind{"policy", "policies", policy_entries},
    Kind{"fault", "faults", fault_entries},
    Kind{"trigger", "triggers", trigger_entries},
    Kind{"profile", "profiles", profile_entries},
    Kind{"check", "checks", check_entries},
    Kind{"fact", "facts", fact_entries},
    Kind{"consistency", "consistencies", consistency_entries},
    Kind{"model", "models", model_entries},
    Kind{"distribution", "distributions", distribution_entries},
    Kind{"scenario", "scenarios", scenario_entries},
};

const Kind* find_kind(std::string_view word) {
  for (const Kind& kind : kinds) {
    if (word == kind.one || word == kind.many) return &kind;
  }
  return nullptr;
}

ExitCode unknown_kind(std::string_view command, std::string_view word, bool many) {
  std::vector<std::string_view> words;
  for (const Kind& kind : kinds) words.push_back(many ? kind.many : kind.one);
  complain("ballast " + std::string(command) + ": there is no category " + in_quotes(word) +
           did_you_mean(word, words) + "\nExpected " + one_of(words) + ".\n");
  return ExitCode::usage;
}

// Whether a type has members that deserve a table of their own.
bool has_members(const TypeInfo& info) {
  if (!info.definition.empty()) return false;
  if (info.kind == TypeInfo::Kind::object) return !info.fields.empty();
  return std::any_of(info.parts.begin(), info.parts.end(), has_members);
}

// Removes the members of a type but keeps the names of its alternatives: {"ring": ...}.
TypeInfo surface(TypeInfo info) {
  const bool is_alternative = info.name.empty() && info.fields.size() == 1;
  if (is_alternative) {
    info.fields[0].type = surface(std::move(info.fields[0].type));
  } else {
    info.fields.clear();
  }
  for (TypeInfo& part : info.parts) part = surface(std::move(part));
  return info;
}

// Appends a table of the type's members, then one table for each nested type.
void describe_members(const std::string& path, const TypeInfo& type, const std::string& doc,
                      std::vector<std::string>& done, std::string& text) {
  TypeInfo shown = type;
  std::vector<const FieldInfo*> deeper;
  for (std::size_t i = 0; i < type.fields.size(); ++i) {
    const FieldInfo& field = type.fields[i];
    if (!field.chosen_by.empty() || !has_members(field.type)) continue;
    shown.fields[i].type = surface(field.type);
    const bool told = std::find(done.begin(), done.end(), field.name) != done.end();
    // Each kind of fault has a page of its own: ballast describe fault NAME.
    if (!told && path != "faults") deeper.push_back(&field);
    if (path.empty()) done.push_back(field.name);
  }
  text += wrap(path.empty() ? "" : path + ": ", doc, 2) + "\n" + options_table(shown);
  for (const FieldInfo* field : deeper) {
    const bool of_parts =
        field->type.kind == TypeInfo::Kind::map || field->type.kind == TypeInfo::Kind::list;
    const TypeInfo& member = of_parts ? field->type.parts[0] : field->type;
    if (member.kind == TypeInfo::Kind::one_of && !member.name.empty()) continue;
    text += "\n";
    describe_members(path.empty() ? field->name : path + "." + field->name, member,
                     member.doc.empty() ? field->doc : member.doc, done, text);
  }
}

std::string scenario_in_words() {
  std::string text;
  std::vector<std::string> done;
  const TypeInfo info = scenario_info();
  describe_members("", info, info.doc, done, text);
  return text;
}

std::string list_of(const Kind& kind) {
  const std::vector<Entry> entries = kind.entries();
  std::size_t widest = 0;
  for (const Entry& entry : entries) widest = std::max(widest, entry.name.size());
  std::string text;
  for (const Entry& entry : entries) {
    std::string line = "  " + entry.name;
    line.resize(2 + widest + 2, ' ');
    std::size_t stop = entry.summary.find(". ");
    while (stop != std::string::npos && entry.summary.substr(0, stop).ends_with(" et al")) {
      stop = entry.summary.find(". ", stop + 1);
    }
    const std::size_t sentence = std::min(stop, entry.summary.size() - 1);
    text += wrap(line, entry.summary.substr(0, sentence + 1), line.size());
  }
  return text;
}

ExitCode execute_list(const Arguments& arguments) {
  const std::string word = arguments.text("KIND");
  std::string text;
  if (word.empty()) {
    for (const Kind& kind : kinds) text += std::string(kind.many) + "\n" + list_of(kind) + "\n";
    text.pop_back();
  } else if (const Kind* kind = find_kind(word)) {
    text = list_of(*kind);
  } else {
    return unknown_kind("list", word, true);
  }
  return print(text) ? ExitCode::held : ExitCode::io_error;
}

std::string program_in_words(const std::string& command) try {
  if (command.empty()) throw UsageError{"name the command, as in: describe program ./mynode"};
  const foreign::Hello& hello = foreign::Program::of({command}).hello();
  std::string operations;
  for (const Operation operation : hello.operations) add_listed(operations, name_of(operation));
  std::string timers;
  for (const std::string& timer : hello.timers) add_listed(timers, timer);
  std::string text =
      wrap(hello.name + ": ", hello.summary.empty() ? "A program." : hello.summary, 2) + "\n";
  text += wrap("Serves: ", operations.empty() ? "no requests" : operations, 2);
  text += wrap("Timers: ", timers.empty() ? "none" : timers, 2);
  text += "Patience: " + to_text(hello.patience) + "\n";
  if (!hello.options.children.empty()) text += "Options:\n";
  for (const Value& option : hello.options.children) {
    text += wrap("  " + visible(option.key) + ": ", visible(option.text), 4);
  }
  return text;
} catch (const foreign::ProgramError& error) {
  throw InputError{"ballast describe: " + error.text() + "\n", ExitCode::invalid_scenario};
}

// Collects the members that a path can name below a type, through lists, maps and alternatives.
void collect_members(const TypeInfo& type, std::vector<const FieldInfo*>& members) {
  for (const FieldInfo& field : type.fields) members.push_back(&field);
  for (const TypeInfo& part : type.parts) collect_members(part, members);
}

// Describes a part of the format. The path is written as for --set, but may omit the names of
// groups and the indices of lists.
std::string setting_in_words(const std::string& path) {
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
      throw UsageError{"the members of " + field->name + " depend on the " + field->chosen_by +
                       "; see " + own_command("describe") + field->chosen_by};
    }
    const std::string meant = did_you_mean(word, names);
    const bool is_typo = !meant.empty() && path.ends_with(word);
    if (found == nullptr && (in_element || !is_element || is_typo)) {
      throw UsageError{field->name + " has no member " + in_quotes(word) +
                       (meant.empty() && !names.empty() ? "; expected " + one_of(names) : meant)};
    }
    in_element = found == nullptr;
    if (found != nullptr) field = found;
  }
  const TypeInfo& type = field->type.parts.size() == 1 ? field->type.parts[0] : field->type;
  if (type.fields.empty()) return options_table(TypeInfo::object("", "", {*field}));
  std::string text;
  std::vector<std::string> done;
  describe_members(path, type, type.doc.empty() ? field->doc : type.doc, done, text);
  return text;
}

std::string entry_in_words(const Entry& entry) {
  return wrap(entry.name + ": ", entry.summary, 2) + (entry.details.empty() ? "" : "\n") +
         entry.details;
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
  for (const Kind& kind : kinds) words.emplace_back(kind.many);
  return words;
}

std::vector<std::string> describe_words(std::string_view) {
  std::vector<std::string> words = item_names("algorithm");
  for (const Kind& kind : kinds) words.emplace_back(kind.one);
  words.push_back("program");
  return words;
}

// Describes the items of one kind that have this name, or all of them if the name is empty.
std::string items_in_words(const Kind& kind, const std::string& name) {
  if (kind.one == "scenario" && !name.empty() && !name.ends_with(".json"))
    return setting_in_words(name);
  const std::vector<Entry> entries = kind.entries();
  std::string text;
  std::vector<std::string_view> names;
  for (const Entry& entry : entries) {
    names.push_back(entry.name);
    if (name.empty() || entry.name == name)
      text += (text.empty() ? "" : "\n") + entry_in_words(entry);
  }
  if (!text.empty()) return text;
  throw UsageError{"there is no " + std::string(kind.one) + " " + in_quotes(name) +
                   did_you_mean(name, names)};
}

// Describes the first item with this name, and points to its namesakes of other kinds.
std::string any_item_in_words(const std::string& name) {
  if (name.find('.') != std::string::npos) return items_in_words(*find_kind("scenario"), name);
  std::string text;
  std::vector<std::string> known = describe_words("");
  for (const Kind& kind : kinds) {
    for (const std::string& each : item_names(kind.one)) {
      known.push_back(each);
      if (each != name) continue;
      text += text.empty() ? items_in_words(kind, name)
                           : "\nSee also: " + own_command("describe") + std::string(kind.one) +
                                 " " + shell_quoted(name) + "\n";
    }
  }
  if (!text.empty()) return text;
  throw UsageError{"nothing is called " + in_quotes(name) +
                   did_you_mean(name, std::vector<std::string_view>(known.begin(), known.end()))};
}

ExitCode execute_describe(const Arguments& arguments) {
  const std::string word = arguments.text("KIND");
  const std::string name = arguments.text("NAME");
  std::string text;
  if (name.empty() && (word.empty() || word == "scenario")) {
    text = scenario_in_words();
  } else if (word == "program") {
    text = program_in_words(name);
  } else if (const Kind* kind = find_kind(word)) {
    text = items_in_words(*kind, name);
  } else if (name.empty()) {
    text = any_item_in_words(word);
  } else {
    return unknown_kind("describe", word, false);
  }
  return print(text) ? ExitCode::held : ExitCode::io_error;
}

ExitCode execute_schema(const Arguments&) {
  const std::string text = json_schema(scenario_info(), "Ballast scenario");
  return print(text) ? ExitCode::held : ExitCode::io_error;
}

}  // namespace

CommandSpec list_spec() {
  return {
      "list",
      "List algorithms, faults, profiles, checks, scenarios and more",
      "Example:\n  ballast list faults",
      {{"KIND",
        "",
        "algorithms, policies, faults, triggers, profiles, checks, facts, consistencies, models, "
        "distributions or scenarios; default all",
        Occurs::at_most_once,
        {},
        list_words}},
      execute_list};
}

CommandSpec describe_spec() {
  return {"describe",
          "Show the options of a listed item, with defaults and units",
          "Examples:\n"
          "  ballast describe raft\n"
          "  ballast describe fault partition\n"
          "  ballast describe program 'python3 mynode.py'\n"
          "  ballast describe scenario network",
          {{"KIND",
            "",
            "algorithm, policy, fault, trigger, profile, check, fact, consistency, model, "
            "distribution, program or scenario (the default); or only the name of an item",
            Occurs::at_most_once,
            {},
            describe_words},
           {"NAME",
            "",
            "The item, or the part of a scenario; default all of this kind",
            Occurs::at_most_once,
            {},
            item_names}},
          execute_describe,
          ProgramUse::typed};
}

CommandSpec schema_spec() {
  return {"schema",
          "Show the JSON Schema of scenarios, for editors",
          "Example:\n  ballast schema > scenarios/schema.json",
          {},
          execute_schema};
}

}  // namespace ballast
