// Paxos (Lamport 2001): clients propose values, and all get the same one of them as the answer.
// Build: cc -O2 -o node node.c
#include "ballast.c"

enum { MAX_WAITING = 1024 };  // further requests get their answer when the client retries

// A node from its boot to its crash. Only the journal survives.
static struct node {
  long me, count;
  long promised, last_ballot, last_value;  // as an acceptor
  long ballot, proposal, adopted;          // as a proposer
  unsigned long long promises, accepts;    // a bit for each node
  bool chosen;
  struct request waiting[MAX_WAITING];
  size_t waiting_count;
} n;

static bool is_majority(unsigned long long set) { return __builtin_popcountll(set) > n.count / 2; }

static void on_boot(json event) {
  n = (struct node){.me = number(event, "self")};
  assert(n.me < 64);
  for (json each = first(get(event, "members")); each; each = next(each)) n.count++;
  for (json record = first(get(event, "journal")); record; record = next(record)) {
    n.promised = number(get(record, "body"), "ballot");
    if (!is(get(record, "type"), "Accepted")) continue;
    n.last_ballot = n.promised;
    n.last_value = number(get(record, "body"), "value");
  }
}

static void on_timer(void);

static void on_request(struct request request, long value) {
  if (n.chosen) reply(request, n.proposal);
  else if (n.waiting_count < MAX_WAITING) n.waiting[n.waiting_count++] = request;
  if (n.ballot > 0) return;
  n.proposal = value;
  OBSERVE("proposed", JSON({"value":%ld}), value);
  on_timer();
}

// Begins a ballot that no node has used before, unless a value is chosen.
static void on_timer(void) {
  if (n.chosen) return;
  n.ballot = n.promised = (n.promised / n.count + 1) * n.count + n.me;
  n.adopted = n.promises = n.accepts = 0;
  PERSIST("Promised", JSON({"ballot":%ld}), n.ballot);
  BROADCAST("Prepare", JSON({"ballot":%ld}), n.ballot);
  set_timer("retry", "150ms", "300ms");
}

static void on_message(long sender, json type, json body) {
  const long ballot = number(body, "ballot");
  if (is(type, "Prepare") && ballot >= n.promised) {
    n.promised = ballot;
    PERSIST("Promised", JSON({"ballot":%ld}), ballot);
    SEND(sender, "Promise", JSON({"ballot":%ld, "last_ballot":%ld, "last_value":%ld}), ballot,
         n.last_ballot, n.last_value);
  } else if (is(type, "Promise") && ballot == n.ballot && !is_majority(n.promises)) {
    if (number(body, "last_ballot") > n.adopted) {  // that value may be chosen already
      n.adopted = number(body, "last_ballot");
      n.proposal = number(body, "last_value");
    }
    n.promises |= 1ULL << sender;
    if (!is_majority(n.promises)) return;
    BROADCAST("Accept", JSON({"ballot":%ld, "value":%ld}), ballot, n.proposal);
  } else if (is(type, "Accept") && ballot >= n.promised) {
    n.promised = n.last_ballot = ballot;
    n.last_value = number(body, "value");
    PERSIST("Accepted", JSON({"ballot":%ld, "value":%ld}), ballot, n.last_value);
    SEND(sender, "Accepted", JSON({"ballot":%ld}), ballot);
  } else if (is(type, "Accepted") && ballot == n.ballot && !n.chosen) {
    n.accepts |= 1ULL << sender;
    n.chosen = is_majority(n.accepts);
    if (!n.chosen) return;
    OBSERVE("decided", JSON({"slot":1, "value":%ld}), n.proposal);
    for (size_t i = 0; i < n.waiting_count; i++) reply(n.waiting[i], n.proposal);
  }
}

static void on_event(json event) {
  const json kind = get(event, "event");
  if (is(kind, "boot")) {
    on_boot(event);
  } else if (is(kind, "request")) {
    on_request(request_of(event), number(event, "value"));
  } else if (is(kind, "message")) {
    on_message(number(event, "from"), get(event, "type"), get(event, "body"));
  } else if (is(kind, "timer")) {
    on_timer();
  }
}

// Traces, stories and the page of a run show this.
static void print_state(void) {
  printf(JSON({"last_ballot":%ld, "last_value":%ld, "promised":%ld}), n.last_ballot, n.last_value,
         n.promised);
}

int main(void) {
  serve(JSON({"protocol":1, "name":"mynode", "operations":["propose"], "timers":["retry"],
              "max_timeout":"300ms"}));
}
