// The users and groups of a process. A node with an image keeps them as Linux does. On any other,
// all are the same, so a server gives up its privileges and stays that user.
#include "sim/extensions/programs/host/runtime/handlers.h"

static const uid_t unchanged = -1;

Ids user_ids, group_ids;
static gid_t groups[64];
static int group_count;
static bool keeps_capabilities;

void start_users(void) {
  const uid_t user = has_image ? simulator.user : only_user;
  const gid_t group = has_image ? simulator.group : only_user;
  user_ids = (Ids){user, user, user};
  group_ids = (Ids){group, group, group};
  if (has_image) groups[group_count++] = group;
}

static bool is_privileged(void) { return user_ids.effective == 0 || keeps_capabilities; }

void keep_capabilities(bool keeps) { keeps_capabilities = keeps && is_privileged(); }

void reset_users_at_exec(void) {
  keeps_capabilities = false;
  user_ids.saved = user_ids.effective;
  group_ids.saved = group_ids.effective;
}

// --- Ids -----------------------------------------------------------------------------------------

long do_getuid(void) { return user_ids.real; }
long do_geteuid(void) { return user_ids.effective; }
long do_getgid(void) { return group_ids.real; }
long do_getegid(void) { return group_ids.effective; }

static long get_ids(Ids ids, uid_t* real, uid_t* effective, uid_t* saved) {
  *real = ids.real;
  *effective = ids.effective;
  *saved = ids.saved;
  return 0;
}

long do_getresuid(uid_t* real, uid_t* effective, uid_t* saved) {
  return get_ids(user_ids, real, effective, saved);
}
long do_getresgid(gid_t* real, gid_t* effective, gid_t* saved) {
  return get_ids(group_ids, real, effective, saved);
}

static bool may_take(const Ids* ids, uid_t id) {
  return is_privileged() || id == unchanged || id == ids->real || id == ids->effective ||
         id == ids->saved;
}

static long set_ids(Ids* ids, uid_t real, uid_t effective, uid_t saved) {
  if (!has_image) return 0;
  if (!may_take(ids, real) || !may_take(ids, effective) || !may_take(ids, saved)) return -EPERM;
  if (real != unchanged) ids->real = real;
  if (effective != unchanged) ids->effective = effective;
  if (saved != unchanged) ids->saved = saved;
  return 0;
}

static long set_id(Ids* ids, uid_t id) {
  return is_privileged() ? set_ids(ids, id, id, id) : set_ids(ids, unchanged, id, unchanged);
}

static long set_real_and_effective(Ids* ids, uid_t real, uid_t effective) {
  const bool saves = real != unchanged || (effective != unchanged && effective != ids->real);
  const uid_t next = effective == unchanged ? ids->effective : effective;
  return set_ids(ids, real, effective, saves ? next : unchanged);
}

long do_setuid(uid_t id) { return set_id(&user_ids, id); }
long do_setgid(gid_t id) { return set_id(&group_ids, id); }
long do_setreuid(uid_t real, uid_t effective) {
  return set_real_and_effective(&user_ids, real, effective);
}
long do_setregid(gid_t real, gid_t effective) {
  return set_real_and_effective(&group_ids, real, effective);
}
long do_setresuid(uid_t real, uid_t effective, uid_t saved) {
  return set_ids(&user_ids, real, effective, saved);
}
long do_setresgid(gid_t real, gid_t effective, gid_t saved) {
  return set_ids(&group_ids, real, effective, saved);
}

long do_getgroups(int room, gid_t* list) {
  if (room == 0) return group_count;
  if (room < group_count) return -EINVAL;
  memcpy(list, groups, group_count * sizeof *list);
  return group_count;
}

long do_setgroups(unsigned count, const gid_t* list) {
  if (!has_image) return 0;
  if (!is_privileged()) return -EPERM;
  if (count > COUNT(groups)) return lacks("more than 64 groups", EINVAL);
  memcpy(groups, list, count * sizeof *list);
  group_count = (int)count;
  return 0;
}

// --- Capabilities --------------------------------------------------------------------------------

// Root has those of a container of Docker, and any other user has none.
static const uint64_t of_container = 0xa80425fb;
static uint32_t capabilities(void) { return is_privileged() ? of_container : 0; }

// Returns the number of structs that the caller's version of the interface has. For an unknown
// version it returns 0, and names the present one.
static int count_capability_sets(cap_user_header_t header) {
  if (header->version == _LINUX_CAPABILITY_VERSION_1) return 1;
  if (header->version == _LINUX_CAPABILITY_VERSION_2 ||
      header->version == _LINUX_CAPABILITY_VERSION_3)
    return 2;
  header->version = _LINUX_CAPABILITY_VERSION_3;
  return 0;
}

long do_capget(cap_user_header_t header, cap_user_data_t sets) {
  const int count = count_capability_sets(header);
  if (sets == NULL) return 0;
  if (count == 0) return -EINVAL;
  memset(sets, 0, count * sizeof *sets);
  sets->effective = sets->permitted = capabilities();
  return 0;
}

// Giving up a capability has no effect.
long do_capset(cap_user_header_t header, cap_user_data_t sets) {
  const int count = count_capability_sets(header);
  for (int i = 0; i < count; ++i) {
    const uint32_t wanted = sets[i].effective | sets[i].permitted | sets[i].inheritable;
    if (wanted & ~(i == 0 ? capabilities() : 0)) return -EPERM;
  }
  return count == 0 ? -EINVAL : 0;
}

long is_in_bounding_set(unsigned long number) {
  enum { last_capability = 40 };  // that of BALLAST_GUEST_RELEASE
  return number > last_capability ? -EINVAL : (long)(of_container >> number) & 1;
}
