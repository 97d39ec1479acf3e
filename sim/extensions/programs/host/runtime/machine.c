// Shows every guest the same machine, and gives it the randomness of the seed.
#include "sim/extensions/programs/host/runtime/handlers.h"

static uint64_t randomness;
int guest_pid;

// Programs seed generators with the id of their process, and make unique names from it. The
// ids of all threads must stay below 2^28, or they do not fit into the ids of their clocks.
void start_machine(uint64_t seed) {
  randomness = seed;
  const int least = simulator.is_confined ? 1000 : 100000000;
  guest_pid = (int)(least + next_random(&randomness) % least);
}

void reseed_machine(uint64_t seed) { randomness = seed; }

long fill_random(char* bytes, size_t size) {
  for (size_t i = 0; i < size; ++i) bytes[i] = (char)next_random(&randomness);
  return size;
}

long do_getpid(void) { return guest_pid; }

long do_uname(struct utsname* names) {
  *names = (struct utsname){"Linux", "node", BALLAST_GUEST_RELEASE, "#1", "x86_64", "(none)"};
  if (simulator.host_name[0] != 0)
    memcpy(names->nodename, simulator.host_name, sizeof simulator.host_name);
  return 0;
}

long do_sysinfo(struct sysinfo* info) {
  const long memory = 1024L * guest_memory_kib;
  *info = (struct sysinfo){
      .uptime = now / second, .totalram = memory, .freeram = memory, .procs = 1, .mem_unit = 1};
  return 0;
}

long do_getrusage(int who, struct rusage* usage) {
  *usage = (struct rusage){0};
  return 0;
}

// A new limit has no effect, but HAProxy insists on reading back that of the descriptors.
long do_prlimit64(int process, int resource, const struct rlimit* wanted, struct rlimit* old) {
  static struct rlimit files;
  if (files.rlim_max == 0)
    files.rlim_cur = files.rlim_max = simulator.is_confined ? max_descriptors : FD_SETSIZE;
  const rlim_t other = resource == RLIMIT_STACK ? stack_size : RLIM_INFINITY;
  const struct rlimit before = resource == RLIMIT_NOFILE ? files : (struct rlimit){other, other};
  if (wanted != NULL && resource == RLIMIT_NOFILE) files = *wanted;
  if (old != NULL) *old = before;
  return 0;
}

long do_setrlimit(int resource, const struct rlimit* limit) {
  return do_prlimit64(0, resource, limit, NULL);
}

long do_getrlimit(int resource, struct rlimit* limit) {
  return do_prlimit64(0, resource, NULL, limit);
}

// With a single CPU, runtimes would run their tasks one after the other, and hide races.
long do_sched_getaffinity(int thread, size_t size, uint64_t* cpus) {
  if (size < sizeof *cpus) return -EINVAL;
  *cpus = (1 << guest_cpus) - 1;
  return sizeof *cpus;
}

long do_sched_getparam(int thread, int* priority) { return *priority = 0; }

long do_getcpu(unsigned* cpu, unsigned* memory_node) {
  if (cpu != NULL) *cpu = 0;
  if (memory_node != NULL) *memory_node = 0;
  return 0;
}
