// An endpoint behind a real proxy; see ends.h.
#include <map>
#include <sstream>

#include "sim/extensions/programs/servers/ends.h"
#include "sim/extensions/programs/servers/wire.h"
#include "sim/protocol/host/wrapper.h"

namespace ballast::external {
namespace {

class HttpEndpoint final : public ProcessWrapper {
 public:
  using ProcessWrapper::ProcessWrapper;
  std::unique_ptr<Process> clone() const override { return std::make_unique<HttpEndpoint>(*this); }

  void start(StepContext& context) override {
    peers_.clear();
    inner_->start(context);
    finish_step(context);
  }
  void fire(std::uint32_t timer, StepContext& context) override {
    inner_->fire(timer, context);
    finish_step(context);
  }

  void deliver(NodeId from, PayloadRef payload, StepContext& context) override {
    if (!SocketBridge::takes(*context.pools, payload))
      return inner_->deliver(from, payload, context);
    const auto* segment = payload_as<StreamSegment>(*context.pools, payload);
    const SegmentKind kind = segment == nullptr ? SegmentKind::Reset : segment->kind;
    const ConnectionId id = context.connection;
    if (kind == SegmentKind::Connect) {
      peers_[id].end = {id, from, {kind, segment->to, segment->from, segment->port}};
    } else if (kind == SegmentKind::Close || kind == SegmentKind::Reset) {
      peers_.erase(id);
    } else if (peers_.contains(id)) {
      peers_[id].has_shut_down |= kind == SegmentKind::Shutdown;
      peers_[id].end.receive(context, segment->bytes);
      go_on(peers_[id], context);
    }
    finish_step(context);
  }

 private:
  static constexpr std::uint32_t backlog = 4096;
  struct Peer {
    WireEnd end;
    bool awaits_answer = false;
    bool keeps_alive = true;
    bool has_shut_down = false;
  };

  // Begins the connection's next request, or closes it. The ticket of a request is its connection.
  void go_on(Peer& peer, StepContext& context) {
    if (peer.awaits_answer) return;
    const auto message = peer.keeps_alive ? take_http_request(peer.end.unread) : std::nullopt;
    if (!message || !message->error.empty()) {
      if (!message && peer.keeps_alive && !peer.has_shut_down) return;
      peer.end.send(context, SegmentKind::Close);
      peers_.erase(ConnectionId(peer.end.id));
      return;
    }
    peer.awaits_answer = true;
    peer.keeps_alive = message->keeps_alive;
    Request request{{}, {Operation::work}};
    std::istringstream job{message->job};
    if (!(job >> request.id.client.value >> request.id.session >> request.id.sequence >>
          request.command.key >> request.command.work)) {
      request = {{peer.end.peer}, {Operation::read}};
    } else if (std::string mark; !(job >> mark)) {  // The client marks a job of a fixed size.
      request.command.count_attempt(context.proxy_calls->count_arrival(request.id));
    }
    hand_in(*inner_, peer.end.peer, request, {peer.end.peer, {peer.end.id.value}}, context);
  }

  // Turns the answers into bytes. A real proxy takes no other message, such as a load report.
  void finish_step(StepContext& context) {
    context.sockets->listen(context.self, 0, backlog);
    std::vector<Outgoing>& sends = context.effects->sends;
    for (std::size_t i = 0; i < sends.size(); ++i) {  // NOLINT: respond() may append
      const PayloadRef payload = sends[i].payload;
      const auto peer =
          peers_.find({static_cast<std::uint32_t>(context.pools->path_of(payload).ticket.value)});
      if (peer != peers_.end())
        respond(peer->second, context.pools->answers()[payload.slot].response.outcome, context);
      (*context.pools)[payload].release(payload.slot);
    }
    sends.clear();
  }

  void respond(Peer& peer, Outcome outcome, StepContext& context) {
    peer.end.send(
        context, SegmentKind::Data,
        formatted("HTTP/1.1 {}\r\nserved-by: {}\r\nconnection: {}\r\ncontent-length: 0\r\n\r\n",
                  outcome == Outcome::ok ? "200 OK" : "503 Service Unavailable",
                  to_text(context.self), peer.keeps_alive ? "keep-alive" : "close"));
    peer.awaits_answer = false;
    go_on(peer, context);
  }

  std::map<ConnectionId, Peer> peers_;
};

}  // namespace

std::unique_ptr<Process> with_http(std::unique_ptr<Process> endpoint) {
  return std::make_unique<HttpEndpoint>(std::move(endpoint));
}

}  // namespace ballast::external
