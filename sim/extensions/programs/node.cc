#include "sim/extensions/programs/node.h"

#include <ranges>
#include <vector>

#include "sim/extensions/programs/answer.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/conversation.h"
#include "sim/extensions/programs/event_members.h"
#include "sim/extensions/programs/host/file_change.h"
#include "sim/extensions/programs/host/incarnation.h"
#include "sim/extensions/programs/host/socket_bridge.h"
#include "sim/extensions/programs/journal.h"
#include "sim/extensions/programs/line.h"
#include "sim/extensions/programs/sdk/messages.h"
#include "sim/extensions/programs/servers/membership.h"
#include "sim/extensions/programs/servers/site.h"
#include "sim/extensions/programs/servers/start_order.h"
#include "sim/extensions/programs/templates/command_runner.h"
#include "sim/protocol/host/program_report.h"

namespace ballast::external {
namespace {

class ProgramNode final : public Process, public ProgramView {
 public:
  explicit ProgramNode(const Settings& settings)
      : algorithm_(settings.program->algorithm()),
        handles_write_errors_(settings.program->hello().handles_write_errors),
        handles_connection_errors_(settings.program->hello().handles_connection_errors),
        is_hosted_(settings.program->is_hosted()),
        settings_(settings),
        conversation_(settings) {}

  std::unique_ptr<Process> clone() const override {
    return std::unique_ptr<Process>(new ProgramNode(*this));
  }
  void attach(Pools& pools) override {
    message_type_ = pools.index_of<Item>();
    if (settings_.commands) order_type_ = pools.index_of<CommandOrder>();
  }

  void begin_with(const DisksByNode& disks) { kept_disks_ = &disks; }
  LeftFiles left_files() const {
    LeftFiles left{{journal_.image(journal_size()), changes_beyond(journal_size()),
                    open_files() != nullptr ? open_files()->attributes() : attributes_},
                   {}};
    for (const FileChange& each : changes_beyond(journal_.first()))
      left.changed_paths.insert(each.path);
    return left;
  }

  bool is_idle() const { return is_idle_; }

  void start(StepContext& context) override {
    take_kept_disk(context.self);
    if (stays_idle(context)) return;
    booted_ = context.monotonic;
    if (server() != nullptr) begin_as_member_or_spare(context);
    JsonWriter w = begin_event("boot", context);
    w.member("self", context.self.value).key("members").begin_array();
    for (const NodeId member : context.members) w.value(member.value);
    w.end_array().key("groups").raw(settings_.groups);
    w.member("seed", context.choices->below(std::uint64_t{1} << 53));  // exact in JavaScript
    const auto is_for_program = [&](const Item& each) { return !is_file_change(each.type); };
    write_records(w.key("options").raw(to_json(settings_.options)).key("journal"),
                  journal_.records() | std::views::filter(is_for_program));
    if (is_hosted_) {
      conversation_.mount({journal_.fold_all(), std::exchange(cache_, {}), attributes_});
      w.key("machine").begin_object().member("uptime", booted_.ns);
      if (settings_.site) {
        write_json(w.key("setup"), settings_.site->setup_for_start(context.self, settings_,
                                                                   versions_on_disk_, version_));
      }
      write_survived_gaps(w);
      if (!pending_damage_.empty()) write_json(w.key("damage"), std::exchange(pending_damage_, {}));
      if (versions_on_disk_ != std::set{version_}) w.member("new_version", version_);
      versions_on_disk_ = {version_};
      started_versions_.insert(version_);
      w.end_object();
      running_as_ = context.self;
    }
    ask(w, context);
  }

