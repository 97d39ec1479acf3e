// Selects the targets of a fault: by number, by group, or by their role when the fault fires.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "sim/base/type_info.h"

namespace ballast {

// A role selects nodes of the scenario's first group, unless noted below. Roles follow from the
// facts stated up to the moment at which the fault fires.
//   leader        leads the group that states roles or elections, in the highest term; see
//                 RoleTracker::leader_group(). "db/leader" names the group
//   follower      a random other node of that group, while there is a leader
//   any           a random one; "one" is read as the same
//   all           all of them
//   minority      a random minority, as large as possible: 2 of 5, 1 of 4
//   majority      a random majority, as small as possible: 3 of 5, 3 of 4
//   random        a random number of them, from one to all
//   candidate     stands for election; a random one of several
//   shortest_log  has the shortest log; a random one of several
//   last_booted   booted last; a random one of several
//   unflushed     has unflushed records; a random one of several
//   balancer      balances, in any group; a random one of several
//   lock_holder   holds a lock, in any group, clients included; a random one of several
//   trigger       the node, in any group, of the event that triggered the fault
BALLAST_ENUM(Role, leader, follower, any, all, minority, majority, random, candidate, shortest_log,
             last_booted, unflushed, balancer, lock_holder, trigger);

// A set of nodes. Written as a number or name (3, "n3", "c1"), as the name of a group or of a zone,
// as a role, or as a list of these.
struct Selector {
  // One element of the list. It selects `node` if that is set, or else all nodes of `group` if that
  // is not empty, or else the nodes that have `role`.
  struct Part {
    NodeId node;
    std::string group;
    Role role = Role::all;
    Position at;              // Error messages point to this place in the scenario file.
    std::string within = {};  // A leader or a follower is one of this group, if it is named.
    bool asks_for_leader() const { return is(Role::leader) || is(Role::follower); }
    bool is(Role r) const { return !node && group.empty() && role == r; }
    friend bool operator==(const Part& a, const Part& b) {
      return a.node == b.node && a.group == b.group && a.role == b.role && a.within == b.within;
    }
  };
  std::vector<Part> parts;

  static Selector of(std::vector<NodeId> nodes);
  static Selector of(Role role);
  static Selector all() { return of(Role::all); }
  static Selector group(std::string name);
  // Whether the selector needs to know who leads.
  bool asks_for_leader() const { return std::ranges::any_of(parts, &Part::asks_for_leader); }
  friend bool operator==(const Selector&, const Selector&) = default;
};

// Reads any word other than "n<number>" or a role as a group's name. Cross-validation resolves
// these names later, when all groups are known.
bool read(const Value& v, Selector& out, Reader& r, const Limits& limits = {});
void write_json(JsonWriter& w, const Selector& selector);
TypeInfo make_type_info(Type<Selector>, const Limits&);

}  // namespace ballast
