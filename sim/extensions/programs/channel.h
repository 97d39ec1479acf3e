// A running program, as the protocol of the guide sees it. The channel of a program that speaks
// another protocol translates each line.
#pragma once

#include <map>
#include <memory>
#include <span>
#include <string_view>

#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/host/disk.h"
#include "sim/extensions/programs/host/socket_traffic.h"
#include "sim/extensions/programs/sdk/output.h"

namespace ballast::external {

class HostedIncarnation;

class Channel {
 public:
  virtual ~Channel() = default;
  // Sends an event and returns the answer, which lasts until the next call. Neither has a newline.
  // The first event is `hello`. A channel to the host also takes `crash` as the last event of an
  // incarnation; see `disk`. Throws ProgramError, after which only log(),
  // take_read_files() and take_sdk_messages() may be called.
  virtual std::string_view ask(std::string_view event) = 0;
  // A program with sockets gets the content of each event `socket` before that event, and may have
  // orders after any answer.
  virtual void hear(const SocketInput&) {}
  virtual SocketOrders take_socket_orders() { return {}; }
  // Returns the absolute paths of the machine's files that a hosted program has run or opened since
  // the last call. They differ between machines, so they are no part of an answer.
  virtual std::vector<std::string> take_read_files() { return {}; }
  // Returns the node's own files that a server has opened for reading since the last call, and
  // those that it has found missing. They are spelled as in FileChange::path.
  virtual std::vector<std::string> take_opened_paths() { return {}; }
  // Returns the assertions and events that the program has sent since the last call; see
  // sdk/messages.h.
  virtual std::vector<SdkMessage> take_sdk_messages() = 0;
  // For each pattern of `never_logs` by its name, returns the start of a line that has not ended,
  // and that the pattern forbids if it ends there.
  virtual std::map<std::string, std::string> doubtful_lines() const { return {}; }
  // Whether the last answer tells of a death by SIGKILL that Ballast has not ordered.
  virtual bool tells_of_kill() const { return false; }
  // Returns the present incarnation if the program has virtual time, and otherwise null.
  virtual HostedIncarnation* hosted() { return nullptr; }
  // Returns the real process of a program without virtual time.
  virtual int process_id() const { return 0; }
  // Whether the process can play another incarnation as a new one would.
  virtual bool is_reusable() const { return true; }
  // The program's standard error during the last event.
  virtual std::string_view log() const = 0;
  // The output that followed the last answer; a correct program has none.
  virtual std::string_view surplus() const { return {}; }
  // Throws ProgramError if the program cannot run at all, for a channel that answers `hello`
  // itself.
  virtual void probe() {}

  // A hosted program finds these files at `boot`, and leaves its cache here at `crash`.
  NodeDisk disk;
};

// Throws ProgramError.
std::unique_ptr<Channel> open_channel(const Launch& launch);

}  // namespace ballast::external
