#include "sim/extensions/programs/servers/server_channel.h"

#include <algorithm>
#include <ranges>

#include "sim/base/escape.h"
#include "sim/base/secrets.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/consent.h"
#include "sim/extensions/programs/host/guest.h"
#include "sim/extensions/programs/host/incarnation.h"
#include "sim/extensions/programs/last_words.h"
#include "sim/extensions/programs/line.h"
#include "sim/extensions/programs/needs.h"
#include "sim/extensions/programs/servers/log_lines.h"
#include "sim/extensions/programs/servers/site.h"
#include "sim/extensions/programs/templates/command_runner.h"

namespace ballast::external {
namespace {

constexpr std::size_t longest_log_line = 2000;

std::string without_tabs(std::string line) {
  std::ranges::replace(line, '\t', ' ');
  return line;
}

std::string kept_part_of(std::string_view line) {
  return without_tabs(utf8(line.substr(0, longest_log_line)));
}

// A pattern may have been written for the server's own output, or for the log of a result.
auto search_line(const Regex& pattern, std::string_view line, std::string_view as_logged) {
  const auto found = pattern.search(as_logged);
  return found || as_logged == line ? found : pattern.search(line);
}

// Writes a field of a user event. It becomes a number only if that keeps its digits, so that the
// ids "007" and "7" remain different, and so do the versions "1.1" and "1.10".
void write_field(JsonWriter& w, std::string_view text) {
  static const Regex number(
      R"(0|-?[1-9]\d{0,17}|-?(0|[1-9]\d{0,17})\.(0+|\d*[1-9])|-?\d(\.\d+)?[eE][-+]\d{1,3})");
  static const Regex boolean("(?i)true|false");
  number.matches(text) || boolean.matches(text) ? w.raw(lower(text)) : w.value(utf8(text));
}

// Writes a term, or a field of a registered fact. Such a number may have leading zeros.
void write_group(JsonWriter& w, std::string_view text) {
  const auto number = integer_of({.kind = Value::Kind::number, .text = std::string(text)});
  if (!number) return write_field(w, text);
  w.value(*number);
}

class ServerChannel final : public Channel {
 public:
  explicit ServerChannel(const Launch& launch) : launch_(launch), spec_(server_of(launch)) {
    spec_.ready.port = spec_.awaited_port();
    for (const auto& [name, regex, at] : spec_.never_logs.members)
      forbidden_before_end_.emplace(name, Regex(formatted("(?:{}).", regex.source())));
  }

  void probe() override {
    if (const std::string why = why_host_cannot_run(); !why.empty())
      throw ProgramError{cannot_start, ": a server needs the host, which cannot run: " + why};
    require_consent(launch_);
  }

  std::string_view ask(std::string_view line) override {
    const Value event = parsed_own(line, Bodies::parsed);
    const std::string& kind = get(event, "event").text;
    answer_.clear();
    tells_of_kill_ = false;
    if (kind == "hello") return answer_ = R"({"protocol":1,"name":"server"})";
    if (kind == "crash") {
      answer_ = incarnation_->crash(disk);
      incarnation_.reset();
      return answer_;
    }
    if (kind == "boot") boot(event);
    if (kind == "stop") incarnation_->terminate();
    if (kind == "order") commands_.obey(event, *incarnation_);
    incarnation_->absorbs(event);
    JsonWriter w(answer_);
    w.begin_object();
    const std::string output = run(w);
    write_answer(w, output);
    w.end_object();
    return answer_;
  }

