// A policy picks the endpoint for each request. Each policy is a small copyable class in one file
// of policies/, and registers itself with one line:
//
//   struct Random final : PolicyOf<Random> {
//     static constexpr std::string_view name = "random";
//     static constexpr std::string_view summary = "Each endpoint equally likely.";
//     static constexpr std::string_view source = "Envoy, load_balancers.rst";
//     static constexpr PickRule rule = PickRule::random;  // the promise that checks verify
//     static constexpr auto fields = Fields{};  // its state, described
//
//     const Candidate& pick(const Pick& p) override {
//       return p.candidates[p.choose(p.candidates.size())];
//     }
//   };
//   const RegisterPolicy<Random> registered;
//
// A policy with options derives from PolicyOf<Self, Options> and inherits its constructor.
// `ballast new policy` writes an example. The class Policy lists the optional hooks. Mark each with
// `override`, so that the compiler rejects a misspelt one.
#pragma once

#include <any>
#include <concepts>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "algorithms/balancing/candidates.h"
#include "algorithms/balancing/inference/prompt.h"
#include "algorithms/balancing/load_report.h"
#include "sim/base/clone_ptr.h"
#include "sim/base/describe.h"
#include "sim/base/read.h"
#include "sim/base/type_info.h"
#include "sim/protocol/fact.h"
#include "sim/protocol/notes.h"

namespace ballast::balancing {

// A policy's only source of randomness. Forwards to Step::choose.
class RandomSource {
 public:
  template <class Step>
    requires(!std::derived_from<Step, RandomSource>)
  explicit RandomSource(Step& step)
      : step_(&step),
        choose_([](void* s, std::uint64_t n) { return static_cast<Step*>(s)->choose(n); }) {}
  // Returns a random number from 0 to n - 1. REQUIRES n > 0.
  std::uint64_t choose(std::uint64_t n) const { return choose_(step_, n); }

 private:
  void* step_;
  std::uint64_t (*choose_)(void* step, std::uint64_t n);
};

// Holds what a policy knows in addition if the workload sends prompts to inference servers.
struct InferenceView {
  // An engine is one inference server.
  struct Engine {
    // The latest report may be stale (see Change::poll_engines_every()), so `sent_since` counts the
    // requests that the balancer has sent since it arrived.
    EngineReport report;
    std::uint32_t sent_since = 0;
  };
  Prompt prompt;
  PromptText text;
  // The index is Candidate::endpoint.
  std::vector<Engine> engines;
};

// The input of one pick.
struct Pick : RandomSource {
  // REQUIRES a candidate; `step`, and what `offered` views, outlive the pick.
  template <class Step>
  Pick(Candidates offered, Step& step, std::vector<std::uint32_t>* report_targets = nullptr)
      : RandomSource(step), candidates(offered), load_report_targets(report_targets) {}
  // The same pick, restricted to some of the candidates.
  Pick(const Pick& whole, Candidates part) : Pick(whole) { candidates = part; }

  // The candidates are the endpoints that are up, in ascending order.
  Candidates candidates;
  // The time comes from the balancer's monotonic clock.
  Time now;
  // Hash policies read the key as a number, or as the bytes that the real product would hash. The
  // options hash_on and key_form select them.
  std::uint64_t key = 0;
  std::string_view key_text;
  // Gives the size of the request; see Command::work.
  std::uint64_t work = 0;
  // Counts the picks that were rejected just now, plus the earlier attempts of the request unless
  // the option retry_to is `anew`.
  std::uint32_t attempt = 0;
  // A nonzero entry marks an endpoint to avoid, for example because it is full or has had this
  // request. The span may be empty, and always allows at least one candidate. A policy may ignore
  // it; the balancer then asks again, and finally picks by itself.
  std::span<const std::uint8_t> excluded;
  std::vector<std::uint32_t>* load_report_targets = nullptr;
  // This is null unless the workload sends prompts.
  const InferenceView* inference = nullptr;

  bool allows(const Candidate& each) const { return excluded.empty() || !excluded[each.endpoint]; }

  // Both are all zeros for a plain job.
  Prompt prompt() const { return inference ? inference->prompt : Prompt{}; }
  InferenceView::Engine engine(const Candidate& of) const {
    return inference ? inference->engines[of.endpoint] : InferenceView::Engine{};
  }

  // Asks this endpoint for a LoadReport, which arrives later through reported().
  void ask_for_load_report(std::uint32_t endpoint) const {
    if (load_report_targets != nullptr) load_report_targets->push_back(endpoint);
  }
};

// An endpoint, whether it is up or not.
struct Host {
  NodeId node;
  // Slow start does not change this weight, unlike that of a Candidate.
  std::uint64_t weight = 1;
  bool up = true;
  // The address comes from the option `addresses`, and is empty without it.
  std::string_view address = {};
};

// The current endpoints. A policy receives this before its first pick, and again whenever health or
// weights change.
struct Change : RandomSource {
  template <class Step>
  Change(std::span<const Host> all, Candidates up, NodeId balancer, Step& step)
      : RandomSource(step), hosts(all), candidates(up), self(balancer) {}
  // The same change, restricted to some of the endpoints; the others count as down.
  Change(const Change& whole, std::span<const Host> all, Candidates part) : Change(whole) {
    hosts = all;
    candidates = part;
  }

  // The index is Candidate::endpoint.
  std::span<const Host> hosts;
  Candidates candidates;
  // Identifies the balancer that owns the policy.
  NodeId self;
  Time now;
  // A candidate's weight is the configured weight times this, or less during slow start.
  std::uint64_t weight_multiplier = 1;
  Duration* engine_poll_interval = nullptr;