  void deliver(NodeId from, PayloadRef payload, StepContext& context) override {
    if (is_idle_) return;
    Pools& pools = *context.pools;
    if (settings_.site && SocketBridge::takes(pools, payload)) {
      JsonWriter w = begin_event("socket", context);
      ask(w, context, sockets_.input_of(from, payload, context));
    } else if (payload.type == order_type_) {
      obey(pools.typed<CommandOrder>(order_type_)[payload.slot], context);
    } else if (server() != nullptr && (from != context.self || payload.type != message_type_)) {
      context.effects->broken_rule = {.rule = scenario_is_wrong,
                                      .detail = ": a real server takes only bytes over its sockets",
                                      .is_wrong_setting = true};
    } else if (payload.type == message_type_) {
      JsonWriter w = begin_event("message", context);
      write_item(w.member("from", from.value), pools.typed<Item>(message_type_)[payload.slot]);
      ask(w, context);
    } else if (payload.type == Pools::request_type) {
      JsonWriter w = begin_event("request", context);
      const Request& request = pools.requests()[payload.slot];
      write_request(w.member("from", from.value), request);
      // The program of a real server's client runs as a sidecar of Ballast's own client.
      if (context.main != nullptr) {
        const OperatorCommand* command = request.id.client ? nullptr : pools.command_of(request.id);
        const NodeId named =
            command != nullptr ? command->sent_to : context.main->named_server_of(request.id);
        if (named) w.member("server", named.value);
      }
      ask(w, context);
    } else if (payload.type == Pools::answer_type) {
      JsonWriter w = begin_event("reply", context);
      write_reply(w.member("from", from.value), pools.answers()[payload.slot]);
      ask(w, context);
    } else if (const ConnectionError* error = pools.connection_error(payload)) {
      JsonWriter w = begin_event("connection_error", context);
      w.member("from", error->peer.value).member("failure", name_of(error->failure));
      if (error->request.client) write_request_id(w, error->request);
      ask(w, context);
    } else if (pools[payload].message_type() != typeid(ReplyBegun)) {  // which has no event
      context.effects->broken_rule = {
          .rule = {"message_to_program",
                   "a built-in algorithm sends a program only requests and replies"}};
    }
  }

  void fire(std::uint32_t timer, StepContext& context) override {
    if (is_idle_) return start_late(context);
    ask(begin_event("timer", context).member("timer", algorithm_.timers[timer]), context);
  }

  bool stop(StepContext& context) override {
    if (!settings_.program->hello().handles_stop || is_idle_) return false;
    is_stopping_ = true;
    JsonWriter w = begin_event("stop", context);
    ask(w, context);
    return true;
  }
  void choose_version(std::string_view name) override { version_ = name; }
  bool is_ready() const override { return !get(parsed(state_), "starting").truth; }

  // A client's own program is a sidecar, and leaves the answers to the client.
  bool owns(PayloadRef payload, Pools&) const override {
    return payload.type != Pools::answer_type;
  }
  void thaw() override { is_thawing_ = settings_.site != nullptr; }

  bool handles_connection_errors() const override { return handles_connection_errors_; }
  bool handles_write_errors() const override { return handles_write_errors_; }
  void write_failed(std::uint64_t records, StepContext& context) override {
    JsonWriter w = begin_event("write_error", context);
    write_records(w.key("records"), std::span(journal_.records()).last(records));
    journal_.drop_from(journal_.size() - records);
    failed_sync_ = context.monotonic;
    ask(w, context);
  }

  std::optional<std::uint32_t> stall_thread(ThreadStall stall) override {
    if (!is_hosted_) return std::nullopt;
    stall_ = stall;
    return timer_count() - 1;  // the channel lists its own timer last
  }
  std::uint64_t bytes_exchanged() const override {
    return is_hosted_ ? conversation_.bytes() - report_bytes_ : 0;
  }
  const ProgramView* program() const override { return this; }
  void add_to(ProgramReport& report) const override {
    if (server() != nullptr) {
      for (const std::string& words : usable_settings(*server()))
        report.is_used[words] |= report_.is_used.contains(words);
    }
    report.warnings.insert(report_.warnings.begin(), report_.warnings.end());
    report.executed.insert(report_.executed.begin(), report_.executed.end());
    report.uses_udp |= report_.uses_udp;
    report.keeps_files |= report_.keeps_files;
    for (const FileDamage& damage : pending_damage_) {
      report.warnings.insert(
          Note("damage_without_start",
               formatted("bit_rot has not damaged {}, because its node did not start "
                         "again; add a crash after it",
                         damage.file == FileDamage::any_file ? "a file" : in_quotes(damage.file))));
    }
    report.survived_gaps.insert(report_.survived_gaps.begin(), report_.survived_gaps.end());
    report.tallies.add(report_.tallies);
    for (const std::string& line : {report_.unfinished_line, unfinished_line_}) {
      if (report.unfinished_line.empty()) report.unfinished_line = line;
    }
    std::ranges::move(file_losses(), std::back_inserter(report.file_losses));
    for (const auto* files : {&conversation_.read_files(), &settings_.program->files()})
      report.read_files.insert(files->begin(), files->end());
  }