  void hear(const SocketInput& input) override { incarnation_->hear(input); }
  SocketOrders take_socket_orders() override {
    return incarnation_ ? incarnation_->sockets().take_orders() : SocketOrders();
  }
  std::vector<std::string> take_opened_paths() override {
    return incarnation_ ? incarnation_->take_opened_paths() : std::vector<std::string>();
  }
  std::vector<std::string> take_read_files() override {
    return incarnation_ ? incarnation_->take_read_files() : std::vector<std::string>();
  }
  std::vector<SdkMessage> take_sdk_messages() override {
    if (!incarnation_) return {};
    std::vector<SdkMessage> messages = incarnation_->take_sdk_messages();
    for (SdkMessage& each : messages) {
      const auto later = std::ranges::upper_bound(fact_line_ends_, each.output_before);
      each.facts_before = static_cast<std::size_t>(later - fact_line_ends_.begin());
    }
    return messages;
  }
  std::map<std::string, std::string> doubtful_lines() const override {
    return seen_.doubtful_lines;
  }
  bool tells_of_kill() const override { return tells_of_kill_; }
  HostedIncarnation* hosted() override { return incarnation_ ? &*incarnation_ : nullptr; }
  std::string_view log() const override { return {}; }

 private:
  void boot(const Value& event) try {
    // However the node has got its values, the start of its process asks for consent to them.
    Launch launch = launch_;
    add_placeholder_values(launch, get(event, "options"));
    incarnation_.emplace(launch, event, disk);
    seen_ = {};
    seen_.is_ready = spec_.ready.is_at_once;
    if (seen_.is_ready) incarnation_->note_ready();  // Being ready then says nothing about a gap.
    commands_ = {};
    seen_.is_restart = !disk.durable.empty();
    seen_.new_version = get(get(event, "machine"), "new_version").text;
  } catch (ProgramError& error) {
    const std::string_view package = package_of(server_name(launch_));
    if (error.lacks_executable && !package.empty())
      error.evidence = formatted("; on Debian and Ubuntu: apt install {}", package);
    throw;
  }

  void note_use(const std::string& words) { incarnation_->report().is_used[words] = true; }

  // Returns 0 for a line of the server's standard output or error.
  std::int64_t stream_of(std::size_t line_end, std::int64_t of_output = 0) const {
    const auto found = streams_of_lines_.find(line_end);
    return found == streams_of_lines_.end() ? of_output : found->second;
  }
  bool is_of_command(std::size_t line_end) const { return stream_of(line_end, -1) >= 0; }

  // Returns the output of a step without the lines of a template's commands.
  std::string servers_part_of(const std::string& output) const {
    std::string own;
    for (std::string_view rest = output; !rest.empty();) {
      const std::string_view line = take_line(rest);
      if (!is_of_command(output.size() - rest.size())) own.append(without_colours(line)) += '\n';
    }
    return own;
  }

  // All that a server has logged during its start may explain why that start has failed.
  Time start_of_last_words() const {
    return seen_.is_ready ? incarnation_->now() - longest_shutdown : Time{-1};
  }
  std::string present_last_words() const {
    return seen_.recent_output.last_words_since(start_of_last_words());
  }

