// The events and answers of one incarnation of a node, and the process that has seen them.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "sim/extensions/programs/program.h"

namespace ballast::external {

// The rule that two different answers to the same events break, and what usually lies behind it.
constexpr StepRule not_deterministic{"not_deterministic", "the program is not deterministic"};
constexpr std::string_view usual_causes =
    "the real clock, the order of a hash map, a random generator without the seed of `boot`, "
    "threads, or state that survives `boot`";

// A process cannot be copied. A copy of a conversation therefore takes another process when it is
// first asked, and replays the incarnation to it.
class Conversation {
 public:
  explicit Conversation(const Settings& settings);
  Conversation(const Conversation& other);
  Conversation& operator=(const Conversation&) = delete;
  ~Conversation() { end(); }

  // Returns the answer, which lasts until the next call. Throws ProgramError.
  std::string_view ask(NodeId node, std::string_view event, std::optional<SocketInput> input = {});
  // Gives the incarnation its files, before its first event.
  void mount(NodeDisk disk) { disk_ = std::make_shared<const NodeDisk>(std::move(disk)); }
  // Returns the orders that belong to the last answer.
  SocketOrders take_socket_orders() { return std::exchange(orders_, {}); }
  // Returns the SDK messages that came with the last answer, or before the last error.
  std::vector<SdkMessage> take_sdk_messages() {
    return channel_ ? channel_->take_sdk_messages() : std::vector<SdkMessage>();
  }
  // Throws ProgramError if a second answer has followed the last one.
  void expect_silence() const;
  // Returns the process of the incarnation. A copy has none until it is asked.
  Channel* channel() const { return channel_.get(); }
  // The bytes of all events and answers, in all incarnations.
  std::uint64_t bytes() const { return bytes_; }
  // The files of this machine that the program has read, in all incarnations.
  const std::set<std::string>& read_files() const { return read_files_; }
  // Collects Channel::take_opened_paths(), since the last call of forget_opened_paths().
  const std::set<std::string>& opened_paths() const { return opened_paths_; }
  void forget_opened_paths() { opened_paths_.clear(); }
  // Ends the incarnation, and leaves the process to another one.
  void end();
  // Kills the process, which a mistake has left in an unknown state.
  void abandon();

 private:
  // What has travelled beside one event and its answer.
  struct SocketTraffic {
    std::optional<SocketInput> input;
    SocketOrders orders;
  };

  std::string_view ask_patiently(std::string_view event, const std::optional<SocketInput>& input);
  void remember(std::string_view event, std::string_view answer, SocketTraffic traffic);
  // Throws ProgramError unless the channel gives the same answer and the same orders.
  static void repeat(Channel& channel, std::string_view event, std::string_view answer,
                     const SocketTraffic& traffic);
  void collect_read_files();
  bool is_too_long() const;
  std::unique_ptr<Channel> caught_up(std::unique_ptr<Channel> channel) const;

  const Program& program_;
  Listener* listener_;
  bool check_determinism_;
  std::shared_ptr<const NodeDisk> disk_;  // Only a hosted program has one.
  std::string transcript_;                // events and answers, a line for each
  // The key is the offset of an event in transcript_. Most programs have no such traffic.
  std::map<std::size_t, SocketTraffic> socket_traffic_;
  SocketOrders orders_;
  std::uint64_t bytes_of_incarnation_ = 0;
  std::uint64_t bytes_ = 0;
  std::set<std::string> read_files_;
  std::set<std::string> opened_paths_;
  std::unique_ptr<Channel> channel_;
  std::unique_ptr<Channel> twin_;  // with check_determinism
};

}  // namespace ballast::external
