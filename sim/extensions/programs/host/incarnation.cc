#include "sim/extensions/programs/host/incarnation.h"

#include <sys/stat.h>

#include <algorithm>
#include <map>

#include "sim/base/escape.h"
#include "sim/base/random.h"
#include "sim/base/text.h"
#include "sim/extensions/programs/cannot_start.h"
#include "sim/extensions/programs/host/guest.h"
#include "sim/extensions/programs/host/images.h"
#include "sim/extensions/programs/line.h"
#include "sim/scenario/programs.h"

namespace ballast::external {
namespace {

constexpr Duration longest_sleep{86'400'000'000'000};

std::uint64_t seed_of(const Value& boot) {
  return mix(static_cast<std::uint64_t>(number_at(boot, "seed")));
}

// Programs seed their generators from the wall clock. Two that boot at once must not read the same
// nanosecond, or their "random" election timeouts would collide for ever. The host's own time
// passes in steps of 20 ns, so the remainder keeps the nodes apart.
Duration lead_of_wall_clock(const Value& boot, bool is_server) {
  constexpr std::int64_t step = 20;
  return {static_cast<std::int64_t>(seed_of(boot) % (is_server ? 5'000 : 50)) * step +
          number_at(boot, "self") % step};
}

Launch with_command(Launch launch, const MachineSetup& setup) {
  launch.expanded = setup.command;
  for (auto variable = launch.variables.begin(); const std::string& value : setup.variable_values)
    launch.expanded_variables[(variable++)->first] = value;
  return launch;
}

// The sleep lets the simulator end the faults before the caller goes on.
constexpr const char* stop_faults_script =
    "#!/bin/sh\n"
    R"(printf '{"antithesis_stop_faults": {"seconds": "%s"}}\n' "$1")"
    " >>" BALLAST_SDK_DIRECTORY BALLAST_SDK_LOCAL_FILE "\nexec /bin/sleep 0.002\n";

MachineSetup with_runner(MachineSetup setup) {
  if (!setup.runs_commands) return setup;
  // A node can see how full its disk is, so the file has the same size whatever has compiled it.
  constexpr std::size_t runner_bytes = 1 << 16;
  SIM_ASSERT(runner_image.size() <= runner_bytes, "the runner is small");
  std::string runner(runner_image.begin(), runner_image.end());
  runner.resize(runner_bytes);
  setup.files.push_back({BALLAST_RUNNER_FILE, std::move(runner), "", 0755});
  setup.files.push_back({BALLAST_STOP_FAULTS_FILE, stop_faults_script});
  setup.files.push_back({BALLAST_EVENTS_FILE, ""});
  return setup;
}

// As a mount does, a file of the scenario follows the image's links to its place, and a folder
// hides those within it.
void move_to_places(std::vector<InstalledFile>& files, const Launch& launch, const Image& image) {
  std::map<std::string, std::string> folders;  // A value is the folder's place.
  for (InstalledFile& file : files) {
    const std::string path = std::move(file.path);
    auto folder = folders.end();
    for (std::size_t end = path.size(); folder == folders.end() && end > 1; --end) {
      if (path[end - 2] == '/') folder = folders.find(path.substr(0, end - 1));
    }
    const bool is_within = folder != folders.end();
    file.path = is_within ? folder->second + path.substr(folder->first.size())
                          : place_on_node(launch, path);
    if (file.key.empty()) continue;
    if (path.ends_with('/')) {
      folders[path] = file.path;
    } else if (!is_within) {
      file.path = resolved_in(image.tree(), file.path);
    }
  }
}

// Adds the volumes that the image declares, and gives each volume its place and its folder. Of two
// at one place, the later counts.
MachineSetup with_volumes(MachineSetup setup, const Launch& launch) {
  const Image* image = Image::of(launch);
  if (image != nullptr) {
    for (const Value& each : get(image->defaults(), "Volumes").children)
      setup.volumes.insert(setup.volumes.begin(), guest_path(each.key));
  }
  for (std::string& volume : setup.volumes) {
    const std::string_view mark =
        volume.ends_with(BALLAST_READ_ONLY_MARK) ? BALLAST_READ_ONLY_MARK : "";
    volume.resize(volume.size() - mark.size());
    if (volume.contains(':'))
      throw ProgramError{cannot_start, ": a volume is a path, which only :ro may follow, and not " +
                                           excerpt(scenario_path(volume))};
    const bool is_file =
        !volume.ends_with('/') && std::ranges::contains(setup.files, volume, &InstalledFile::path);
    if (image != nullptr) volume = resolved_in(image->tree(), place_on_node(launch, volume));
    if (volume.ends_with('/')) volume.pop_back();
    const ImageFile* file = image != nullptr ? image->find(volume) : nullptr;
    if (volume.empty() || visible(volume) != volume ||
        (file != nullptr && S_ISDIR(file->mode) == is_file))
      throw ProgramError{cannot_start, ": no volume can lie at " + excerpt(volume + '/')};
    if (!is_file) setup.files.insert(setup.files.begin(), {volume + '/', ""});
    volume += mark;
  }
  return setup;
}

// A folder that every node has is the image's, if that has one.
MachineSetup on_image(MachineSetup setup, const Launch& launch) {
  const Image* image = Image::of(launch);
  if (image == nullptr) return setup;
  // In a container, /run lies on the disk.
  setup.tmpfs_folders = {"/dev/shm", parent_of(BALLAST_BYTECODE_DIRECTORY)};
  setup.files.insert(setup.files.begin(), {working_folder_of(launch) + '/', ""});
  move_to_places(setup.files, launch, *image);
  move_to_places(setup.replaced_files, launch, *image);
  std::erase_if(setup.files, [&](const InstalledFile& file) {
    return file.key.empty() && file.path.ends_with('/') && image->find(file.path) != nullptr;
  });
  return setup;
}

// Turns the command in BALLAST_PROBE_FILE into the words that the runner executes.
MachineSetup with_probe(MachineSetup setup, const Launch& launch) {
  const auto file = std::ranges::find(setup.files, BALLAST_PROBE_FILE, &InstalledFile::path);
  if (file == setup.files.end()) return setup;
  MachineSetup of_probe = setup;
  of_probe.command = std::exchange(file->text, {});
  of_probe.runs_commands = false;
  Guest probe = confined_guest(with_command(launch, of_probe), of_probe);
  probe.arguments[0] = probe.file;
  for (const std::string& word : probe.arguments) (file->text += word) += '\0';
  return setup;
}

Owner owner_of_files(const Launch& launch) {
  const Image* image = Image::of(launch);
  const Account account = image != nullptr ? image->account(launch.user) : Account{};
  return {account.user, account.group};
}

std::vector<std::string> damage_files(FileCache& files, const Value& boot) {
  std::vector<std::string> sentences;
  for (const auto& each : member_as<std::vector<FileDamage>>(get(boot, "machine"), "damage")) {
    if (std::string sentence = files.damage(each); !sentence.empty())
      sentences.push_back(std::move(sentence));
  }
  return sentences;
}

}  // namespace

MachineSetup completed(MachineSetup setup, const Launch& launch) {
  setup = with_real_copies(with_runner(std::move(setup)), launch);
  return with_probe(on_image(with_volumes(std::move(setup), launch), launch), launch);
}

HostedIncarnation::HostedIncarnation(const Launch& launch, const Value& boot, const NodeDisk& disk)
    : self_(number_at(boot, "self")),
      uptime_{number_at(get(boot, "machine"), "uptime")},
      lead_(lead_of_wall_clock(boot, !launch.server.empty())),
      setup_(completed(member_as<MachineSetup>(get(boot, "machine"), "setup"), launch)),
      real_files_(setup_, launch, report_),
      files_(setup_, disk, owner_of_files(launch)),
      damage_(damage_files(files_, boot)),
      sockets_({static_cast<std::uint32_t>(self_)}, setup_.addresses, seed_of(boot)),
      program_(with_command(launch, setup_), seed_of(boot), setup_, files_, real_files_, sockets_),
      gaps_(member_as<std::vector<std::string>>(get(boot, "machine"), "survived_gaps")) {
  if (self_ != 0) program_.offer_to_debugger();  // The process that answers `hello` is no node.
}

bool HostedIncarnation::absorbs(const Value& event) {
  wall_ = saturating_add(Time{number_at(event, "now")}, lead_);
  monotonic_ = {number_at(event, "monotonic")};
  files_.set_time(monotonic_ + uptime_);
  const Value& stall = get(event, "stall");
  is_stalled_ = stall.is(Value::Kind::object);
  was_stalled_ |= is_stalled_;
  is_thawing_ = get(event, "thaws").truth;
  wakes_ |= program_.set_stall({static_cast<std::uint64_t>(number_at(stall, "number")),
                                static_cast<std::uint64_t>(number_at(stall, "call"))});

  const std::string& kind = get(event, "event").text;
  bool is_own = kind == "timer" && get(event, "timer").text == sleep_timer;
  if (kind == "message" && get(event, "type").text == synced_message &&
      number_at(event, "from") == self_) {
    program_.make_durable(number_at(get(event, "body"), "ticket"));
    is_own = true;
  } else if (kind == "write_error" && has_written_) {
    program_.fail_after(first_ticket_);
    files_.note_failure(read_changes(get(event, "records")));
    is_own = std::ranges::all_of(get(event, "records").children, [](const Value& record) {
      return is_file_record(get(record, "type").text);
    });
    wakes_ = true;
  }
  wakes_ |= is_own;
  first_ticket_ = program_.last_ticket();
  return is_own || kind == "socket";
}

std::string HostedIncarnation::run() try {
  if (gaps_.was_ready()) note_ready();
  std::string output =
      is_thawing_ ? std::string() : program_.run(wall_, monotonic_, std::exchange(wakes_, false));
  note_gaps();
  return output;
} catch (const ProgramError&) {
  note_gaps();
  throw;
}

void HostedIncarnation::note_gaps() {
  denied_ = program_.take_denied();
  gaps_.note_asked(denied_, monotonic_);
}

std::string HostedIncarnation::excuse(const std::string& failure,
                                      std::string_view last_words) const {
  const std::string gaps = gaps_.suspects(last_words);
  return gaps.empty() ? "" : formatted(": it had asked in vain for {}, and then {}", gaps, failure);
}

void HostedIncarnation::throw_if_excused(const ProgramError& error) const {
  if (error.rule != program_ended || is_stop(error)) return;
  const std::string detail = excuse("it ended" + error.ending, error.quote);
  if (!detail.empty()) throw ProgramError{not_covered, detail};
}

bool HostedIncarnation::is_stop(const ProgramError& error) const {
  return is_stopping_ && error.rule == program_ended && !error.has_crashed();
}

// A program that dies of a bug while it shuts down has ended as at any other time. Some programs
// report a stop with an exit code of their own, so that is only worth a note.
bool HostedIncarnation::accept_as_stop(const ProgramError& error) {
  if (!is_stop(error)) return false;
  if (!error.has_stopped_cleanly())
    report_.warnings.insert(Note(
        "unclean_stop", formatted("a node ended with status {} after SIGTERM", error.exit_status)));
  return true;
}

void HostedIncarnation::write_effects(JsonWriter& effects) {
  const std::vector<FileChange> synced = files_.take_synced();
  has_written_ = !synced.empty();
  for (const FileChange& change : synced) {
    const Item record = change.record();
    effects.begin_object().member("do", "persist").member("type", record.type);
    effects.key("body").raw(record.body).end_object();
  }
  if (has_written_) {
    effects.begin_object().member("do", "send").member("to", self_).member("type", synced_message);
    effects.key("body").begin_object().member("ticket", program_.last_ticket()).end_object();
    effects.end_object();
  }
  // The end of a stall fires the timer, so the timer must be set.
  const std::optional<Duration> sleep = is_thawing_ ? Duration{1'000} : program_.sleep();
  effects.begin_object().member("do", "timer").member("timer", sleep_timer);
  if (sleep || is_stalled_)
    effects.member("after", std::min(sleep.value_or(longest_sleep), longest_sleep).ns);
  effects.end_object();
}

void HostedIncarnation::write_members(JsonWriter& answer) {
  report_.keeps_files = files_.has_written() && !std::exchange(has_reported_files_, true);
  report_.uses_udp = sockets_.uses_udp() && !std::exchange(has_reported_udp_, true);
  if (report_.is_used.empty() && report_.warnings.empty() && report_.executed.empty() &&
      report_.survived_gaps.empty() && !report_.uses_udp && !report_.keeps_files)
    return;
  answer.key("report").begin_object();
  if (report_.uses_udp) answer.member("uses_udp", true);
  if (report_.keeps_files) answer.member("keeps_files", true);
  answer.key("used").begin_array();
  for (const auto& [words, is_used] : report_.is_used) answer.value(utf8(words));
  answer.end_array().key("warnings").begin_array();
  for (const Note& warning : report_.warnings) write_json(answer, warning);
  answer.end_array().key("executed").begin_array();
  for (const std::string& path : report_.executed) answer.value(utf8(path));
  answer.end_array().key("survived_gaps").begin_array();
  for (const std::string& gap : report_.survived_gaps) answer.value(gap);
  answer.end_array().end_object();
  report_ = {};
}

std::string HostedIncarnation::crash(NodeDisk& disk) {
  disk.cached = files_.take_cache();
  disk.attributes = files_.attributes();
  Fingerprint left;
  fold(left, disk.attributes);
  for (const FileChange& change : disk.cached) {
    fold(left, change.at);
    for (const std::string* text : {&change.path, &change.bytes}) fold(left, *text);
  }
  return R"({"digest_of_files":)" + to_json(to_hex(left.value())) + '}';
}

}  // namespace ballast::external
