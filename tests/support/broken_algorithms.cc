// Algorithms and checks that throw or hang, to test how such bugs are reported.
#include <array>
#include <map>
#include <stdexcept>
#include <string>
#include <variant>

#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/meter.h"
#include "sim/protocol/register.h"

namespace ballast {
namespace {

// The base of the broken algorithms, which never answer a client.
struct Broken : Algorithm {
  static constexpr std::array operations = {Operation::work};
  enum Unhandled { on_start, on_connection_error };
};

// Looks up a key that is not there.
struct Thrower : Broken {
  static constexpr std::string_view name = "thrower";
  static constexpr std::string_view summary = "Throws an exception on the first request.";
  void on_request(const Request& request, Step<Thrower>& step) {
    step.reply(request.id, {Outcome::ok, sessions_.at(request.id.client), {}});
  }
  std::map<NodeId, std::int64_t> sessions_;
};

struct Looper : Broken {
  static constexpr std::string_view name = "looper";
  static constexpr std::string_view summary = "Never returns from the first request.";
  void on_request(const Request&, Step<Looper>&) {
    for (volatile bool waiting = true; waiting;) continue;
  }
};

struct Voter : Broken {
  static constexpr std::string_view name = "voter";
  static constexpr std::string_view summary = "Starts a term on each request.";
  void on_request(const Request&, Step<Voter>& step) { step.observe(TermStarted{{1}}); }
};

struct Accountant : Broken {
  static constexpr std::string_view name = "accountant";
  static constexpr std::string_view summary = "Throws an exception in account().";
  void on_request(const Request&, Step<Accountant>&) {}
  ReportedState account() const { throw std::out_of_range("no account"); }
};

// Throws in the function that has the name of its group.
class ThrowingCheck final : public Checker {
 public:
  explicit ThrowingCheck(const Group& group) : where_(group.name) {}
  void subscribe(Subscriptions& to) override { to.subscribe<TermStarted>(this); }
  void on(const TermStarted&, const StatedFact&) { throw_in("on"); }
  void crashed(NodeId, Time) override { throw_in("crashed"); }
  void finish(Time, EventId) override { throw_in("finish"); }

 private:
  void throw_in(const std::string& function) const {
    ensure(where_ != "ensure", "the group has another name");
    if (function == where_) throw std::out_of_range("in " + function);
  }
  std::string where_;
};

class ThrowingMeter final : public Meter {
 public:
  explicit ThrowingMeter(const Group& group) : throws_(group.name == "report") {}
  void subscribe(Subscriptions&) override {}
  void report(MetricValues&, Time) override {
    if (throws_) throw std::out_of_range("in report");
  }

 private:
  bool throws_;
};

const RegisterMeter<ThrowingMeter> throwing_meter({"voter"}, {{"nothing", {}, "For a test."}});
const RegisterCheck<ThrowingCheck> throwing_check({.name = "careless", .summary = "For a test."});
const Register<Voter> voter;
const Register<Accountant> accountant;
const Register<Thrower> thrower;
const Register<Looper> looper;

}  // namespace
}  // namespace ballast
