// Speaks Ballast's protocol: reads one event per line, and answers each with one line of effects.
// Standard output belongs to the protocol, so log to stderr. node.c includes this file.
#define _POSIX_C_SOURCE 200809L
#include <assert.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// --- Just enough JSON for Ballast's events, which are valid and have no spaces ---

typedef const char* json;  // points to the first character of a value

// These two step through a list, or through the keys and values of an object, and end with NULL.
static json first(json at) { return at[1] == ']' || at[1] == '}' ? NULL : at + 1; }
static json next(json at) {
  bool quoted = false;
  for (int depth = 0; depth >= 0; at++) {
    if (*at == '\\') at++;
    else if (*at == '"') quoted = !quoted;
    else if (quoted) continue;
    else if (*at == '[' || *at == '{') depth++;
    else if (*at == ']' || *at == '}') depth--;
    else if (depth == 0 && (*at == ',' || *at == ':')) return at + 1;
  }
  return NULL;
}

static bool is(json string, const char* word) {
  return strncmp(string + 1, word, strlen(word)) == 0 && string[strlen(word) + 1] == '"';
}

static json get(json object, const char* name) {
  for (json key = first(object); key; key = next(next(key))) {
    if (is(key, name)) return next(key);
  }
  fprintf(stderr, "the member %s is missing\n", name);
  exit(EXIT_FAILURE);
}

static long number(json object, const char* name) { return atol(get(object, name)); }

// --- Effects. A body is a format as for printf, followed by its values ---

// Makes a string literal of JSON, without a backslash before each quote.
#define JSON(...) #__VA_ARGS__

struct request { long client, session, sequence; };

static const char* separator;
// Asks for any effect of the protocol, with any of its members. This one cancels a timer:
//   EFFECT(JSON("timer", "timer":"%s"), "retry");
#define EFFECT(...) \
  (printf("%s{\"do\":", separator), printf(__VA_ARGS__), putchar('}'), separator = ",")

// Sends a message to a node. It may be lost, late or duplicated.
#define SEND(to, type, body, ...) \
  EFFECT("\"send\",\"to\":%ld,\"type\":\"" type "\",\"body\":" body, to, __VA_ARGS__)
// Sends a message to all members, this node included.
#define BROADCAST(type, body, ...) \
  EFFECT("\"send\",\"to\":%s,\"type\":\"" type "\",\"body\":" body, members, __VA_ARGS__)
// Writes a record to the journal. Messages, replies and facts wait until it is on disk.
#define PERSIST(type, body, ...) \
  EFFECT("\"persist\",\"type\":\"" type "\",\"body\":" body, __VA_ARGS__)
// States a fact for the checks.
#define OBSERVE(fact, body, ...) EFFECT("\"observe\",\"fact\":{\"" fact "\":" body "}", __VA_ARGS__)

// Fires the timer once, at a random time between the two durations.
static void set_timer(const char* name, const char* after, const char* max_after) {
  EFFECT(JSON("timer", "timer":"%s", "after":"%s", "max_after":"%s"), name, after, max_after);
}

// Answers a client.
static void reply(struct request to, long value) {
  EFFECT(JSON("reply", "request":[%ld,%ld,%ld], "value":%ld), to.client, to.session, to.sequence,
         value);
}

// --- Events ---

// The node defines these two. It gets each event whole; the guide's page on the protocol lists the
// members. Ballast reuses the process, so nothing may survive a boot.
static void on_event(json event);
static void print_state(void);

static char* members;  // as a JSON list

static struct request request_of(json event) {
  struct request id;
  sscanf(get(event, "request"), "[%ld,%ld,%ld]", &id.client, &id.session, &id.sequence);
  return id;
}

static void handle(json event) {
  if (is(get(event, "event"), "boot")) {
    const json list = get(event, "members");
    free(members);
    members = strndup(list, strcspn(list, "]") + 1);
  }
  on_event(event);
}

static void serve(const char* hello) {
  char* line = NULL;
  for (size_t capacity = 0; getline(&line, &capacity, stdin) > 0; fflush(stdout)) {
    if (is(get(line, "event"), "hello")) {
      puts(hello);
      continue;
    }
    printf("{\"effects\":[");
    separator = "";
    handle(line);
    printf("],\"state\":");
    print_state();
    puts("}");
  }
  free(line);
}
