// The record that a run keeps of one client operation.
#pragma once

#include <cstdint>

#include "sim/protocol/fact.h"
#include "sim/protocol/request.h"

namespace ballast {

// An operation that has not returned, or whose client crashed, may take effect later or never.
struct ClientOperation {
  std::uint64_t number = 0;   // counts the invocations of all clients from 0
  std::uint64_t process = 0;  // Jepsen's process: a session gets a new one after an unknown outcome
  NodeId client;
  // The position in the replicated log, from 1, or 0 if unknown. This hint only saves a search.
  std::uint32_t slot = 0;
  RequestId request;
  Operation operation = Operation::read;
  Completion outcome = Completion::info;
  bool is_degraded = false;  // It has succeeded without an optional call.
  NodeId server;             // that answered, if the operation succeeded
  std::uint64_t key = 0;
  std::int64_t value = 0;     // written, proposed, added or enqueued
  std::int64_t expected = 0;  // by a cas
  std::int64_t result = 0;    // see Response
  Time invoked;
  Time returned = Time::max();  // when the client got a response or gave up

  bool is_open() const { return returned == Time::max(); }
  bool succeeded() const { return outcome == Completion::ok; }
  Request as_request() const { return {request, {operation, key, value, expected, 0}}; }
};

// A time in which a node was down.
struct Downtime {
  NodeId node;
  Time from;
  Time to = Time::max();
};

}  // namespace ballast