  void crash(std::uint64_t durable) override {
    if (!unfinished_line_.empty()) report_.unfinished_line = unfinished_line_;
    const bool is_rollback = !running_as_ && durable < journal_size();
    if (is_rollback) versions_on_disk_ = started_versions_;
    if (is_rollback && durable == 0) attributes_ = first_attributes_;
    if (running_as_) keep_cache(durable);
    journal_.drop_from(durable);
    state_ = "{}";
    failed_ = false;
    is_thawing_ = is_stopping_ = has_ended_ = false;
    failed_sync_.reset();
    sockets_ = {};
    conversation_.end();
  }
  std::string lose_power(Time monotonic, Stream& draws) override {
    if (cache_.empty()) return {};
    const PowerLoss loss = after_power_loss(
        std::exchange(cache_, {}), server() != nullptr ? server()->file_system : FileSystem::posix,
        monotonic, draws);
    for (const FileChange& change : loss.survivors) journal_.records().push_back(change.record());
    report_.file_losses = file_losses();
    report_.file_losses.push_back(loss.undone);
    conversation_.forget_opened_paths();
    return loss.undone.sentence;
  }
  std::uint64_t journal_size() const override { return journal_.size(); }
  void drop_before(std::uint64_t record) override { journal_.drop_before(record); }
  std::uint64_t first_record() const override { return journal_.first(); }
  std::uint64_t journal_bytes() const override { return journal_.bytes(); }
  bool mutate_record(std::uint64_t index, Stream& draws) override {
    const std::uint64_t which = draws.next();
    Item record = journal_[index];
    if (std::optional<FileChange> change = file_change(record)) {
      if (change->bytes.empty()) return false;
      char& byte = change->bytes[scale(which, change->bytes.size())];
      byte = static_cast<char>(byte ^ 1 << draws.below(8));
      record = change->record();
    } else if (!corrupt_body(record.body, Corruptible::Of::record, which, draws.next())) {
      return false;
    }
    journal_.replace(index, std::move(record));
    return true;
  }
  bool keeps_files() const override { return report_.keeps_files; }
  void damage_file(const FileDamage& damage) override {
    // A second flip of the same bit would undo the first.
    pending_damage_.emplace_back(damage).seed += damage_count_++;
  }
  std::string_view record_name(std::uint64_t index) const override {
    return shown_name(journal_[index].type);
  }
  std::string_view write_kind(std::uint64_t index) const override {
    return is_hosted_ ? shown_name(write_kind_of(journal_[index])) : record_name(index);
  }
  std::string_view written_file(std::uint64_t index) const override {
    return is_hosted_ ? shown_name(file_written_by(journal_[index])) : "";
  }
  void write_record(std::uint64_t index, JsonWriter& w) const override {
    const Item& record = journal_[index];
    if (!is_hosted_ || !is_file_record(record.type)) return write_body(w, record.body);
    Value body = parsed(record.body);
    for (const char* bookkeeping : {"file", "time", "appends"}) take(body, bookkeeping);
    write_body(w, to_json(body));
  }

  std::string_view algorithm() const override { return algorithm_.name; }
  std::uint32_t timer_count() const override {
    return static_cast<std::uint32_t>(algorithm_.timers.size());
  }
  std::string_view timer_name(std::uint32_t timer) const override {
    return shown_name(algorithm_.timers[timer]);
  }
  std::uint64_t state_digest() const override { return digest(state_); }
  void write_state(JsonWriter& w) const override { write_body(w, state_); }
  Standing standing(std::string_view term_field) const override {
    if (!state_.contains("\"role\"")) return {};
    const Value state = parsed(state_);
    const Value &role = get(state, "role"), &term = get(state, term_field);
    Standing found;
    if (role.is(Value::Kind::string)) found.leads = is_leading_role(role.text);
    const bool is_pair = term.is(Value::Kind::array) && term.children.size() == 2;
    const auto round = integer_of(is_pair ? term.children[0] : term);
    const auto proposer = is_pair ? integer_of(term.children[1]) : 0;
    if (round && proposer) {
      found.term = Standing::term_of(*round);
      if (*round >= 0 && *proposer > 0)
        found.term->proposer = {static_cast<std::uint32_t>(*proposer)};
    }
    return found;
  }
  void add_state_to(NormalisedState& shape) const override { shape.add_word(state_digest()); }

