// An algorithm registers itself with one line, which also lists its hooks:
//
//   namespace { const Register<Paxos, Hook::inactivity_timeout, Hook::goals> registered; }
//
// Algorithms are linked as objects, so the line is enough; the simulator names none of them.
#pragma once

#include <algorithm>
#include <any>
#include <iterator>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/type_info.h"
#include "sim/protocol/goal.h"
#include "sim/protocol/hosted.h"
#include "sim/protocol/notes.h"
#include "sim/protocol/peers.h"
#include "sim/protocol/quorum.h"

namespace ballast {

class PromptSource;
using SharedPrompts = std::shared_ptr<const PromptSource>;

// The optional members of an algorithm P and of its Config. Register lists those that P has. A hook
// that is listed but misspelt or of another signature, or defined but not listed, does not compile.
enum class Hook : std::uint8_t {
  // Duration Config::inactivity_timeout() const: how long a node waits in silence before it acts,
  // such as the longest election timeout. Random faults and the wait for progress scale with this.
  // Default: one second.
  inactivity_timeout,
  // void Config::vary(Stream&, Duration round_trip): draws other, even extreme, options for a
  // sweep. The algorithm must work with them if a round trip, disks included, usually takes that
  // long.
  vary,
  // bool Config::tolerates_disruptive_servers() const: whether a connected quorum makes progress
  // whatever the other servers do. Raft needs PreVote and CheckQuorum for that. Default: false.
  tolerates_disruptive_servers,
  // bool Config::serves(Operation) const: whether these options serve one of P::operations.
  serves,
  // bool Config::linearizable(Operation) const: whether these options promise that the operation
  // is linearizable. If not, a scenario gets that check only by naming it. Default: true.
  linearizable,
  // static std::string Config::advice(Operation): tells the user which option would serve it.
  advice,
  // QuorumSystem Config::quorums: the quorums of the group. Default: majorities.
  quorums,
  // bool Config::unsafe_quorums: quorums that need not intersect are an error unless this is set.
  unsafe_quorums,
  // std::string Config::problem() const: why the options contradict each other; empty if they do
  // not (sim/base/read.h).
  problem,
  // std::string Config::misfit(std::size_t members) const: why the options do not suit so many
  // members; empty if they do.
  misfit,
  // std::string Config::misfit_with(std::size_t others) const: the same, without the node itself.
  misfit_with,
  // std::uint64_t Config::capacity() const: jobs that a node can do, in thousandths per second.
  capacity,
  // GoalInfo P::goals[]: situations that sweeps should reach (goal.h).
  goals,
  // bool Config::can_reach(std::size_t goal) const: whether these options can reach a goal.
  can_reach,
  // Account P::account() const: the state that the node's facts add up to (account.h).
  account,
  // bool P::remembers() const, for an algorithm that keeps nothing on disk: whether the node has
  // recovered from the others what it knew before its last crash.
  remembers,
  // std::string Config::connect(const Peers&): looks up the other groups that the options name
  // (peers.h), and returns why they do not suit; empty if they do. In a scenario with such an
  // algorithm, random faults hit all groups of servers and not only the first.
  connect,
  // bool P::has_declared_failed(NodeId) const, for any node: makes P a failure detector that
  // scenarios can run beside other algorithms (sidecar.h). P must not write to its journal.
  has_declared_failed,
  // bool Config::use_prompts(const SharedPrompts&): receives the content of the workload's prompts
  // (prompt.h), or null for a workload without prompts. Returns whether P can serve that workload.
  use_prompts,
  // void Config::notes(const Peers&, Notes) const: names the options that have no effect, given the
  // other options and groups (notes.h). Runs after connect().
  notes,
  // static constexpr bool P::forwards = true: the node passes requests on to its members, so it
  // serves and promises only what they do.
  forwards,
  // static std::string Config::misfit_member(const AlgorithmInfo&): why a node of this algorithm
  // cannot be a member; empty if it can.
  misfit_member,
  // Duration Config::longest_round_trip() const: the slowest answer that the node still accepts,
  // if that is much less than its inactivity timeout. Sweeps keep the network faster than this.
  longest_round_trip,
};

// A member of P::State that holds a single number, truth value or word.
struct StateScalar {
  std::string_view name;
  std::vector<std::string_view> words = {};  // of an enumeration
};

// An algorithm as scenarios see it. The functions call the hooks of the same name, or their
// defaults.
struct AlgorithmInfo {
  std::string_view name;
  std::string_view summary;
  std::span<const Operation> operations;  // all that some options serve
  ConfigSpec config;                      // how the options are read, described and written
  std::unique_ptr<Process> (*make)(const std::any& config) = nullptr;
  Duration (*inactivity_timeout)(const std::any& config) = nullptr;
  void (*vary)(std::any& config, Stream& random, Duration round_trip) = nullptr;
  bool (*tolerates_disruptive_servers)(const std::any& config) = nullptr;
  bool (*serves)(const std::any& config, Operation operation) = nullptr;
  bool (*linearizable)(const std::any& config, Operation operation) = nullptr;
  QuorumSystem (*quorums)(const std::any& config) = nullptr;
  std::string (*misfit)(const std::any& config, std::size_t members, std::size_t others) = nullptr;
  std::uint64_t (*capacity)(const std::any& config) = nullptr;
  std::string (*advice)(Operation operation) = nullptr;
  std::span<const GoalInfo> goals = {};
  std::span<const std::string_view> timers = {};  // the names of P::Timer
  // The goals that these options can reach, one bit for each.
  std::uint64_t (*open_goals)(const std::any& config) = [](const std::any&) {
    return ~std::uint64_t{0};
  };
  bool forgets = false;                                                    // has Hook::remembers
  std::string (*connect)(std::any& config, const Peers& peers) = nullptr;  // null without the hook
  bool detects = false;  // has Hook::has_declared_failed
  bool (*use_prompts)(std::any& config, const SharedPrompts&) = nullptr;  // null without the hook
  void (*notes)(const std::any& config, const Peers& peers, Notes notes) = nullptr;  // likewise
  // The following are known from the types of P. A program has no types, and keeps these defaults.
  bool writes = true;                               // the Record is not NoRecord
  std::span<const std::string_view> messages = {};  // the names of P::Message
  std::vector<StateScalar> (*state_scalars)() = nullptr;
  bool forwards = false;
  std::string (*misfit_member)(const AlgorithmInfo& member) = nullptr;  // null without the hook
  Duration (*longest_round_trip)(const std::any& config) = nullptr;     // likewise
};

// Something that an algorithm lets users choose by name, such as a policy: for `list` and
// `describe`.
struct CatalogueEntry {
  std::string_view kind;
  std::string_view name;
  std::string_view summary;
  std::string_view source = {};
  ConfigSpec (*options)() = nullptr;  // none if it has no options
};

// The registries, sorted by name. They are complete and constant once main() runs.
std::span<const AlgorithmInfo> algorithms();
const AlgorithmInfo* find_algorithm(std::string_view name);
std::span<const CatalogueEntry> catalogue();

void register_algorithm(AlgorithmInfo info);
void register_entry(CatalogueEntry entry);

// Why these quorums do not suit so many members; empty if they do.
std::string quorum_misfit(const QuorumSystem& quorums, std::size_t members, bool may_be_unsafe);

template <Protocol P, Hook... Hooks>
class Register {
 public:
  [[gnu::cold]] Register() {
    check_hooks();
    register_algorithm(info());
  }