  // Returns the node's output, also if it ends or the host stops it.
  std::string run(JsonWriter& w) try {
    std::string output = incarnation_->run();
    streams_of_lines_ = incarnation_->take_streams_of_lines();
    seen_.recent_output.add(incarnation_->now(), servers_part_of(output));
    return output;
  } catch (const ProgramError& error) {
    if (error.rule == not_covered || error.rule == changes_real_file) {
      seen_.has_ended = true;
      w.member(error.rule == not_covered ? "refused" : "real_change", error.detail);
      streams_of_lines_ = incarnation_->take_streams_of_lines();
      return incarnation_->take_output();
    }
    if (error.rule != program_ended) throw;
    seen_.has_ended = true;
    std::string output = incarnation_->take_output();
    streams_of_lines_ = incarnation_->take_streams_of_lines();
    seen_.recent_output.add(incarnation_->now(), servers_part_of(output));
    const std::string words = present_last_words();
    const std::string ending = error.ending + (words.empty() ? "" : ": " + words);
    static const Regex file_of_kernel(R"((^|[\s'"(])/(proc|sys)/)");
    if (incarnation_->accept_as_stop(error)) {
      w.member("stopped", true);
    } else if (const std::string excuse = incarnation_->excuse("it ended" + ending, words);
               !excuse.empty()) {
      w.member("refused", excuse);
    } else if (file_of_kernel.search(words)) {
      w.member("refused",
               ": a node has only a part of /proc and /sys, and it ended with: " + words);
    }
    if (!seen_.new_version.empty() && seen_.new_version != join_version && !seen_.is_ready &&
        !incarnation_->is_stopping()) {
      incarnation_->report().warnings.insert(
          Note("version_ended_at_start", formatted("versions.{} ended before it was ready; its "
                                                   "command or configuration may be wrong, because "
                                                   "only the first version gets a trial start",
                                                   visible(seen_.new_version))));
    }
    w.member("ended", ending);
    if (error.exit_status == 0) w.member("succeeded", true);
    if (error.has_segfaulted()) w.member("segfault", true);
    if (is_exit_code_of_signal(error.exit_status)) w.member("signal", true);
    tells_of_kill_ = error.may_be_killed() && !incarnation_->is_stopping();
    w.member("last_words", words.empty() ? error.quote : words);
    if (has_distinct_last_words(seen_.recent_output.output_since(start_of_last_words())))
      w.member("distinct_words", true);
    return output;
  }

  void write_answer(JsonWriter& w, std::string_view output) {
    std::string log;
    JsonWriter lines(log);
    lines.begin_array();
    if (const std::string& version = seen_.new_version;
        !version.empty() && !std::exchange(seen_.has_named_version, true)) {
      note_use(unstarted(version));
      lines.begin_array()
          .value(version == join_version ? "Ballast starts the command join"
                                         : "Ballast starts the version " + visible(version))
          .value(true)
          .end_array();
    }
    for (const std::string& sentence : incarnation_->take_damage())
      lines.begin_array().value(sentence).value(true).end_array();
    w.key("effects").begin_array();
    fact_line_ends_.clear();
    commands_.begin_step(*incarnation_);
    const std::string whole_log = incarnation_->take_log().append(output);
    for (std::string_view rest = whole_log; !rest.empty();) {
      std::string line = without_colours(utf8(take_line(rest)));
      const std::size_t line_end = output.size() - std::min(rest.size(), output.size());
      if (line.ends_with('\r')) line.pop_back();
      // A server may die between two writes of a secret.
      if (rest.empty() && !whole_log.ends_with('\n')) line = piece_without_secrets(line);
      if (!line.empty()) write_line(line, line_end, lines, w);
    }
    read_unfinished_lines(lines);
    lines.end_array();
    incarnation_->write_effects(w);
    for (const std::string& file : incarnation_->take_opened_files()) note_use(unopened(file));
    watch_port();
    watch_readiness();
    const std::vector<CommandEnd> ends = commands_.take_ends();
    tells_of_kill_ |= std::ranges::any_of(ends, &CommandEnd::tells_of_kill);
    incarnation_->write_members(w.end_array().key("log").raw(log));
    if (!ends.empty()) write_json(w.key("command_ends"), ends);
    if (!reached_goals_.empty()) write_json(w.key("goals"), std::exchange(reached_goals_, {}));
    if (!voters_.empty()) write_json(w.key("voters"), std::exchange(voters_, {}));
    if (!forbidden_.empty()) {
      w.key("forbidden").begin_object();
      for (const auto& [name, line] : std::exchange(forbidden_, {})) w.member(name, line);
      w.end_object();
    }
    w.key("state").begin_object();
    if (!seen_.is_ready) w.member("starting", true);
    if (!seen_.role.empty()) w.member("role", seen_.role);
    if (!seen_.term.empty()) write_group(w.key("term"), seen_.term);
    w.end_object();
  }