 private:
  const ServerSpec* server() const { return settings_.program->server(); }

  // --- ProgramView ---

  // Returns null unless a process with virtual time runs.
  HostedIncarnation* incarnation() const {
    Channel* channel = conversation_.channel();
    return channel != nullptr && running_as_ && !has_ended_ ? channel->hosted() : nullptr;
  }

  std::optional<std::vector<OpenSocket>> sockets() const override {
    if (!settings_.site) return std::nullopt;
    return incarnation() != nullptr ? incarnation()->sockets().list() : std::vector<OpenSocket>();
  }
  bool has_own_files() const override { return is_hosted_; }
  std::string_view working_directory() const override { return BALLAST_GUEST_DIRECTORY; }
  bool is_file_change(std::string_view record) const override {
    return is_hosted_ && is_file_record(record);
  }
  std::vector<UnsyncedFile> unsynced_files(DiskMoment disk) const override {
    if (!is_hosted_) return {};
    return unsynced_files_in(changes_beyond(disk.durable), disk.monotonic);
  }
  std::vector<ProcessStacks> take_stacks() const override {
    return incarnation() != nullptr ? incarnation()->take_stacks() : std::vector<ProcessStacks>();
  }
  DebugTarget debug_target() const override {
    if (incarnation() != nullptr) return incarnation()->debug_target();
    const Channel* channel = is_hosted_ ? nullptr : conversation_.channel();
    return channel != nullptr ? DebugTarget{{channel->process_id()}} : DebugTarget{};
  }

  // A process that has ended by itself still holds the cache, until the node learns of its end.
  const FileCache* open_files() const {
    Channel* channel = running_as_ ? conversation_.channel() : nullptr;
    return channel != nullptr && channel->hosted() != nullptr ? &channel->hosted()->files()
                                                              : nullptr;
  }

  // Returns the changes whose sync is under way, and then those that no sync has taken.
  std::vector<FileChange> changes_beyond(std::uint64_t durable) const {
    std::vector<FileChange> changes = journal_.changes(durable, journal_size());
    std::ranges::copy(open_files() != nullptr ? open_files()->peek_at_cache() : cache_,
                      std::back_inserter(changes));
    return changes;
  }

  bool copy_files(NodeId self, DiskMoment disk, const std::string& live,
                  const std::string& synced) const override try {
    const FileCache* open = open_files();
    MachineSetup setup;
    if (settings_.site)
      setup = settings_.site->setup_for_start(self, settings_, versions_on_disk_, version_);
    setup = completed(std::move(setup), settings_.program->launch());
    const auto attributes = open != nullptr ? open->attributes() : attributes_;
    const auto copy_as_at_next_start = [&](std::vector<FileChange> cached, const std::string& to) {
      FileCache files(setup, {journal_.image(disk.durable), std::move(cached), attributes});
      for (const FileDamage& damage : pending_damage_) files.damage(damage);
      files.copy_to(to);
    };
    std::vector<FileChange> cached = changes_beyond(disk.durable);
    if (open != nullptr) open->copy_to(live);
    if (!running_as_) copy_as_at_next_start(cached, live);
    std::erase_if(cached,
                  [&](auto& each) { return !each.survives_any_power_loss(disk.monotonic); });
    copy_as_at_next_start(std::move(cached), synced);
    return open != nullptr || !running_as_;
  } catch (const ProgramError& error) {
    throw OutputError{ErrorCode::cannot_write,
                      formatted("cannot copy the files of {}: {}", self, error.text())};
  }

  // --- Steps ---

  void take_kept_disk(NodeId self) {
    const DisksByNode* disks = std::exchange(kept_disks_, nullptr);
    is_trying_kept_disk_ = disks != nullptr && disks->contains(self);
    if (!is_trying_kept_disk_) return;
    const NodeDisk& disk = disks->at(self);
    journal_.begin_with(disk.durable);
    cache_ = disk.cached;
    attributes_ = first_attributes_ = disk.attributes;
  }

