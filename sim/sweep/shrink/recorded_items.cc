#include "sim/sweep/shrink/recorded_items.h"

#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "sim/load/dialect.h"
#include "sim/run/run.h"

namespace ballast {
namespace {

class SendRecorder : public Recorder {
 public:
  OccurrenceMask wants() const override { return mask_of(OccurrenceKind::sent); }
};

// Records each client request when it is first sent.
class OperationRecorder final : public SendRecorder {
 public:
  explicit OperationRecorder(const Scenario& scenario, bool names_all_servers = false)
      : server_count_(scenario.server_count()),
        dialect_(scenario.dialect()),
        records_servers_(!scenario.has_pinned_clients() &&
                         (names_all_servers || dialect_ != nullptr ||
                          scenario.workload->final_reads || scenario.workload->spread_reads ||
                          scenario.workload->sticky || scenario.workload->read_back)) {}
  void see(const Occurrence& seen, const World& world) override {
    if (seen.node.value <= server_count_) return;
    const auto message = client_message(dialect_, seen, world);
    if (!message || message->is_final) return;
    const Request& request = message->request;
    if (!recorded_requests_.insert(request.id).second) return;
    operations.push_back(ScriptedOperation::of(world.local_time(seen.node),
                                               seen.node.value - server_count_, request.command));
    requests.push_back(request.id);
    if (!records_servers_) return;
    // A client with a program of its own sends each request to that, on the same node.
    operations.back().server = seen.peer == seen.node
                                   ? world.process(seen.node).named_server_of(request.id)
                               : message->server ? message->server
                                                 : seen.peer;
  }
  std::vector<ScriptedOperation> operations;
  std::vector<RequestId> requests;  // It has an element for each operation.

 private:
  std::uint32_t server_count_;
  const ClientDialect* dialect_;
  // In some workloads, a client's choice of a server depends on its earlier operations. The script
  // then names the server, so that removing one operation does not redirect the others.
  bool records_servers_;
  std::set<RequestId> recorded_requests_;
};

// Records the starts of a template's commands. Those with the key 0 begin or end every run, so a
// script neither lists them nor can do without them.
class StartRecorder final : public Recorder {
 public:
  OccurrenceMask wants() const override { return 0; }
  void see(const Occurrence&, const World&) override {}
  void line(const HistoryLine& line) override {
    const ClientOperation& op = *line.operation;
    if (!line.invocation || op.key == 0) return;
    starts.push_back(ScriptedOperation::of(op.invoked, 1, {op.operation, op.key}));
    starts.back().server = op.client;
  }
  std::vector<ScriptedOperation> starts;
};

// Records whether each message was lost, duplicated or delayed.
class FateRecorder final : public SendRecorder {
 public:
  explicit FateRecorder(MessageDelays delays) : records_delays_(delays == MessageDelays::record) {}
  void see(const Occurrence& seen, const World& world) override {
    if (seen.peer == seen.node) return;
    const std::string_view name = world.pools()[seen.payload].message_name(seen.payload.slot);
    const std::uint64_t nth = ++sent_by_link_and_type_[{seen.node, seen.peer, std::string(name)}];
    const Delivery& delivery = *seen.delivery;
    if (delivery.at[0] == Time::max()) return;  // TCP holds the message back.
    MessageSpec fate;
    fate.from = Selector::of({seen.node});
    fate.to = Selector::of({seen.peer});
    fate.message = name;
    fate.nth = nth;
    fate.lost = delivery.arrivals == 0;
    if (fate.lost &&
        (delivery.reason == DropReason::cut || delivery.reason == DropReason::unreachable))
      return;
    if (records_delays_ && delivery.arrivals > 0) fate.delay = delivery.at[0] - seen.at;
    if (delivery.arrivals > 1) fate.copy = delivery.at[delivery.arrivals - 1] - seen.at;
    if (fate.lost || fate.delay || fate.copy) fates.push_back(std::move(fate));
  }
  std::vector<MessageSpec> fates;

 private:
  bool records_delays_;
  std::map<std::tuple<NodeId, NodeId, std::string>, std::uint64_t> sent_by_link_and_type_;
};

}  // namespace

std::vector<ScriptedOperation> record_operations(const Scenario& scenario) {
  if (scenario.has_template()) {
    StartRecorder recorder;
    run(scenario, demands_of(scenario), {.recorder = &recorder});
    return std::move(recorder.starts);
  }
  OperationRecorder recorder(scenario);
  run(scenario, demands_of(scenario), {.recorder = &recorder});
  return std::move(recorder.operations);
}

std::vector<ScriptedOperation> record_named_operations(const Scenario& scenario,
                                                       const Sentence& finding) {
  OperationRecorder recorder(scenario, /*names_all_servers=*/true);
  run(scenario, demands_of(scenario), {.recorder = &recorder});
  std::vector<ScriptedOperation> named;
  for (std::size_t i = 0; i < recorder.operations.size(); ++i) {
    if (finding.mentions(recorder.requests[i])) named.push_back(recorder.operations[i]);
  }
  return named;
}

std::vector<MessageSpec> record_message_fates(const Scenario& scenario, MessageDelays delays) {
  FateRecorder recorder(delays);
  run(scenario, demands_of(scenario), {.recorder = &recorder});
  return std::move(recorder.fates);
}

}  // namespace ballast
