// The data that the benchmark's services keep: values by key, and the last change of each session.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "sim/protocol/request.h"

namespace ballast::nodes {

struct Cell {
  std::uint64_t key = 0;
  std::int64_t value = 0;
  BALLAST_DESCRIBE(Cell, key, value);
};

// The last write or addition of a session, with its result.
struct Session {
  RequestId last;
  std::int64_t result = 0;
  BALLAST_DESCRIBE(Session, last, result);
};

inline bool same_session(const RequestId& a, const RequestId& b) {
  return a.client == b.client && a.session == b.session;
}

struct Table {
  std::vector<Cell> cells;
  std::vector<Session> sessions;
  BALLAST_DESCRIBE(Table, cells, sessions);

  std::int64_t get(std::uint64_t key) const {
    const auto cell = std::ranges::find(cells, key, &Cell::key);
    return cell == cells.end() ? 0 : cell->value;
  }

  void set(const Cell& cell) {
    std::erase_if(cells, [&](const Cell& old) { return old.key == cell.key; });
    cells.push_back(cell);
  }

  // Returns null if the session has changed nothing yet.
  const Session* session_of(const RequestId& id) const {
    const auto session =
        std::ranges::find_if(sessions, [&](const Session& s) { return same_session(s.last, id); });
    return session == sessions.end() ? nullptr : &*session;
  }

  void remember(const Session& session) {
    std::erase_if(sessions, [&](const Session& s) { return same_session(s.last, session.last); });
    sessions.push_back(session);
  }

  // Executes a request, and returns its result. A duplicate changes nothing.
  // A client awaits only the last request of a session, so the table keeps only that result.
  std::int64_t execute(const Request& request) {
    const Command& command = request.command;
    if (command.operation == Operation::read) return get(command.key);
    const Session* session = session_of(request.id);
    if (session != nullptr && request.id.sequence <= session->last.sequence) return session->result;
    const std::int64_t old = get(command.key);
    std::int64_t value = command.value;
    std::int64_t result = 0;
    if (command.operation == Operation::add) result = value += old;
    if (command.operation == Operation::append) value = appended(old, value);
    if (command.operation == Operation::cas) result = old == command.expected;
    if (command.operation != Operation::cas || result != 0) set({command.key, value});
    remember({request.id, result});
    return result;
  }
};

}  // namespace ballast::nodes