  // A server has no process while it waits for its first start, or when it has done its one job.
  bool stays_idle(StepContext& context) {
    constexpr Duration time_between_looks = 50_ms;
    if (server() == nullptr || !settings_.has_order_of_starts) return false;
    const ReadyNodes ready(*context.pools);
    const bool must_wait = std::ranges::any_of(server()->after, [&](const std::string& group) {
      return !std::ranges::all_of(settings_.site->nodes_of(group),
                                  [&](NodeId node) { return ready.contains(node); });
    });
    is_idle_ = must_wait || is_done_;
    if (!must_wait) return is_idle_;
    state_ = R"({"starting":true})";
    context.effects->timers.push_back(
        {timer_count() - 1, false, time_between_looks, time_between_looks});
    return true;
  }

  void start_late(StepContext& context) try { start(context); } catch (const ProgramError& error) {
    context.effects->broken_rule = {error.rule, error.detail, error.evidence, error.quote, true};
    failed_ = true;
  }

  void write_survived_gaps(JsonWriter& w) const {
    std::vector<std::string> gaps;
    std::ranges::set_union(settings_.survived_gaps, report_.survived_gaps,
                           std::back_inserter(gaps));
    if (!gaps.empty()) write_json(w.key("survived_gaps"), gaps);
  }

  // Returns the losses so far, with the files marked that were opened since the last of them.
  std::vector<FileLoss> file_losses() const {
    std::vector<FileLoss> losses = report_.file_losses;
    for (FileLoss& loss : losses) {
      for (FileLoss::File& file : loss.files)
        file.was_looked_for |= conversation_.opened_paths().contains(file.path);
    }
    return losses;
  }

  // The machine keeps the changes of files that are not durable, whether a sync has begun or not.
  void keep_cache(std::uint64_t durable) try {
    const NodeId self = std::exchange(running_as_, {});
    std::ranges::move(journal_.changes(durable, journal_size()), std::back_inserter(cache_));
    if (failed_) return;
    conversation_.ask(self, R"({"event":"crash"})");
    NodeDisk& left = conversation_.channel()->disk;
    std::ranges::move(left.cached, std::back_inserter(cache_));
    attributes_ = std::move(left.attributes);
  } catch (const ProgramError& error) {
    conversation_.abandon();
    error_of_crash_ = error;
  }

  JsonWriter begin_event(std::string_view name, const StepContext& context) {
    event_.clear();
    JsonWriter w(event_);
    w.begin_object().member("event", name).member("now", context.local_now.ns);
    w.member("monotonic", (context.monotonic - booted_).ns);
    if (std::exchange(is_thawing_, false)) thawed_ = context.monotonic;
    if (thawed_ == context.monotonic) w.member("thaws", true);
    if (stall_.number != 0) {
      w.key("stall")
          .begin_object()
          .member("number", stall_.number)
          .member("call", stall_.call)
          .end_object();
    }
    return w;
  }

  void ask(JsonWriter& event, StepContext& context, std::optional<SocketInput> input = {}) {
    Step<StepTypes> step(context, message_type_, journal_.records());
    if (has_ended_) step.exit();
    // Without `restart`, the end was a known failure, or allowed. Its peers then get time to notice
    // it.
    if (has_ended_ && !is_stopping_) step.restart(time_until_restart());
    if (failed_ || has_ended_) return;
    event.end_object();
    try {
      if (error_of_crash_) throw ProgramError(*error_of_crash_);
      const Value answer = apply_answer(
          conversation_.ask(context.self, event_, std::move(input)),
          {step, algorithm_.timers, context.node_count, state_, is_hosted_, server() != nullptr});
      if (const Value* report = answer.find("report")) read_report(*report);
      if (settings_.site) obey_host(answer, context);
      conversation_.expect_silence();
      if (context.effects->exits && !is_stopping_)
        report_.warnings.insert(
            Note("exit_without_stop", R"(the effect "exit" does nothing before the event "stop")"));
    } catch (const ProgramError& error) {
      if (error.rule == cannot_start || error.rule == not_allowed) {
        conversation_.abandon();
        throw;
      }
      if (error.rule == program_ended && is_stopping_ && !is_hosted_ && error.exit_status == 0)
        report_.warnings.insert(Note("quit_after_stop",
                                     R"(a program must answer "stop" and all later events; to end )"
                                     R"(the node, it returns the effect {"do": "exit"})"));
      context.effects->broken_rule = rule_broken_by(error);
    }
    finish_step(context);
  }