  // Makes the balancer ask all inference servers for an EngineReport this often.
  void poll_engines_every(Duration interval) const {
    if (engine_poll_interval != nullptr) *engine_poll_interval = interval;
  }
};

// The end of an attempt at an endpoint.
struct Finish {
  std::uint32_t endpoint = 0;
  Time now;
  // The latency counts from the moment at which the attempt was sent.
  Duration latency;
  // An attempt is good only if the endpoint answered with success.
  bool good = true;
  // A cancelled attempt says nothing about the endpoint. For example, another copy of the request
  // was answered first, or the answer was a redirect.
  bool cancelled = false;
  // Holds the balancer's option max_fails if this failure counts towards it, and 0 otherwise.
  std::uint32_t max_fails = 0;
};

// The weights that a policy reads: none, the configured ones of the hosts, or the current ones of
// the candidates, which slow start lowers.
enum class Weighing : std::uint8_t { none, configured, current };

// The properties of requests that a policy reads: none, only their keys, or also their number and
// their outcomes.
enum class PolicyInput : std::uint8_t { nothing, keys, anything };

// The interface between a balancer and its policy.
class Policy {
 public:
  virtual ~Policy() = default;

  // Returns one of p.candidates.
  virtual const Candidate& pick(const Pick& p) = 0;

  // Optional hooks. By default they do nothing.
  virtual void changed(const Change& change);
  virtual void finished(const Finish& finish);
  virtual void reported(std::uint32_t endpoint, const LoadReport& report, Time now);
  // Explains why the options do not fit this many endpoints of this total weight; empty if they do.
  virtual std::string validate(std::size_t endpoints, std::uint64_t weight) const;
  // Each endpoint's share of the hash ring in millionths; empty for a policy without a ring.
  virtual std::vector<std::uint64_t> ring_shares(std::span<const Host> hosts) const;
  // The default is `current`. With another value, slow start is off and unused weights get a note.
  virtual Weighing weighing() const;
  virtual PolicyInput input() const { return PolicyInput::anything; }
  // Whether the key alone decides the pick while all endpoints are idle.
  virtual bool hashes() const { return input() == PolicyInput::keys; }
  // If not, `"retry_to": "redispatch"` picks the same endpoint again for as long as that is up.
  virtual bool can_redispatch() const { return true; }

  // PolicyOf supplies these.
  virtual std::unique_ptr<Policy> clone() const = 0;
  virtual PickRule rule() const = 0;
  virtual std::uint64_t digest() const = 0;
};

struct NoOptions {
  static constexpr auto fields = Fields{};
};

// The base class of the policy Self, whose options are the described struct O.
template <class Self, class O = NoOptions>
class PolicyOf : public Policy {
 public:
  PolicyOf() = default;
  explicit PolicyOf(const O& given) : options(given) {}

  std::unique_ptr<Policy> clone() const final {
    return std::unique_ptr<Policy>(new Self(static_cast<const Self&>(*this)));
  }
  PickRule rule() const final { return Self::rule; }
  std::uint64_t digest() const final { return ballast::digest(static_cast<const Self&>(*this)); }

  O options;
};

// A policy by name, with its options, as a scenario chooses it: "random", or
// {"least_request": {"choices": 3}}. read() accepts the names that are registered.
struct PolicyChoice {
  // `text` is the name of the policy. Empty options stand for its defaults.
  std::string text;
  std::any options = {};
};
bool read(const Value& v, PolicyChoice& out, Reader& r, const Limits& limits = {});
TypeInfo make_type_info(Type<PolicyChoice>, const Limits&);
void write_json(JsonWriter& w, const PolicyChoice& v);

inline void fold(Fingerprint& f, const ClonePtr<Policy>& policy) { f.fold(policy->digest()); }

// Returns a new policy with these options, or null if no policy has this name.
std::unique_ptr<Policy> make_policy(const PolicyChoice& choice);
// Leads the walk of sim/protocol/notes.h into the options of the policy.
void note_unused(const Notes& notes, std::string_view name, const PolicyChoice& choice,
                 const Peers& peers, const PolicyChoice& usual);
// The names of all policies, sorted.
std::vector<std::string_view> policy_names();

// A registered policy. `source` cites the paper or the program that it follows.
struct PolicyEntry {
  std::string_view name;
  std::string_view summary;
  std::string_view source;
  ConfigSpec (*options)() = nullptr;
  NoteUnused note_unused = nullptr;
  std::unique_ptr<Policy> (*make)(const std::any& options) = nullptr;
  // A policy may declare static members with these two names; see CatalogueEntry.
  std::string_view products = {};
  std::string_view topic = {};
};
void register_policy(const PolicyEntry& entry);

template <std::derived_from<Policy> P>
struct RegisterPolicy {
  using Options = decltype(P::options);

  RegisterPolicy() {
    PolicyEntry entry{
        P::name, P::summary, P::source, &config_spec<Options>, &note_unused_in<Options>, &make};
    if constexpr (requires { P::products; }) entry.products = P::products;
    if constexpr (requires { P::topic; }) entry.topic = P::topic;
    register_policy(entry);
  }

  static std::unique_ptr<Policy> make([[maybe_unused]] const std::any& given) {
    if constexpr (std::same_as<Options, NoOptions>) {
      return std::unique_ptr<Policy>(new P());
    } else {
      const auto* options = std::any_cast<Options>(&given);
      return std::unique_ptr<Policy>(new P(options ? *options : Options{}));
    }
  }
};

}  // namespace ballast::balancing
