#include "sim/extensions/programs/program.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <list>
#include <mutex>

#include "sim/base/escape.h"
#include "sim/extensions/programs/answer.h"
#include "sim/extensions/programs/host/guest.h"
#include "sim/extensions/programs/images/image.h"
#include "sim/extensions/programs/node.h"
#include "sim/extensions/programs/servers/site.h"

namespace ballast::external {
namespace {

struct IdleProcess {
  const Program* program;
  std::unique_ptr<Channel> channel;
};

struct ProgramCache {
  std::recursive_mutex mutex;
  std::list<std::unique_ptr<Program>> programs;
  std::list<IdleProcess> idle;  // the newest first
};

ProgramCache& program_cache() {
  static ProgramCache cache;
  return cache;
}

// Each point of a grid is a program of its own, so a new process displaces an old idle one.
std::unique_ptr<Channel> open_within_limit(const Launch& launch) {
  constexpr std::size_t max_idle = 32;
  ProgramCache& cache = program_cache();
  if (const std::lock_guard lock(cache.mutex); cache.idle.size() > max_idle) cache.idle.pop_back();
  return open_channel(launch);
}

std::string_view greet(Channel& channel, const Launch& launch, Listener* listener) {
  std::string event;
  JsonWriter w(event);
  w.begin_object().member("event", "hello").member("protocol", protocol_version);
  w.member("ballast", BALLAST_VERSION).key("options").raw(launch.options).end_object();
  try {
    const std::string_view answer = channel.ask(event);
    if (listener != nullptr) listener->hear({{}, event, answer, channel.log()});
    return answer;
  } catch (const ProgramError&) {
    if (listener != nullptr) listener->hear({{}, event, {}, channel.log()});
    throw;
  }
}

// Returns false if the path names no regular file.
bool fold_file(Fingerprint& all, const std::filesystem::path& path) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return false;
  std::ifstream file(path, std::ios::binary);
  std::string piece(65'536, '\0');
  while (file.read(piece.data(), std::ssize(piece)).gcount() > 0) {
    fold(all, std::string_view(piece.data(), static_cast<std::size_t>(file.gcount())));
  }
  return true;
}

// Returns the files that the words of the command name or, if there is none, the program in PATH.
std::vector<std::string> files_of_command(const Launch& launch) {
  if (!launch.image.empty()) return {};
  std::vector<std::string> files;
  const auto add_if_file = [&](const std::filesystem::path& name) {
    std::error_code ignored;
    const auto path = std::filesystem::canonical(launch.directory, ignored) / name;
    if (std::filesystem::is_regular_file(path, ignored)) files.push_back(path.lexically_normal());
  };
  const std::vector<std::string> words = words_of(launch.command);
  for (const std::string& word : words) add_if_file(word);
  if (!launch.server.empty()) return files;  // The first start shows which programs a server runs.
  if (files.empty()) add_if_file(located(words[0], launch));
  return files;
}

std::shared_ptr<const ServerSpec> spec_if_server(const Launch& launch) {
  return launch.server.empty() ? nullptr : std::make_shared<ServerSpec>(server_of(launch));
}

const Hello& hello_of(const std::any& config) { return settings_of(config)->program->hello(); }

bool read_options(const Value& v, std::any& config, Reader& r) {
  ObjectReader object(v, r);
  const Value& declared = hello_of(config).options;
  for (const Value& option : (declared.is(Value::Kind::object) ? declared : v).children)
    object.take(option.key);
  merge_options(settings_of(config)->options, v);
  return object.finish();
}

AlgorithmInfo algorithm_of(const Program& program, std::span<const std::string_view> timers) {
  const Hello& hello = program.hello();
  AlgorithmInfo info;
  // Meters and checks recognise a built-in algorithm by its name.
  info.name =
      Blob(hello.name + (find_algorithm(hello.name) == nullptr ? "" : " (program)")).bytes();
  info.summary = hello.summary;
  info.operations = hello.operations;
  info.goals = hello.goals;
  info.events = hello.events;
  info.timers = timers;
  info.config.defaults = Settings(program);
  info.config.read = read_options;
  info.config.write = [](JsonWriter& w, const std::any& config) {
    write_json(w, settings_of(config)->options);
  };
  info.make = [](const std::any& config) { return make_node(*settings_of(config)); };
  info.view = [](const std::any& config) -> const AlgorithmConfig& { return *settings_of(config); };
  info.connects = true;
  return info;
}

}  // namespace

Traits Settings::traits() const {
  const Hello& hello = program->hello();
  std::optional<BlackBox> black_box;
  if (const ServerSpec* server = program->server()) {
    black_box =
        server->voters ? BlackBox{server->voters->first, !server->voters->log.empty()} : BlackBox{};
  }
  return {.inactivity_timeout = hello.max_timeout,
          .states_leader = program->server() != nullptr && program->server()->states_leader(),
          .tolerates_disruptive_servers = hello.tolerates_disruptive_servers,
          .non_voters_stand = hello.non_voters_stand,
          .removes_duplicates = hello.removes_duplicates,
          .uses_tcp = program->server() != nullptr,
          .commands = hello.commands,
          .black_box = black_box,
          .term_field = hello.term_field};
}

// An option that the scenario sets keeps its value, but not its draw: variants share the draws.
void Settings::vary(Stream& random, Duration /*round_trip*/) {
  for (const OptionRange& range : program->hello().vary) {
    Value drawn{Value::Kind::number};
    if (range.values.empty()) {
      drawn.text = std::to_string(draw_threshold(random, range.min, range.max));
    } else {
      drawn = range.values[random.below(range.values.size())];
    }
    drawn.key = range.option;
    if (options.find(range.option) == nullptr) options.children.push_back(std::move(drawn));
  }
}

Support Settings::support(Operation) const {
  return {.linearizable = program->hello().linearizable,
          .consistency = program->hello().consistency,
          .advice = program->server() != nullptr
                        ? "a server serves the \"operations\" of its \"client\""
                        : "a program lists its \"operations\" in its answer to hello"};
}

std::string Settings::connect(const Peers& peers) {
  groups.clear();
  JsonWriter w(groups);
  w.begin_object();
  for (const PeerGroup& group : peers.groups) write_json(w.key(group.name), group.nodes);
  w.end_object();
  const auto is_server = [](const PeerGroup& group) { return server_in(*group.config) != nullptr; };
  if (program->launch().threads && std::ranges::any_of(peers.groups, is_server))
    site = std::make_shared<Site>(peers);
  has_order_of_starts = std::ranges::any_of(peers.groups, [](const PeerGroup& group) {
    const ServerSpec* spec = server_in(*group.config);
    return spec != nullptr && (!spec->after.empty() || spec->runs_once);
  });
  return {};
}

std::uint64_t digest_of(const Launch& launch) {
  Fingerprint all;
  if (const Image* image = Image::of(launch)) fold(all, image->digest());
  for (const std::string& path : files_of_command(launch)) fold_file(all, path);
  return all.value();
}

std::uint64_t digest_of_files(const std::set<std::string>& paths) {
  static std::mutex mutex;
  static std::map<std::string, std::uint64_t> known;
  const std::lock_guard lock(mutex);
  std::uint64_t sum = 0;
  for (const std::string& path : paths) {
    const auto [entry, is_new] = known.try_emplace(path);
    if (Fingerprint content; is_new && fold_file(content, path)) entry->second = content.value();
    sum += entry->second;
  }
  return sum;
}

void merge_options(Value& options, const Value& changes) {
  if (!changes.is(Value::Kind::object)) return;
  for (const Value& change : changes.children) {
    if (is_comment_key(change.key)) continue;
    const auto old = std::find_if(options.children.begin(), options.children.end(),
                                  [&](const Value& option) { return option.key == change.key; });
    (old == options.children.end() ? options.children.emplace_back() : *old) = change;
  }
}

Program::Program(const Launch& launch, Listener* listener)
    : launch_(launch), server_(spec_if_server(launch)) {
  std::unique_ptr<Channel> channel = open_within_limit(launch);
  hello_ = read_hello(greet(*channel, launch, listener));
  channel->probe();
  if (server_) hello_ = hello_of_server(launch, *server_);
  hello_.summary = visible(hello_.summary);
  timers_.assign(hello_.timers.begin(), hello_.timers.end());
  algorithm_ = algorithm_of(*this, timers_);
  digest_ = digest_of(launch);
  for (std::string& path : files_of_command(launch)) files_.insert(std::move(path));
  give_back(std::move(channel));
}

Program::Program(const Launch& launch)
    : launch_(launch), server_(spec_if_server(launch)), has_answered_(false) {
  hello_.name = "program";
  for (std::size_t i = 0; i < enumerators(Operation{}).size(); ++i) {
    hello_.operations.push_back(static_cast<Operation>(i));
  }
  if (server_ && (!server_->client || server_->client->program.empty()))
    hello_ = hello_of_server(launch, *server_);
  algorithm_ = algorithm_of(*this, timers_);
}

Program::~Program() = default;

const Program& Program::unstarted(const Launch& launch) {
  ProgramCache& cache = program_cache();
  const std::lock_guard lock(cache.mutex);
  return *cache.programs.emplace_back(new Program(launch));
}

const Program& Program::of(const Launch& launch, Listener* listener) {
  ProgramCache& cache = program_cache();
  const std::lock_guard lock(cache.mutex);
  for (const std::unique_ptr<Program>& known : cache.programs) {
    if (known->has_answered_ && known->launch_ == launch) return *known;
  }
  try {
    return *cache.programs.emplace_back(new Program(launch, listener));
  } catch (const ProgramError& error) {
    if (!error.timed_out) throw;
  }
  return *cache.programs.emplace_back(new Program(launch, listener));
}

std::unique_ptr<Channel> Program::start() const {
  std::unique_ptr<Channel> channel = open_within_limit(launch_);
  read_hello(greet(*channel, launch_, nullptr));
  return channel;
}

std::unique_ptr<Channel> Program::take() const {
  ProgramCache& cache = program_cache();
  std::unique_lock lock(cache.mutex);
  for (auto idle = cache.idle.begin(); idle != cache.idle.end(); ++idle) {
    if (idle->program != this) continue;
    std::unique_ptr<Channel> channel = std::move(idle->channel);
    cache.idle.erase(idle);
    return channel;
  }
  lock.unlock();
  return start();
}

void Program::give_back(std::unique_ptr<Channel> channel) const {
  if (!hello_.reuse || !channel->is_reusable()) return;
  ProgramCache& cache = program_cache();
  const std::lock_guard lock(cache.mutex);
  cache.idle.push_front({this, std::move(channel)});
}

const Settings* settings_of(const std::any& config) { return std::any_cast<Settings>(&config); }
Settings* settings_of(std::any& config) { return std::any_cast<Settings>(&config); }

const ServerSpec* server_in(const std::any& config) {
  return settings_of(config) == nullptr ? nullptr : settings_of(config)->program->server();
}

}  // namespace ballast::external