  // A node that is about to end starts nothing, and the composer learns of that from its crash.
  void obey(const CommandOrder& order, StepContext& context) {
    if (failed_ || has_ended_ || is_stopping_) return;
    JsonWriter w = begin_event("order", context);
    write_order(w, order);
    ask(w, context);
    if (const auto* start = std::get_if<StartCommand>(&order))
      state_start(*start, report_.tallies, *context.effects);
  }

  BrokenRule rule_broken_by(const ProgramError& error) const {
    if (server() != nullptr && error.rule == wrong_effect) {  // The scenario's pattern has made it.
      return {.rule = scenario_is_wrong,
              .detail = R"(: a pattern of "facts" has matched a value that its field cannot hold)" +
                        error.detail,
              .is_wrong_setting = true};
    }
    const bool is_wrong_setting = error.rule == changes_real_file || error.rule == not_covered ||
                                  error.rule == program_sleeps || error.rule == program_is_busy ||
                                  error.rule == scenario_is_wrong || error.was_killed;
    return {error.rule, error.detail, error.evidence, error.quote, is_wrong_setting};
  }

  // A known failure would be set aside, so its line leaves no doubt.
  std::string doubtful_line() const {
    if (conversation_.channel() == nullptr) return {};
    for (const auto& [name, line] : conversation_.channel()->doubtful_lines()) {
      ProgramTallies uncounted;
      if (!settings_.known_failures.set_aside(FailureName::of_assertion(name), uncounted))
        return line;
    }
    return {};
  }

  // A program often ends right after a false assertion, which then says more than its end does.
  void finish_step(StepContext& context) {
    std::optional<BrokenRule>& broken = context.effects->broken_rule;
    std::vector<SdkMessage> messages = conversation_.take_sdk_messages();
    unfinished_line_ = doubtful_line();
    if (!messages.empty() && messages.back().is_unfinished) {
      unfinished_line_ = excerpt(messages.back().text);
      messages.pop_back();
    }
    auto by_sdk = apply_sdk_messages(messages, context, settings_, report_.tallies);
    if (by_sdk && !(broken && by_sdk->is_wrong_setting)) broken = std::move(by_sdk);
    // The scenario has asked for no restart, so a server need not get through this one.
    if (broken && is_trying_kept_disk_ && !broken->is_wrong_setting)
      broken = {
          .rule = kept_disk_refused, .detail = ": " + broken->text(), .is_wrong_setting = true};
    is_trying_kept_disk_ = is_trying_kept_disk_ && !is_ready();
    failed_ = broken.has_value();
    if (failed_) conversation_.abandon();
  }

  void read_report(const Value& report) {
    for (const Value& each : get(report, "used").children) report_.is_used[each.text] = true;
    for (const Value& each : get(report, "warnings").children) {
      report_.warnings.emplace(NoteCode::received(get(each, "code").text),
                               get(each, "message").text);
    }
    for (const Value& each : get(report, "executed").children) report_.executed.insert(each.text);
    for (const Value& each : get(report, "survived_gaps").children)
      report_.survived_gaps.insert(each.text);
    report_.keeps_files |= get(report, "keeps_files").truth;
    report_.uses_udp |= get(report, "uses_udp").truth;
    report_bytes_ += std::string_view(R"(,"report":)").size() + to_json(report).size();
  }

  bool set_aside(const FailureName& failure) {
    return settings_.known_failures.set_aside(failure, report_.tallies);
  }

  // A server that cannot trust its disk is right to end, as PostgreSQL does after a failed fsync.
  // Returns whether this end is of that kind, and notes it if so. A wild pointer is always a bug.
  bool accept_giving_up(const Value& answer, Time now) {
    if (answer.find("segfault") != nullptr) return false;
    const bool follows_failed_sync = failed_sync_ && now - *failed_sync_ <= server()->max_timeout;
    const bool is_damaged = server()->handles_corruption && damage_count_ > pending_damage_.size();
    if (!follows_failed_sync && !is_damaged) return false;
    if (!std::exchange(has_given_up_, true)) {
      report_.warnings.insert(Note(
          "server_gave_up", formatted("after {}, as it may, a server ended{}",
                                      follows_failed_sync ? "a failed sync" : "damage to its files",
                                      get(answer, "ended").text)));
    }
    return true;
  }

