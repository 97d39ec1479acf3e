// An agent is code that an algorithm installs on other servers, such as a monitor's exporter. The
// algorithms of those servers need no change.
#pragma once

#include <any>
#include <memory>
#include <string_view>
#include <utility>

#include "sim/base/clone_ptr.h"
#include "sim/protocol/process.h"

namespace ballast {

// A process around a server's main process. Forwards every call that a subclass does not override.
class ProcessWrapper : public Process {
 public:
  explicit ProcessWrapper(std::unique_ptr<Process> main) : main_(std::move(main)) {}

  std::uint32_t timer_count() const override { return main_->timer_count(); }
  std::string_view timer_name(std::uint32_t timer) const override {
    return main_->timer_name(timer);
  }
  void reseed(std::uint64_t seed) override { main_->reseed(seed); }
  std::uint64_t journal_size() const override { return main_->journal_size(); }
  void drop_before(std::uint64_t record) override { main_->drop_before(record); }
  std::uint64_t first_record() const override { return main_->first_record(); }
  std::uint64_t journal_bytes() const override { return main_->journal_bytes(); }
  bool mutate_record(std::uint64_t index, Stream& draws) override {
    return main_->mutate_record(index, draws);
  }
  void overwrite_record(std::uint64_t onto, std::uint64_t from) override {
    main_->overwrite_record(onto, from);
  }
  bool remembers() const override { return main_->remembers(); }
  std::string_view algorithm() const override { return main_->algorithm(); }
  std::optional<Account> account() const override { return main_->account(); }
  bool holds(const Account& stated) const override { return main_->holds(stated); }
  std::uint64_t state_digest() const override { return main_->state_digest(); }
  void write_state(JsonWriter& w) const override { main_->write_state(w); }
  void add_state_to(NormalisedState& shape) const override { main_->add_state_to(shape); }
  std::string_view record_name(std::uint64_t index) const override {
    return main_->record_name(index);
  }
  void write_record(std::uint64_t index, JsonWriter& w) const override {
    main_->write_record(index, w);
  }

 protected:
  ClonePtr<Process> main_;
};

// Returns `server`, wrapped if the node needs the agent. Is called for each server and each group
// of the installing algorithm. `config` holds that group's options, after Hook::connect.
using InstallAgent = std::unique_ptr<Process> (*)(std::unique_ptr<Process> server, NodeId node,
                                                  const std::any& config);

// Null if the algorithm has no agent.
InstallAgent find_agent(std::string_view algorithm);

// Define one at namespace scope.
struct RegisterAgent {
  RegisterAgent(std::string_view algorithm, InstallAgent install);
};

}  // namespace ballast
