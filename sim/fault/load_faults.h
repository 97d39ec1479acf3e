// Faults of load: clients change their request rate, or send requests twice. Clients are nodes, so
// the ordinary crashes and partitions apply to them too.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "sim/base/describe.h"
#include "sim/fault/properties.h"
#include "sim/fault/selector.h"

namespace ballast {

struct RateChange {
  Ratio factor{10, 1};
  Selector clients = Selector::group("client");
  static constexpr std::string_view name = "rate";
  static constexpr FaultProperties properties{.family = FaultFamily::load,
                                              .needs = FaultNeeds::clients,
                                              .phrase = "{} changed their request rate"};
  static constexpr std::string_view doc =
      "Multiplies the clients' request rate until the fault ends; a factor below 1 reduces it. A "
      "wait that has already begun keeps its length.";
  static constexpr auto fields = Fields{
      field("factor", &RateChange::factor, "The multiplier, from 1/1000 to 1000.").at_most(1000),
      field("clients", &RateChange::clients, "The affected clients.")};
};

BALLAST_ENUM(SecondServer, next, same);

struct DoubleSubmit {
  Ratio share{1, 2};
  Selector clients = Selector::group("client");
  SecondServer to = SecondServer::next;
  std::string why_idle() const { return share.is_zero() ? "share is 0" : ""; }
  static constexpr std::string_view name = "double_submit";
  static constexpr FaultProperties properties{.family = FaultFamily::copies,
                                              .needs = FaultNeeds::clients};
  static constexpr std::string_view doc =
      "Clients send two copies of a request at once, with the same sequence number. A server that "
      "does not recognise the duplicate executes it again.";
  static constexpr auto fields = Fields{
      field("share", &DoubleSubmit::share, "The share of requests sent twice."),
      field("clients", &DoubleSubmit::clients, "The affected clients."),
      field("to", &DoubleSubmit::to,
            "The receiver of the duplicate: the next server in the client's list, or the same.")};
};

}  // namespace ballast
