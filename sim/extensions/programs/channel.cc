#include "sim/extensions/programs/channel.h"

#include "sim/extensions/programs/dialect.h"
#include "sim/extensions/programs/host/threaded.h"
#include "sim/extensions/programs/sdk/output.h"
#include "sim/extensions/programs/servers/server_channel.h"
#include "sim/replay/commands/debugger.h"

namespace ballast::external {
namespace {

class DirectChannel final : public Channel {
 public:
  explicit DirectChannel(const Launch& launch) : child_(launch, sdk_folder_.offered_to({})) {}
  std::string_view ask(std::string_view event) override {
    if (Debugger::awaits_program()) Debugger::take_program({{child_.pid()}});
    child_.write_line(event);
    return child_.read_line();
  }
  std::string_view log() const override { return child_.log(); }
  int process_id() const override { return child_.pid(); }
  std::string_view surplus() const override { return child_.unread(); }
  std::vector<SdkMessage> take_sdk_messages() override {
    std::vector<SdkMessage> messages = sdk_folder_.take();
    has_used_sdk_ |= !messages.empty();
    return messages;
  }
  // An SDK reports each result only once in a process, so a later run would hear nothing.
  bool is_reusable() const override { return surplus().empty() && !has_used_sdk_; }

 private:
  SdkFolder sdk_folder_;
  bool has_used_sdk_ = false;
  Child child_;
};

}  // namespace

std::unique_ptr<Channel> open_channel(const Launch& launch) {
  if (const Dialect* dialect = find_dialect(launch.protocol)) return dialect->open(launch);
  if (!launch.server.empty()) return open_server_channel(launch);
  if (launch.threads) return open_threaded_channel(launch);
  return std::unique_ptr<Channel>(new DirectChannel(launch));
}

}  // namespace ballast::external