  // Patterns see the whole line, and the log keeps only its start.
  void write_line(const std::string& line, std::size_t line_end, JsonWriter& log,
                  JsonWriter& effects) {
    std::string kept = kept_part_of(without_secrets(line));
    if (is_of_command(line_end)) {
      if (stream_of(line_end) == runner_stream) return commands_.read_report(line);
      kept.insert(0, commands_.read_output(stream_of(line_end), kept));
    }
    log.begin_array().value(visible(kept)).value(read_line(line, line_end, effects)).end_array();
  }

  // The rest of a line may never come. A match stands whatever follows, if it does so before a
  // letter and before a blank: a pattern can tell no more about the next character. Any other match
  // is in doubt for as long as its line has not ended.
  void read_unfinished_lines(JsonWriter& log) {
    if (spec_.never_logs.members.empty() ||
        std::ranges::equal(incarnation_->unfinished_lines(), seen_.unfinished_lines))
      return;
    seen_.unfinished_lines =
        std::ranges::to<std::vector<std::string>>(incarnation_->unfinished_lines());
    seen_.doubtful_lines.clear();
    for (const std::string& text : seen_.unfinished_lines) {
      const std::string line = without_colours(utf8(text));
      const std::string if_ended = line.substr(0, line.size() - line.ends_with('\r'));
      if (line.empty()) continue;
      for (const auto& [name, regex, at] : spec_.never_logs.members) {
        const auto matches = [&](const Regex& pattern, const std::string& whole) {
          return search_line(pattern, whole, without_tabs(whole)).has_value();
        };
        const Regex& before_end = forbidden_before_end_.at(name);
        const bool stands = matches(before_end, line + 'x') && matches(before_end, line + ' ');
        if (!stands && !matches(regex, if_ended)) continue;
        const std::string kept = kept_part_of(piece_without_secrets(line));
        if (!stands) {
          seen_.doubtful_lines[name] = excerpt(kept);
        } else if (seen_.forbidden_beginnings.insert(name).second) {
          forbidden_.try_emplace(name, excerpt(kept));
          log.begin_array().value(visible(kept)).value(true).end_array();
        }
      }
    }
  }

  void watch_readiness() {
    const ReadySpec& ready = spec_.ready;
    const bool needs_port = ready.port != 0 || (ready.log.empty() && ready.command.empty());
    seen_.is_ready |= !spec_.runs_once && (ready.log.empty() || seen_.has_ready_line) &&
                      (ready.command.empty() || commands_.has_probe_succeeded()) &&
                      (!needs_port || incarnation_->sockets().listens_on(ready.port));
    if (seen_.is_ready && !seen_.has_ended) incarnation_->note_ready();
  }

  // A script may outlive the server that it has started. A gap of the host may be why that has
  // ended.
  void watch_port() {
    if (spec_.ready.is_at_once) return;
    if (incarnation_->sockets().listens_on(spec_.ready.port)) {
      seen_.has_listened = true;
    } else if (std::exchange(seen_.has_listened, false) && !seen_.has_ended &&
               !incarnation_->is_stopping()) {
      const std::string words = present_last_words();
      const std::string excuse =
          incarnation_->excuse("it closed its port" + (words.empty() ? "" : ": " + words), words);
      if (!excuse.empty()) throw ProgramError{not_covered, excuse};
    }
  }

  // Returns whether the line lists the voters. What a restarted server logs before it is ready
  // comes from its disk, and may be out of date.
  bool read_voters(std::string_view line) {
    if (!spec_.voters || (seen_.is_restart && !seen_.is_ready)) return false;
    const auto matches = spec_.voters->log.search_all(line);
    if (matches.empty()) return false;
    note_use(unmatched("voters.log"));
    voters_.clear();
    for (const auto& groups : matches) voters_.emplace_back(groups[1]);
    return true;
  }

