// The pager receives pages on behalf of the operator, and holds the dead man's switch.

#include <set>

#include "algorithms/monitoring/config.h"
#include "algorithms/monitoring/messages.h"
#include "sim/protocol/register.h"

namespace ballast::monitoring {

namespace {

BALLAST_ENUM(PagerTimer, watchdog);

// Invariants:
//   - The pager acknowledges every copy of a page, and tells the operator only if its id is new.
//   - seen_ only grows. A crash may lose its unflushed ids, and a retry is then told again.
//   - Between two crashes, DeadMansSwitch fires and resolves in turn.
class Pager : public Algorithm {
 public:
  static constexpr std::string_view name = "pager";
  static constexpr std::string_view summary =
      "Receives the pages of monitors, and raises an alert of its own when they fall silent.";
  static constexpr bool uses_members = false;
  using Config = PagerConfig;
  using Message = monitoring::Message;
  using Record = std::variant<PageAck>;
  using Timer = PagerTimer;
  enum Unhandled { on_write_error, on_connection_error };
  struct State {
    bool monitors_silent = false;
    BALLAST_DESCRIBE(State, monitors_silent);
  };

  explicit Pager(const Config& config) : config_(config) {}

  void on_recover(const Record& record) { seen_.insert(std::get<PageAck>(record).id); }
  void on_start(Step<Pager>& step) {
    for (const Expectation& e : config_.expect) {
      step.observe_ahead(AlertExpected{{Blob(e.alert), e.node}, e.fault, e.once, e.within});
    }
    if (!config_.watchdog.empty()) step.set_timer(Timer::watchdog, config_.watchdog_timeout);
  }
  void on_message(NodeId from, const Message& message, Step<Pager>& step) {
    const auto* page = std::get_if<Page>(&message);
    if (page == nullptr) return;
    const PageAck ack{page->id};
    if (seen_.insert(ack.id).second) {
      step.persist(ack);
      tell(*page, step);
    }
    step.send_ahead(from, ack);
  }
  void on_timer(Timer, Step<Pager>& step) { set_switch(!config_.watchdog.empty(), step); }
  void on_request(const Request& request, Step<Pager>& step) {
    step.reply(request.id, {Outcome::failed, 0, {}});
  }
  State state() const { return state_; }

 private:
  void tell(const Page& page, Step<Pager>& step) {
    bool first = true;
    const auto tell_one = [&](const Labels& alert, News news) {
      if (alert["alertname"] != config_.watchdog) {
        step.observe_ahead(Paged{AlertId::of(alert), news, std::exchange(first, false)});
      } else if (news != News::resolved) {
        set_switch(false, step);
        step.set_timer(Timer::watchdog, config_.watchdog_timeout);
      }
    };
    for (const Labels& alert : page.firing) {
      tell_one(alert, contains(page.repeated, alert) ? News::repeated : News::firing);
    }
    for (const Labels& alert : page.resolved) tell_one(alert, News::resolved);
  }

  void set_switch(bool silent, Step<Pager>& step) {
    if (std::exchange(state_.monitors_silent, silent) == silent) return;
    step.observe_ahead(
        Paged{{Blob(dead_mans_switch), {}}, silent ? News::firing : News::resolved, true});
  }

  Config config_;
  State state_;
  std::set<std::uint64_t> seen_;
};

const Register<Pager> pager_algorithm;

}  // namespace

}  // namespace ballast::monitoring
