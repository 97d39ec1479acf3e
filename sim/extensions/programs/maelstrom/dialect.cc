// Makes Maelstrom's protocol available to scenarios.
#include "sim/extensions/programs/dialect.h"

#include "sim/extensions/programs/maelstrom/bridge.h"
#include "sim/extensions/programs/maelstrom/harness.h"
#include "sim/extensions/programs/maelstrom/judge.h"

namespace ballast::maelstrom {
namespace {

class MaelstromDialect final : external::Dialect {
 public:
  MaelstromDialect() {}

 private:
  std::string_view name() const override { return dialect; }
  std::string_view property() const override { return maelstrom::property; }
  std::optional<Duration> client_latency() const override { return maelstrom::client_latency; }
  std::span<const MetricInfo> metrics() const override { return maelstrom::metrics; }

  std::span<const std::string_view> workloads() const override {
    static constexpr auto names = enumerators(WorkloadKind{});
    return names;
  }
  bool read_options(const Value& options, Reader& r) const override {
    Options checked;
    return maelstrom::read_options(options, checked, r);
  }
  std::string fit(const std::any& config, Workload& workload) const override {
    if (options_of(config)->workload != WorkloadKind::lin_kv) {
      return "of Maelstrom's workloads, linearizable applies only to lin-kv";
    }
    if (workload.operations.total() == 0 && !workload.script) {
      workload.operations = {.read = 1, .write = 1, .cas = 1};
    }
    return {};
  }

  std::unique_ptr<external::Channel> open(const external::Launch& launch) const override {
    return open_bridge(launch);
  }
  std::unique_ptr<Process> make_server(std::unique_ptr<Process> program,
                                       std::uint32_t servers) const override {
    return without_repeated_requests(std::move(program), servers);
  }
  std::unique_ptr<Process> make_client(const Scenario& scenario,
                                       const ClientSettings& settings) const override {
    return maelstrom::make_client(*options_of(scenario.groups.front().config), settings,
                                  scenario.network.latency);
  }

  std::optional<ClientMessage> translate(const Occurrence& message,
                                         const World& world) const override {
    const Call* call = find_call(world, message);
    if (call == nullptr) return std::nullopt;
    const bool is_error =
        world.pools()[message.payload].message_name(message.payload.slot) == "error";
    return ClientMessage{{call->id, call->command},
                         {is_error ? Outcome::failed : Outcome::ok, 0, {}},
                         call->is_final};
  }
  std::string history_members(const World& world, const RequestId& id,
                              bool succeeded) const override {
    return maelstrom::history_members(world, id, succeeded);
  }
};

const MaelstromDialect registered_dialect;

}  // namespace
}  // namespace ballast::maelstrom