  [[gnu::cold]] static AlgorithmInfo info() {
    static constexpr auto timers = enumerators(typename P::Timer{});
    return {P::name,
            P::summary,
            P::operations,
            config_spec<Config>(),
            &make,
            &inactivity_timeout,
            &vary,
            &tolerates_disruptive_servers,
            &serves,
            &linearizable,
            &quorums,
            &misfit,
            &capacity,
            &advice,
            goals(),
            timers,
            &open_goals,
            has<Hook::remembers>,
            has<Hook::connect> ? &connect : nullptr,
            has<Hook::has_declared_failed>,
            has<Hook::use_prompts> ? &use_prompts : nullptr,
            has<Hook::notes> ? &notes : nullptr,
            !std::same_as<typename P::Record, std::variant<NoRecord>>,
            names_of(Type<typename P::Message>{}),
            &state_scalars,
            has<Hook::forwards>,
            has<Hook::misfit_member> ? &misfit_member : nullptr,
            has<Hook::longest_round_trip> ? &longest_round_trip : nullptr};
  }

 private:
  using Config = typename P::Config;
  template <Hook H>
  static constexpr bool has = ((H == Hooks) || ...);

  template <Hook H, bool Defined>
  static constexpr void check_hook() {
    static_assert(Defined || !has<H>, "Register lists a hook that is missing, private or misspelt");
    static_assert(!Defined || has<H>, "the algorithm defines a hook that Register does not list");
  }
  static constexpr void check_hooks() {
    // clang-format off
    check_hook<Hook::inactivity_timeout, requires { &Config::inactivity_timeout; }>();
    check_hook<Hook::vary, requires { &Config::vary; }>();
    check_hook<Hook::tolerates_disruptive_servers,
               requires { &Config::tolerates_disruptive_servers; }>();
    check_hook<Hook::serves, requires { &Config::serves; }>();
    check_hook<Hook::linearizable, requires { &Config::linearizable; }>();
    check_hook<Hook::advice, requires { &Config::advice; }>();
    check_hook<Hook::quorums, requires { &Config::quorums; }>();
    check_hook<Hook::unsafe_quorums, requires { &Config::unsafe_quorums; }>();
    check_hook<Hook::problem, requires { &Config::problem; }>();
    check_hook<Hook::misfit, requires { &Config::misfit; }>();
    check_hook<Hook::misfit_with, requires { &Config::misfit_with; }>();
    check_hook<Hook::capacity, requires { &Config::capacity; }>();
    check_hook<Hook::goals, requires { &P::goals; }>();
    check_hook<Hook::can_reach, requires { &Config::can_reach; }>();
    check_hook<Hook::account, requires(const P& node) { node.account(); }>();
    check_hook<Hook::remembers, requires(const P& node) { node.remembers(); }>();
    check_hook<Hook::connect, requires { &Config::connect; }>();
    check_hook<Hook::has_declared_failed, requires { &P::has_declared_failed; }>();
    check_hook<Hook::use_prompts, requires { &Config::use_prompts; }>();
    check_hook<Hook::notes, requires { &Config::notes; }>();
    check_hook<Hook::forwards, requires { P::forwards; }>();
    check_hook<Hook::misfit_member, requires { &Config::misfit_member; }>();
    check_hook<Hook::longest_round_trip, requires { &Config::longest_round_trip; }>();
    // clang-format on
  }

