// The log of the exchanges with programs; see scenarios/guide/reference/protocol.md.
#pragma once

#include <deque>
#include <string>

#include "sim/extensions/programs/program.h"
#include "sim/scenario/programs.h"

namespace ballast::external {

// Keeps the last exchanges with all programs, for program.log.
class ExchangeLog final : public ProgramLog, public Listener {
 public:
  void hear(const Exchange& exchange) override;
  std::string text() const override;

 private:
  std::deque<std::string> exchanges_;
  std::size_t bytes_ = 0;
  std::uint64_t left_out_ = 0;
};

// Makes the runs of the scenario tell the listener every exchange with a program.
void set_listener(Scenario& scenario, Listener& listener);

}  // namespace ballast::external
