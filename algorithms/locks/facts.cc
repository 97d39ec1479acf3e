#include "algorithms/locks/facts.h"

#include "sim/protocol/register_fact.h"

namespace ballast::locks {
namespace {

Sentence change_text(const CellChanged& f) {
  const NodeId node{static_cast<std::uint32_t>(f.key.value)};
  switch (f.kind) {
    case ChangeKind::elect:
      return Sentence("{} is the master", node);
    case ChangeKind::open:
      return Sentence("{} has session {}", node, f.session);
    case ChangeKind::expire:
      return Sentence("session {} has expired", f.session);
    case ChangeKind::revoke:
      return Sentence("session {} has ended, because its node failed the health check", f.session);
    case ChangeKind::enqueue:
      return Sentence("session {} waits for lock {}", f.session, f.key);
    case ChangeKind::enqueue_shared:
      return Sentence("session {} waits for lock {} as a reader", f.session, f.key);
    case ChangeKind::grant:
      return Sentence("session {} holds lock {} with token {}", f.session, f.key, f.revision);
    case ChangeKind::grant_shared:
      return Sentence("session {} holds lock {} as a reader", f.session, f.key);
    case ChangeKind::release:
      return Sentence("session {} has no claim to lock {}", f.session, f.key);
    case ChangeKind::write:
      if (!f.session) return Sentence("file {} is {}", f.key, f.value);
      return Sentence("file {} is {} while session {} lasts", f.key, f.value, f.session);
    case ChangeKind::checkpoint:
      if (!f.key) return Sentence("session {} is renewed", f.session);
      return Sentence("session {} has {} thousandths of its time left", f.session, f.key.value);
    case ChangeKind::create:
      return Sentence("session {} has child {} of node {}", f.session, f.revision, f.key);
    case ChangeKind::remove:
      break;
  }
  return Sentence("file {} is deleted", f.key);
}

const RegisterFact<CellChanged> cell_changed_fact({
    .summary = "The store has confirmed a change of the lock service's sessions, locks or files.",
    .words =
        [](const CellChanged& f) {
          return Sentence("recorded revision {}: {}", f.revision, change_text(f));
        },
    .topics = [](const CellChanged& f) -> Topics {
      if (f.kind == ChangeKind::elect) return {};
      if (f.kind == ChangeKind::open || f.kind == ChangeKind::checkpoint || ends_session(f.kind))
        return {f.session};
      return {f.key};
    },
});

const RegisterFact<LeaseRequested> lease_requested_fact({
    .summary = "A lock client asks for a new lease, and states the clock drift that it allows for.",
    .words = [](const LeaseRequested&) { return Sentence("asked for a new lease"); },
    .in_stories = InStories::never,
});

const RegisterFact<SessionChanged> session_changed_fact({
    .summary = "A lock client now considers its session safe, in jeopardy or expired.",
    .words =
        [](const SessionChanged& f) {
          const char* in = f.state == SessionState::jeopardy ? "in " : "";
          return Sentence("considered session {} {}{}", f.session, in, f.state);
        },
    .is_milestone = true,
});

const RegisterFact<LockUsed> lock_used_fact({
    .summary = "A client has checked that its lock is still valid, and acts on that.",
    .words =
        [](const LockUsed& f) { return Sentence("checked lock {} and found it valid", f.key); },
});

const RegisterFact<FileRead> file_read_fact({
    .summary = "A lock client has read a file from the master or from its cache.",
    .words =
        [](const FileRead& f) {
          return Sentence("read file {} from {}: {}, as of revision {}", f.key,
                          f.cache == Caching::none ? "the master" : "its cache", f.value, f.as_of);
        },
});

const RegisterFact<Guarded> guarded_fact({
    .summary = "The guarded resource has accepted or refused an access.",
    .words =
        [](const Guarded& f) {
          if (f.store) {
            return Sentence("{} version {} of key {} in the store, with token {}",
                            f.accepted ? "wrote" : "was fenced off by", f.version, f.key, f.token);
          }
          return Sentence("{} a {} of {} under lock {} {}", f.accepted ? "accepted" : "refused",
                          f.shared ? "read" : "write", f.client, f.key,
                          f.token == 0 ? "without a token" : Sentence("with token {}", f.token));
        },
});

}  // namespace
}  // namespace ballast::locks