  bool runs_join() const { return version_ == join_version; }

  void begin_as_member_or_spare(const StepContext& context) {
    const bool is_listed = server()->is_spare(settings_.site->index_of(context.self));
    if (membership_.note_start(context, is_listed) && !server()->join.empty())
      version_ = join_version;
  }

  // A server that is no member may end. While it is joining, any error may say so. After the
  // operator has asked for its removal only exit code 0 does, as with etcd, because the removal may
  // also have led to a bug. Returns whether the end is of that kind, and if so notes it.
  bool accept_end_of_outsider(const Value& answer, const StepContext& context) {
    const bool has_left = answer.find("succeeded") && membership_.may_be_removed(context);
    const bool is_turned_away = !answer.find("segfault") && membership_.is_joining(runs_join());
    if (!has_left && !is_turned_away) return false;
    if (!server()->join.empty()) version_ = join_version;
    if (!std::exchange(has_ended_outside_, true)) {
      report_.warnings.insert(
          Note("non_member_ended",
               formatted("as it may, a server that was removed or had not yet joined ended{}",
                         get(answer, "ended").text)));
    }
    return true;
  }

  // Without `join`, a removed server would only end again.
  Duration time_until_restart() const {
    if (is_done_) return 1_us;  // It then stays idle.
    constexpr Duration for_good = 86'400_s;
    const bool stays_out = server()->join.empty() && !membership_.is_spare() && has_ended_outside_;
    return server()->restart.value_or(stays_out ? for_good : server()->max_timeout);
  }

  void state_logged_voters(const Value& names, StepContext& context) {
    std::uint64_t voters = 0;
    for (const Value& name : names.children) {
      const NodeId node = settings_.site->resolve(name.text, 0);
      if (!node || node.value > 63) {
        throw ProgramError{scenario_is_wrong,
                           formatted(": voters.log has found {}, which is neither the name nor the "
                                     "address of a node up to n63",
                                     in_quotes(name.text))};
      }
      voters |= std::uint64_t{1} << (node.value - 1);
    }
    append(context.effects->facts_ahead, Reconfigured{{}, voters});
  }

  // Counts the lines of this step for each pattern of `never_logs`, and reports the first that has
  // matched.
  void judge_log(const Value& answer, StepContext& context) {
    const Value& forbidden = get(answer, "forbidden");
    for (const auto& [name, pattern, at] : server()->never_logs.members) {
      const bool has_matched = forbidden.find(name) != nullptr;
      report_.tallies.add(AssertionTally{.message = name,
                                         .kind = AssertionKind::never_logs,
                                         .passes = has_matched ? 0 : log_.size(),
                                         .failures = has_matched});
      if (!has_matched) continue;
      const FailureName failure = FailureName::of_assertion(name);
      if (set_aside(failure) || context.effects->broken_rule) continue;
      context.effects->broken_rule = {
          .rule = {"never_logs", "the log has a line that never_logs forbids"},
          .detail = formatted(" as \"{}\": {}", name, get(forbidden, name).text),
          .promise = name,
          .known_as = failure.suggested_entry};
    }
  }