  static const Config& typed(const std::any& config) { return *std::any_cast<Config>(&config); }

  static std::unique_ptr<Process> make(const std::any& config) {
    return std::unique_ptr<Process>(new Hosted<P>(typed(config)));
  }
  static Duration inactivity_timeout(const std::any& config) {
    if constexpr (has<Hook::inactivity_timeout>) return typed(config).inactivity_timeout();
    return {1'000'000'000};
  }
  static void vary(std::any& config, Stream& random, Duration round_trip) {
    if constexpr (has<Hook::vary>) std::any_cast<Config>(&config)->vary(random, round_trip);
  }
  static bool tolerates_disruptive_servers(const std::any& config) {
    if constexpr (has<Hook::tolerates_disruptive_servers>) {
      return typed(config).tolerates_disruptive_servers();
    }
    return false;
  }
  static bool serves(const std::any& config, Operation operation) {
    if constexpr (has<Hook::serves>) {
      if (!typed(config).serves(operation)) return false;
    }
    return std::count(std::begin(P::operations), std::end(P::operations), operation) > 0;
  }
  static bool linearizable(const std::any& config, Operation operation) {
    if constexpr (has<Hook::linearizable>) return typed(config).linearizable(operation);
    return true;
  }
  static QuorumSystem quorums(const std::any& config) {
    if constexpr (has<Hook::quorums>) return typed(config).quorums;
    return quorum::Majority{};
  }
  static std::uint64_t capacity(const std::any& config) {
    if constexpr (has<Hook::capacity>) return typed(config).capacity();
    return 0;
  }
  static std::string misfit(const std::any& config, std::size_t members, std::size_t others) {
    if constexpr (has<Hook::unsafe_quorums>) {
      std::string why = quorum_misfit(typed(config).quorums, members, typed(config).unsafe_quorums);
      if (!why.empty()) return why;
    }
    if constexpr (has<Hook::misfit>) return typed(config).misfit(members);
    if constexpr (has<Hook::misfit_with>) return typed(config).misfit_with(others);
    return {};
  }
  static std::string connect(std::any& config, const Peers& peers) {
    if constexpr (has<Hook::connect>) return std::any_cast<Config>(&config)->connect(peers);
    return {};
  }
  static bool use_prompts(std::any& config, const SharedPrompts& prompts) {
    if constexpr (has<Hook::use_prompts>)
      return std::any_cast<Config>(&config)->use_prompts(prompts);
    return false;
  }
  static void notes(const std::any& config, const Peers& peers, Notes out) {
    if constexpr (has<Hook::notes>) typed(config).notes(peers, std::move(out));
  }
  template <class T>
  static std::span<const std::string_view> names_of(Type<T>) {
    return alternative_names<T>;
  }
  template <class... Ts>
  static std::span<const std::string_view> names_of(Type<std::variant<Ts...>>) {
    return alternative_names<Ts...>;
  }
  [[gnu::cold]] static std::vector<StateScalar> state_scalars() {
    std::vector<StateScalar> all;
    P::State::fields.each([&]<class S, class T>(const Field<S, T>& field) {
      if constexpr (NamedEnum<T>) {
        static constexpr auto words = enumerators(T{});
        all.push_back({field.name, {words.begin(), words.end()}});
      } else if constexpr (!Described<T> && !requires(T list) { list.emplace_back(); }) {
        all.push_back({field.name});
      }
    });
    return all;
  }
  static std::string misfit_member(const AlgorithmInfo& member) {
    if constexpr (has<Hook::misfit_member>) return Config::misfit_member(member);
    return {};
  }
  static Duration longest_round_trip(const std::any& config) {
    if constexpr (has<Hook::longest_round_trip>) return typed(config).longest_round_trip();
    return {};
  }
  static std::string advice(Operation operation) {
    if constexpr (has<Hook::advice>) return Config::advice(operation);
    return {};
  }
  static std::span<const GoalInfo> goals() {
    if constexpr (has<Hook::goals>) {
      static_assert(std::size(P::goals) <= most_goals, "a step keeps a bit for each goal");
      return P::goals;
    }
    return {};
  }
  static std::uint64_t open_goals(const std::any& config) {
    std::uint64_t open = ~std::uint64_t{0};
    if constexpr (has<Hook::can_reach>) {
      for (std::size_t goal = 0; goal < std::size(P::goals); ++goal) {
        if (!typed(config).can_reach(goal)) open &= ~(std::uint64_t{1} << goal);
      }
    }
    return open;
  }
};

}  // namespace ballast
