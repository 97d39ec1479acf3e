// The rules of the fenced resource and of Redlock's server on the bench: each test compares a
// mutant with the correct node.
#include <doctest/doctest.h>

#include "algorithms/locks/redlock.h"
#include "algorithms/locks/resource.h"
#include "tests/support/bench.h"

namespace storage_rules_test {

using namespace ballast;
using namespace ballast::literals;
using namespace ballast::locks;

constexpr NodeId self{1}, client{2};
constexpr KeyId key{7};

template <class P>
struct Server : Bench<P> {
  explicit Server(decltype(P::Config::bug) bug) : Bench<P>(self, {self}, config(bug)) {
    this->start();
  }
  static typename P::Config config(decltype(P::Config::bug) bug) {
    typename P::Config result;
    result.bug = bug;
    return result;
  }
  bool accepts(const typename P::Message& message) {
    const auto step = this->receive(client, message);
    return step.template messages<Ack>() == 1 && step.template message<Ack>().accepted;
  }
};

TEST_CASE("fenced resource: a token below the highest is refused") {
  for (const ResourceBug bug : {ResourceBug{}, ResourceBug{"tokens_ignored"}}) {
    CAPTURE(bug.name);
    Server<Resource> resource(bug);
    CHECK(resource.accepts(Access{key, 34}));
    CHECK(resource.accepts(Access{key, 33}) == (bug != ResourceBug{}));
    CHECK(resource.accepts(Access{key, 34}));
  }
}

TEST_CASE("fenced resource: the highest token survives a crash") {
  for (const ResourceBug bug : {ResourceBug{}, ResourceBug{"token_not_persisted"}}) {
    CAPTURE(bug.name);
    Server<Resource> resource(bug);
    CHECK(resource.accepts(Access{key, 34}));
    CHECK_FALSE(resource.accepts(Access{key, 33}));
    resource.crash_and_recover();
    CHECK(resource.accepts(Access{key, 33}) == (bug != ResourceBug{}));
  }
}

TEST_CASE("redlock server: a restarted server grants nothing until its old locks have expired") {
  for (const RedisBug bug : {RedisBug{}, RedisBug{"no_restart_delay"}}) {
    CAPTURE(bug.name);
    Server<RedisServer> server(bug);
    CHECK(server.accepts(RedisCommand{key, 1, 10_s}));
    server.crash_and_recover();
    server.set_clock(Time{} + 9999_ms);
    CHECK(server.accepts(RedisCommand{key, 2, 10_s}) == (bug != RedisBug{}));
    server.set_clock(Time{} + 10_s);
    CHECK(server.accepts(RedisCommand{key, 2, 10_s}));
  }
}

TEST_CASE("redlock server: a delete removes a key only if it names the key's value") {
  for (const RedisBug bug : {RedisBug{}, RedisBug{"delete_without_compare"}}) {
    CAPTURE(bug.name);
    Server<RedisServer> server(bug);
    CHECK(server.accepts(RedisCommand{key, 2, 10_s}));
    server.receive(client, RedisCommand{key, 1, {}});
    CHECK(server.accepts(RedisCommand{key, 3, 10_s}) == (bug != RedisBug{}));
    server.receive(client, RedisCommand{key, 2, {}});
    CHECK(server.state().keys == 0);
  }
}

}  // namespace storage_rules_test
