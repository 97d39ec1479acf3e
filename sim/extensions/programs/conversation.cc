#include "sim/extensions/programs/conversation.h"

#include <algorithm>

#include "sim/base/cancellation.h"
#include "sim/base/work_meter.h"
#include "sim/extensions/programs/costs.h"

namespace ballast::external {
namespace {

constexpr std::size_t longest_transcript = std::size_t{64} << 20;

void expect_same(std::string_view event, std::string_view first, std::string_view second) {
  if (first == second) return;
  // Long answers are quoted from shortly before the difference.
  const auto common = static_cast<std::size_t>(
      std::mismatch(first.begin(), first.end(), second.begin(), second.end()).first -
      first.begin());
  const std::size_t from = common < 200 ? 0 : common - 100;
  const std::string dots = from == 0 ? "" : "...";
  throw ProgramError{not_deterministic,
                     {},
                     ": to the event " + excerpt(event) + " one process answered " + dots +
                         excerpt(first.substr(from)) + " and another " + dots +
                         excerpt(second.substr(from)) + "; the usual causes are " +
                         std::string(usual_causes)};
}

std::string_view ask_channel(Channel& channel, std::string_view event,
                             const std::optional<SocketInput>& input) {
  count_work(work_of::answer);
  if (input) channel.hear(*input);
  return channel.ask(event);
}

// Estimates the size of a SocketInput or a SocketOrder, in the same way on every machine.
template <class Traffic>
std::uint64_t bytes_of_traffic(const Traffic& traffic) {
  constexpr std::uint64_t header_bytes = 100;
  if (const auto* udp = std::get_if<PeerDatagram>(&traffic))
    return header_bytes + udp->datagram.bytes.size();
  const auto* data = std::get_if<LinkSegment>(&traffic);
  return header_bytes + (data != nullptr ? data->segment.bytes.size() : 0);
}

}  // namespace

Conversation::Conversation(const Settings& settings)
    : program_(*settings.program),
      listener_(program_.server() == nullptr ? settings.listener
                                             : nullptr),  // a server has its own log
      check_determinism_(settings.check_determinism) {}

// Like an observer, the listener stays with the original.
Conversation::Conversation(const Conversation& other)
    : program_(other.program_),
      listener_(nullptr),
      check_determinism_(other.check_determinism_),
      disk_(other.disk_),
      transcript_(other.transcript_),
      socket_traffic_(other.socket_traffic_),
      bytes_of_incarnation_(other.bytes_of_incarnation_),
      bytes_(other.bytes_),
      read_files_(other.read_files_),
      opened_paths_(other.opened_paths_) {}

std::string_view Conversation::ask(NodeId node, std::string_view event,
                                   std::optional<SocketInput> input) {
  throw_if_cancelled();
  // Whether an idle process is at hand depends on other runs, so that must not change the count.
  // The Stepper counts the processes of a hosted program.
  if (!channel_ && !program_.hello().reuse && !program_.is_hosted()) count_work(work_of::process);
  std::string_view answer;
  try {
    answer = ask_patiently(event, input);
  } catch (const Cancelled&) {
    abandon();  // The process still owes its answer, so no other run may take it over.
    throw;
  } catch (ProgramError& error) {
    if (listener_ != nullptr) listener_->hear({node, event, {}, channel_ ? channel_->log() : ""});
    collect_read_files();
    if (error.timed_out) {
      count_work(work_of::silence(program_.launch().timeout));
      error.evidence += "; the event was " + excerpt(event);
    }
    throw;
  }
  if (listener_ != nullptr) listener_->hear({node, event, answer, channel_->log()});
  collect_read_files();
  orders_ = channel_->take_socket_orders();
  SocketTraffic traffic{std::move(input), orders_};
  if (check_determinism_) {
    // A new process also reveals state that leaks from one incarnation into the next.
    if (!twin_) twin_ = caught_up(program_.start());
    repeat(*twin_, event, answer, traffic);
  }
  remember(event, answer, std::move(traffic));
  return answer;
}

void Conversation::collect_read_files() {
  if (!channel_) return;
  for (std::string& path : channel_->take_read_files()) read_files_.insert(std::move(path));
  for (std::string& path : channel_->take_opened_paths()) opened_paths_.insert(std::move(path));
}

bool Conversation::is_too_long() const { return bytes_of_incarnation_ > longest_transcript; }

void Conversation::remember(std::string_view event, std::string_view answer,
                            SocketTraffic traffic) {
  std::uint64_t bytes = event.size() + answer.size();
  if (traffic.input) bytes += bytes_of_traffic(*traffic.input);
  for (const SocketOrder& order : traffic.orders) bytes += bytes_of_traffic(order);
  bytes_ += bytes;
  bytes_of_incarnation_ += bytes;
  if (is_too_long()) {
    // Nothing can be caught up any more. An assignment would keep the memory of the text.
    std::string().swap(transcript_);
    return socket_traffic_.clear();
  }
  if (traffic.input || !traffic.orders.empty())
    socket_traffic_.emplace_hint(socket_traffic_.end(), transcript_.size(), std::move(traffic));
  transcript_.append(event) += '\n';
  transcript_.append(answer) += '\n';
}

void Conversation::repeat(Channel& channel, std::string_view event, std::string_view answer,
                          const SocketTraffic& traffic) {
  expect_same(event, answer, ask_channel(channel, event, traffic.input));
  channel.take_sdk_messages();  // The node has heard them from the first process.
  const SocketOrders orders = channel.take_socket_orders();
  if (digest(orders) != digest(traffic.orders))
    expect_same(event, to_json(traffic.orders), to_json(orders));
}

// Somebody may have stopped or killed a correct program, so a hang or a SIGKILL must happen twice.
std::string_view Conversation::ask_patiently(std::string_view event,
                                             const std::optional<SocketInput>& input) {
  try {
    if (!channel_) channel_ = caught_up(program_.take());
    const std::string_view answer = ask_channel(*channel_, event, input);
    if (!channel_->tells_of_kill() || is_too_long()) return answer;
  } catch (const ProgramError& error) {
    if (!(error.timed_out || error.may_be_killed()) || is_too_long()) throw;
  }
  channel_.reset();
  channel_ = caught_up(program_.start());
  return ask_channel(*channel_, event, input);
}

std::unique_ptr<Channel> Conversation::caught_up(std::unique_ptr<Channel> channel) const {
  if (is_too_long())
    throw ProgramError{{"too_long_to_copy",
                        "an incarnation of over 64 MiB of events and answers cannot be copied"}};
  if (disk_) channel->disk = *disk_;
  for (std::string_view rest = transcript_; !rest.empty();) {
    throw_if_cancelled();
    const auto traffic = socket_traffic_.find(transcript_.size() - rest.size());
    const std::string_view event = take_line(rest);
    repeat(*channel, event, take_line(rest),
           traffic != socket_traffic_.end() ? traffic->second : SocketTraffic());
  }
  return channel;
}

// Other surplus is reported as the answer to the next event, which does not depend on timing.
void Conversation::expect_silence() const {
  std::string_view surplus = channel_->surplus();
  if (!surplus.starts_with('{')) return;
  throw ProgramError{
      {"two_answers", "the program answered one event with two lines"},
      {},
      "; all effects belong into one answer, but it went on with " + excerpt(take_line(surplus))};
}

void Conversation::end() {
  if (channel_) channel_->disk = {};
  if (channel_) program_.give_back(std::move(channel_));
  twin_.reset();
  disk_.reset();
  transcript_.clear();
  socket_traffic_.clear();
  bytes_of_incarnation_ = 0;
}

void Conversation::abandon() {
  channel_.reset();
  twin_.reset();
}

}  // namespace ballast::external