  void obey_host(const Value& answer, StepContext& context) {
    for (SocketOrder& order : conversation_.take_socket_orders())
      sockets_.carry_out(std::move(order), context);
    log_.clear();
    for (const Value& line : get(answer, "log").children)
      log_.push_back({line.children[0].text, line.children[1].truth});
    context.effects->log = &log_;
    for (const Value& goal : get(answer, "goals").children)
      context.effects->reached |= std::uint64_t{1} << integer_of(goal).value_or(0);
    if (server() != nullptr) judge_log(answer, context);
    if (const Value* voters = answer.find("voters")) state_logged_voters(*voters, context);
    if (answer.find("command_ends") != nullptr) {
      for (const CommandEnd& end : member_as<std::vector<CommandEnd>>(answer, "command_ends"))
        state_end(end, settings_.known_failures, report_.tallies, *context.effects);
    }
    if (context.effects->broken_rule) return;
    if (const Value* why = answer.find("refused")) throw ProgramError{not_covered, why->text};
    if (const Value* why = answer.find("real_change"))
      throw ProgramError{changes_real_file, why->text};
    const Value* ended = answer.find("ended");
    const bool is_done = server() != nullptr && server()->runs_once && !is_stopping_ &&
                         answer.find("succeeded") != nullptr;
    if (server() != nullptr && settings_.has_order_of_starts && (is_done || is_ready()))
      ReadyNodes(*context.pools).add(context.self);
    if (ended == nullptr) {
      if (membership_.is_joining(runs_join()) && is_ready()) membership_.note_joining();
      return;
    }
    const std::string& words = get(answer, "last_words").text;
    const FailureName failure =
        FailureName::of_server_end({words, answer.find("distinct_words") != nullptr});
    // The last words before a signal need not name its cause.
    const bool is_crash = answer.find("signal") != nullptr;
    if (answer.find("stopped") == nullptr && !is_done && !accept_end_of_outsider(answer, context) &&
        !server()->restart && !accept_giving_up(answer, context.monotonic) &&
        (is_crash || !set_aside(failure))) {
      context.effects->broken_rule = {.rule = server_ended,
                                      .detail = ended->text,
                                      .quote = words,
                                      .known_as = is_crash ? "" : failure.suggested_entry,
                                      .property = server_ended.code};
      return;
    }
    // The last writes leave in this step, and the next one ends the process.
    has_ended_ = true;
    is_done_ = is_done;
    context.effects->timers.push_back({timer_count() - 1, false, {}, {}});
  }

  const AlgorithmInfo& algorithm_;
  bool handles_write_errors_;
  bool handles_connection_errors_;
  bool is_hosted_;
  ThreadStall stall_;
  Settings settings_;
  Conversation conversation_;
  ProgramJournal journal_;
  NodeId running_as_;                           // during an incarnation under the host
  std::vector<FileChange> cache_;               // between two incarnations
  std::vector<FileAttributes> attributes_;      // The next start gives them back to the files.
  std::optional<ProgramError> error_of_crash_;  // a crash is no step, so the next boot reports it
  const DisksByNode* kept_disks_ = nullptr;     // The first start takes its own.
  std::vector<FileAttributes> first_attributes_;
  bool is_trying_kept_disk_ = false;  // That start has not become ready yet.
  std::uint32_t message_type_ = 0;
  std::uint32_t order_type_ = Pools::no_type;
  Time booted_;  // on the monotonic clock
  std::string state_ = "{}";
  std::string event_;
  std::string version_;  // The next start runs this version; see Site::setup_of().
  std::set<std::string> started_versions_{""};
  // The disk has the files of one of these versions. There are several only after a rollback.
  std::set<std::string> versions_on_disk_{""};
  SocketBridge sockets_;
  std::vector<LogLine> log_;  // of the last step
  ProgramReport report_;
  std::string unfinished_line_;  // This incarnation may still end it.
  // Reports depend on the machine's files, so they must not count towards the cost of a run.
  std::uint64_t report_bytes_ = 0;
  std::vector<FileDamage> pending_damage_;  // The next start finds it.
  std::uint64_t damage_count_ = 0;          // This includes the pending damage.
  std::optional<Time> failed_sync_;         // This is the latest one of this incarnation.
  bool has_given_up_ = false;
  Membership membership_;
  bool has_ended_outside_ = false;  // See accept_end_of_outsider().
  bool is_idle_ = false;
  bool is_done_ = false;  // See ServerSpec::runs_once.
  bool is_stopping_ = false;
  bool has_ended_ = false;
  bool is_thawing_ = false;
  std::optional<Time> thawed_;
  // A run ends at a mistake, but an experiment on a copy goes on. The node is then silent.
  bool failed_ = false;
};

}  // namespace

std::unique_ptr<Process> make_node(const Settings& settings) {
  return std::unique_ptr<Process>(new ProgramNode(settings));
}

void begin_with_disks(Process& node, const DisksByNode& disks) {
  dynamic_cast<ProgramNode&>(node).begin_with(disks);
}

bool is_idle(const ProgramView& node) { return dynamic_cast<const ProgramNode&>(node).is_idle(); }

LeftFiles files_left_by(const ProgramView& node) {
  return dynamic_cast<const ProgramNode&>(node).left_files();
}

}  // namespace ballast::external
