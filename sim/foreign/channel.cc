#include "sim/foreign/channel.h"

#include "sim/foreign/maelstrom/bridge.h"

namespace ballast::foreign {
namespace {

class DirectChannel final : public Channel {
 public:
  explicit DirectChannel(const Launch& launch) : child_(launch) {}
  std::string_view ask(std::string_view event) override {
    child_.write_line(event);
    return child_.read_line();
  }
  std::string_view log() const override { return child_.log(); }
  std::string_view surplus() const override { return child_.unread(); }

 private:
  Child child_;
};

}  // namespace

std::span<const std::string_view> dialects() {
  static constexpr std::string_view names[] = {"ballast", maelstrom::dialect};
  return names;
}

std::unique_ptr<Channel> open_channel(const Launch& launch) {
  if (launch.speaks == maelstrom::dialect) return maelstrom::open_bridge(launch);
  return std::unique_ptr<Channel>(new DirectChannel(launch));
}

}  // namespace ballast::foreign
