// A protocol other than Ballast's own that programs may speak. A dialect registers itself.
#pragma once

#include <any>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/extensions/programs/channel.h"
#include "sim/load/dialect.h"
#include "sim/scenario/scenario.h"

namespace ballast::external {

// Each `config` is that of a group whose program speaks the dialect.
class Dialect : public ClientDialect {
 public:
  // The property that its check reports; see RegisterRunCheck.
  virtual std::string_view property() const = 0;

  // The values of the option `workload`.
  virtual std::span<const std::string_view> workloads() const = 0;
  // Reports every mistake in a group's options.
  virtual bool read_options(const Value& options, Reader& r) const = 0;
  // Fills in the workload's defaults. Returns why `linearizable` cannot judge it; empty if it can.
  virtual std::string fit(const std::any& config, Workload& workload) const = 0;

  bool pins_clients() const override { return true; }
  virtual std::unique_ptr<Process> make_server(std::unique_ptr<Process> program,
                                               std::uint32_t servers) const = 0;
  virtual std::unique_ptr<Process> make_client(const Scenario& scenario,
                                               const ClientSettings& settings) const = 0;
  // Throws ProgramError.
  virtual std::unique_ptr<Channel> open(const Launch& launch) const = 0;

 protected:
  Dialect();  // registers this object, which is defined at namespace scope
  ~Dialect() = default;
};

std::span<const Dialect* const> dialects();
// "ballast" and the names of the dialects.
std::vector<std::string_view> protocol_names();
// Null for Ballast's own protocol.
const Dialect* find_dialect(std::string_view name);

}  // namespace ballast::external
