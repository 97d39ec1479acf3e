// Says what a caller wants of a run. The same scenario and seed give the same events within the
// duration, whatever is demanded.
#pragma once

namespace ballast {

struct Scenario;

// By default, a run is a test of its own, in which everything is judged.
struct RunDemands {
  explicit RunDemands() = default;

  // Whether the checks run. Without them, the verdict is inconclusive.
  bool checks = true;
  // Whether the bounds of `expect` are judged, and the checks of objectives, such as the time
  // within which a pager must have alerted.
  bool judges_objectives = true;
  // Whether a copy of the run goes on, to see how its open requests end. Judging a bound makes such
  // a copy in any case.
  bool follows_open_requests = true;
  // Whether this one run must show all the work: each fault fires and meets requests, each named
  // check decides something, and `liveness` waits even for rare kinds of requests. Otherwise the
  // run is one of many that can make up for it.
  bool stands_alone = true;
  // Whether the run must have some violation, whatever `expect` says.
  bool expects_violation = false;
  // Whether the run ends once its nodes seem to answer each other forever.
  bool stops_message_storms = false;
  // Whether the search for an order of the clients' history gives up once it costs much more than
  // the run. One hard history must not take the time of a thousand seeds.
  bool limits_search = false;
  // Whether further runs find out what a violation needs: the faults behind a stall, or the
  // duplicate of a request. Without them, the failure may have another id.
  bool diagnoses = true;

  // Returns the demands for a run from which the caller only reads events or counts.
  RunDemands for_measuring() const;
};

// Returns what the scenario file asks for. Its objectives are meant for its own faults. So a
// scenario to which a profile has added random ones is only searched for violations.
RunDemands demands_of(const Scenario& scenario);

}  // namespace ballast