  // Returns whether the line is notable.
  bool read_line(std::string_view line, std::size_t line_end, JsonWriter& effects) {
    const std::string as_logged = without_tabs(std::string(line));
    const auto search = [&](const Regex& pattern) { return search_line(pattern, line, as_logged); };
    bool is_notable = search(spec_.highlight).has_value();
    if (is_notable) note_use(unmatched("highlight"));
    seen_.has_ready_line = seen_.has_ready_line || search(spec_.ready.log);
    for (std::uint32_t goal = 0; goal < spec_.coverage.members.size(); ++goal) {
      if (!search(spec_.coverage.members[goal].value)) continue;
      reached_goals_.push_back(goal);
      is_notable = true;
    }
    for (const auto& [name, regex, at] : spec_.never_logs.members) {
      if (!search(regex)) continue;
      forbidden_.try_emplace(name, excerpt(as_logged));
      is_notable = true;
    }
    is_notable |= read_voters(as_logged);
    for (const auto& [role, regex, at] : spec_.roles.members) {
      const auto groups = search(regex);
      if (!groups) continue;
      note_use(unmatched("roles." + role));
      is_notable |= std::exchange(seen_.role, role) != role;
      seen_.term = regex.named_group(*groups, "term");
    }
    for (const auto& [fact, regex, at] : spec_.facts.members) {
      const auto groups = search(regex);
      if (!groups) continue;
      note_use(unmatched("facts." + fact));
      const std::vector<std::string> fields = fields_of(regex);
      std::string event = fact;
      for (const std::string& field : fields) (event += '\n') += regex.named_group(*groups, field);
      if (!is_of_command(line_end) && seen_.events.is_copy(event, stream_of(line_end))) continue;
      // A story selects user events by their keys, and so need not quote each of their lines.
      const bool is_registered = find_fact_kind(fact, fields) != nullptr;
      is_notable |= is_registered;
      fact_line_ends_.push_back(line_end);
      effects.begin_object().member("do", "observe").member("ahead", true);
      effects.key("fact").begin_object().key(fact).begin_object();
      const bool has_secret = without_secrets(line) != line;
      for (const std::string& field : fields) {
        const std::string text(regex.named_group(*groups, field));
        (is_registered ? write_group : write_field)(
            effects.key(field), has_secret ? piece_without_secrets(text) : text);
      }
      effects.end_object().end_object().end_object();
    }
    return is_notable;
  }

  Launch launch_;
  ServerSpec spec_;
  // These are the patterns of `never_logs`, each followed by any character.
  std::map<std::string, Regex> forbidden_before_end_;
  std::optional<HostedIncarnation> incarnation_;
  // In this incarnation.
  struct {
    std::string role, term;
    std::string new_version;  // This is set if the last incarnation has run another version.
    bool has_named_version = false;
    bool is_restart = false;
    bool has_ready_line = false, is_ready = false;
    bool has_listened = false, has_ended = false;
    RecentOutput recent_output;
    CopiedEvents events;
    std::set<std::string> forbidden_beginnings;  // These are names of `never_logs`.
    std::vector<std::string> unfinished_lines;
    std::map<std::string, std::string> doubtful_lines;
  } seen_;
  std::vector<std::uint32_t> reached_goals_;  // These index ServerSpec::coverage, for one answer.
  // These are names or addresses, from the last list of an answer.
  std::vector<std::string> voters_;
  // This holds the first line of one answer that each pattern of `never_logs` has matched.
  std::map<std::string, std::string> forbidden_;
  // For each fact of the last answer, this says where its line ends in the output of that step.
  std::vector<std::size_t> fact_line_ends_;
  std::string answer_;
  bool tells_of_kill_ = false;
  CommandRunner commands_;
  std::map<std::size_t, std::int64_t> streams_of_lines_;  // See Stepper::take_streams_of_lines().
};

}  // namespace

std::unique_ptr<Channel> open_server_channel(const Launch& launch) {
  return std::make_unique<ServerChannel>(launch);
}

}  // namespace ballast::external
