#include "algorithms/locks/checks/cell_history.h"

namespace ballast::locks {

namespace {

void follow_children(CellHistory::Key& key) {
  if (key.children.empty()) return;
  key.holders = {key.children.front()};
  key.holders.front().kind = ChangeKind::grant;
  key.token = key.children.front().revision;
}

}  // namespace

bool CellHistory::add(const Entry& entry) {
  if (log_.size() > 0 && entry.revision <= log_.back().first) return false;
  log_[entry.revision] = entry;
  if (entry.kind == ChangeKind::elect) {
    election_ = entry;
  } else if (ends_session(entry.kind)) {
    ends_[entry.session] = entry.revision;
  } else if (grants_lock(entry.kind)) {
    Key& key = keys_[entry.key];
    if (key.holders.empty()) key.token = entry.revision;
    key.holders.push_back(entry);
  } else if (entry.kind == ChangeKind::create) {
    keys_[entry.key].children.push_back(entry);
    follow_children(keys_[entry.key]);
  } else if (entry.kind == ChangeKind::release) {
    release(entry);
    Key& key = keys_[entry.key];
    std::erase_if(key.children, [&](const Entry& child) { return child.session == entry.session; });
    follow_children(key);
  } else if (entry.kind == ChangeKind::write || entry.kind == ChangeKind::remove) {
    keys_[entry.key].versions.push_back(entry);
  }
  return true;
}

void CellHistory::release(const Entry& entry) {
  Key& key = keys_[entry.key];
  for (auto grant = key.holders.begin(); grant != key.holders.end(); ++grant) {
    if (grant->session != entry.session) continue;
    const Entry* end = end_of(entry.session);
    if (end != nullptr && entry.at - end->at < end->lock_delay) key.delayed.push_back(*grant);
    key.last_release = entry.event;
    key.holders.erase(grant);
    return;
  }
}

const CellHistory::Entry* CellHistory::at(Revision revision) const { return log_.find(revision); }

NodeId CellHistory::master() const { return {static_cast<std::uint32_t>(election_.key.value)}; }

NodeId CellHistory::client_of(SessionId session) const {
  const Entry* opening = at(session.value);
  return {opening == nullptr ? 0 : static_cast<std::uint32_t>(opening->key.value)};
}

const CellHistory::Entry* CellHistory::end_of(SessionId session) const {
  const Revision* end = ends_.find(session);
  return end == nullptr ? nullptr : at(*end);
}

// Reads are recent, so the search starts at the end.
std::size_t CellHistory::versions_up_to(KeyId key, Revision revision) {
  const std::vector<Entry>& versions = of(key).versions;
  std::size_t count = versions.size();
  while (count > 0 && versions[count - 1].revision > revision) --count;
  return count;
}

const CellHistory::Entry* CellHistory::version_at(KeyId key, Revision revision) {
  const std::size_t count = versions_up_to(key, revision);
  return count == 0 ? nullptr : &of(key).versions[count - 1];
}

const CellHistory::Entry* CellHistory::version_after(KeyId key, Revision revision) {
  const std::size_t count = versions_up_to(key, revision);
  return count == of(key).versions.size() ? nullptr : &of(key).versions[count];
}

void Cells::subscribe(Subscriptions& to) {
  leases_ = to.tracker<Leases>();
  to.subscribe<CellChanged>(this);
}

Notable Cells::on(const CellChanged& change, const StatedFact& heard) {
  return of(change).add({change, heard.at, heard.event}) ? Notable::yes : Notable::no;
}

CellHistory& Cells::of_client(NodeId client) { return cells_[leases_->of(client).first_server]; }

bool Cells::excused(const Leases::Terms& lease, SessionId session) {
  const auto* end = cells_[lease.first_server].end_of(session);
  return (end != nullptr && end->kind == ChangeKind::revoke) || leases_->excused(lease);
}

}  // namespace ballast::locks
