// Arrivals whose rate changes with time, and arrivals that were recorded. All are open loops.
// Each problem() returns why the options are invalid, or an empty string if they are valid.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/distribution.h"
#include "sim/base/rate.h"
#include "sim/base/shared_list.h"

namespace ballast {

// The Pacer steps through every change of the rate, even if no request arrives in between. These
// limits bound that work for each simulated second.
inline constexpr Duration min_holding_time = 1_us;
inline constexpr Duration min_rate_period = 1_ms;

// Bursts are a Poisson process between rate changes. The changes depend only on the seed,
// and happen at the same times for all clients.
struct Bursts {
  Rate rate{100, 1_s};
  Rate base_rate;
  Distribution on = Distribution::exponential(100_ms);
  Distribution off = Distribution::exponential(900_ms);
  static constexpr std::string_view name = "bursts";
  static constexpr std::string_view doc =
      "A Poisson process that alternates between two rates, starting with a burst.";
  static constexpr auto fields =
      Fields{field("rate", &Bursts::rate, "The total arrival rate during a burst."),
             field("base_rate", &Bursts::base_rate, "The total arrival rate between bursts."),
             field("on", &Bursts::on, "The length of a burst; at least a microsecond."),
             field("off", &Bursts::off, "The time between bursts; at least a microsecond.")};
  std::string problem() const;
};

struct RatePoint {
  Duration at;
  Rate rate;
  static constexpr std::string_view name = "point";
  static constexpr std::string_view doc = "The rate at a time.";
  static constexpr auto fields =
      Fields{field("at", &RatePoint::at, "The time since the start of the workload.").needed(),
             field("rate", &RatePoint::rate, "The total arrival rate at that time.").needed()};
};

struct RateCurve {
  std::vector<RatePoint> points;
  bool repeat = false;
  static constexpr std::string_view name = "curve";
  static constexpr std::string_view doc =
      "A Poisson process whose rate is interpolated linearly between points; two points at the "
      "same time make a step. The rate is constant before the first point and after the last.";
  static constexpr std::string_view example =
      R"([{"at": "0s", "rate": "10/s"}, {"at": "5s", "rate": "90/s"}])";
  static constexpr auto fields = Fields{
      field("points", &RateCurve::points, "The points, in time order.")
          .for_example(example)
          .needed(),
      field("repeat", &RateCurve::repeat, "Whether the curve starts again after its last point.")};
  std::string problem() const;
};

// One recorded request. Missing fields are drawn at random.
struct ReplayedRequest {
  Duration at;
  std::optional<Duration> service;
  std::optional<std::uint64_t> key;
  static constexpr std::string_view name = "request";
  static constexpr std::string_view doc = "A recorded request.";
  static constexpr auto fields = Fields{
      field("at", &ReplayedRequest::at, "The sending time, from the start of the workload.")
          .needed(),
      field(
          "service", &ReplayedRequest::service,
          "The service time. Only its rank is used, so an "
          "endpoint whose service times are recorded from the same file takes exactly this long."),
      field("key", &ReplayedRequest::key, "The key of the request.")};
};

enum class LoggedKey : std::uint8_t { path, uri, client, none };
constexpr auto enumerators(LoggedKey) {
  return std::array<std::string_view, 4>{"path", "uri", "client", "none"};
}

struct Replay {
  SharedList<ReplayedRequest> requests;
  bool spreads_equal_times = true;
  // The next four options matter only while a file is read; see embed_recordings().
  LoggedKey key = LoggedKey::path;
  std::optional<std::uint32_t> workers = {};
  std::vector<std::string> servers = {};
  std::vector<std::string> formats = {};
  static constexpr std::string_view name = "replay";
  static constexpr std::string_view doc =
      "Recorded requests, assigned to the clients round-robin. May be the name of an access log of "
      "HAProxy, nginx or Envoy, or of a CSV file with "
      "a header and these columns: at or at_ns; optionally service or "
      "service_ns, key and server.";
  static constexpr Applies while_reading{[](auto&) { return false; },
                                         "it says how to read a file, and requests names none"};
  static constexpr auto fields = Fields{
      field("requests", &Replay::requests,
            "The requests, in time order, or the name of their file.")
          .needed(),
      field("spreads_equal_times", &Replay::spreads_equal_times,
            "Whether requests with equal service times share out their ranks. Otherwise all take "
            "the lowest, as in results of 0.4, and another distribution comes out too fast."),
      field("key", &Replay::key,
            "The key that is taken from an access log: the path, the path with its query, "
            "the client's address, or nothing.")
          .applies(while_reading),
      field("workers", &Replay::workers,
            "How many requests each recorded server served at once. If given, the time that a "
            "request waited for a worker is taken out of its service time when the file is read.")
          .at_least(1)
          .applies(while_reading),
      field("servers", &Replay::servers,
            "Only the lines of an access log that name one of these count: backends of HAProxy, or "
            "addresses as nginx logs them. By default all lines count.")
          .applies(while_reading),
      field("formats", &Replay::formats,
            "The formats of an access log, as in nginx's log_format, HAProxy's log-format or "
            "Envoy's format strings. JSON and the standard formats need none.")
          .applies(while_reading)};
  std::string problem() const;
  // Returns the service times of the requests that have one, in ascending order.
  SharedList<Duration> service_times() const;
};

}  // namespace ballast
