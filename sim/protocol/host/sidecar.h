// A node runs its main process and any number of sidecars, as Consul's agent and an exporter run
// beside a service. They share the node's clock, CPU, links and crashes.
//
// A sidecar is an ordinary algorithm without records. It gets the messages of its own Message type,
// its members are all servers, and its effects never wait for the flushes of the main process. It
// has the first two of these members or lists them as Unhandled (algorithm.h), and may have the
// others:
//
//   void on_main_step(const MainStep&)        sees each step of the processes inside it
//   void on_main_flush(Duration)              hears how long each flush of the journal took
//   static bool handles(const Message&)       leaves the other messages to the main process
//   bool has_declared_failed(NodeId) const    answers Step::suspects() of the main process
//
// A scenario names its `failure_detector`. Other sidecars come from AlgorithmConfig::sidecar(),
// which calls make_sidecar().
#pragma once

#include <memory>
#include <vector>

#include "sim/protocol/host/process.h"

namespace ballast {

// The journal, the visible state and the coverage goals of the result are those of `main`.
std::unique_ptr<Process> with_sidecar(std::unique_ptr<Process> main,
                                      std::unique_ptr<Process> sidecar,
                                      std::shared_ptr<const std::vector<NodeId>> servers);

}  // namespace ballast
