// The policies beside their products. Long sequences are those of HAProxy 2.6.12 and nginx 1.22.1.
#include <algorithm>

#include "tests/algorithms/balancing/policies/picker.h"

namespace ballast::balancing::policy_products_test {
namespace {

// The endpoints of the keys prefix + "0" + suffix to prefix + "39" + suffix.
std::string owners(Picker picker, const std::string& prefix, const std::string& suffix = "") {
  std::string names;
  for (int i = 0; i < 40; ++i) {
    picker.text = prefix + std::to_string(i) + suffix;
    names += picker.pick();
  }
  return names;
}

// Servers numbered from 1, as names.
std::string named(std::string digits) {
  for (char& digit : digits) digit = static_cast<char>(digit - '1' + 'a');
  return digits;
}

TEST_CASE("the names of the products lead to their policies and dialects") {
  CHECK(to_json(choice("roundrobin")) == R"("haproxy_round_robin")");
  CHECK(to_json(choice("static-rr")) == R"("static_round_robin")");
  CHECK(to_json(choice("least_conn")) == R"("least_connections")");
  CHECK(to_json(choice("leastconn")) == R"({"least_connections":{"dialect":"haproxy_2"}})");
  CHECK(to_json(choice(R"({"leastconn": "haproxy"})")) ==
        R"({"least_connections":{"dialect":"haproxy"}})");
  CHECK(choice("ROUND_ROBIN").text == "edf_weighted_round_robin");
  CHECK(choice("LEAST_REQUEST").text == "least_request");
  CHECK(choice("RANDOM").text == "random");
  CHECK(choice("RING_HASH").text == "ring_hash");
  CHECK(to_json(choice(R"({"MAGLEV": 7})")) == R"({"maglev":{"table_size":7}})");
  const std::string problem = problem_of<PolicyChoice>(R"("leastcon")");
  CHECK(problem.contains("[leastconn]"));
  CHECK(!problem.contains("maglev"));
}

TEST_CASE("roundrobin and static-rr take turns in HAProxy's orders") {
  CHECK(Picker("roundrobin", {5, 1, 1}).picks(14) == named("11121131112113"));
  CHECK(Picker("roundrobin", {4, 4, 2, 1}).picks(22) == named("1212312412312123124123"));
  CHECK(Picker("roundrobin", {1, 2, 3}).picks(12) == named("323132323132"));
  CHECK(Picker("static-rr", {5, 1, 1}).picks(14) == named("11121131112113"));
  CHECK(Picker("static-rr", {4, 4, 2, 1}).picks(22) == named("1212312312412123123124"));
  CHECK(Picker("static-rr", {1, 2, 3}).picks(12) == named("132323132323"));
}

TEST_CASE("servers leave and return as in HAProxy") {
  const auto picks = [](std::string_view policy) {
    Picker picker(policy, {4, 4, 2, 1});
    std::string names;
    for (const std::string_view up : {"abcd", "acd", "abcd"}) {
      picker.up(up);
      for (int i = 0; i < 15; ++i) picker.finish(names.append(1, picker.send()).back());
    }
    return names;
  };
  CHECK(picks("roundrobin") == "ababcabdabcababcaadcaacaadcaacabdcababcababdc");
  CHECK(picks("static-rr") == "ababcabcabdababcadaacacadaacacabcabdababcabca");
  CHECK(picks("leastconn") == "abcdabcdabcdabcdacdacdacdacdacdacbdacbdacbdac");
}

TEST_CASE("roundrobin: slow start raises a weight in sixteenths") {
  Picker picker("roundrobin", {1, 1});
  picker.ramp({256, 50}, 256);  // 3.1 sixteenths count as 4
  CHECK(within(picker.counts(1'000).at('b'), 200, 5));
  picker.ramp({256, 256}, 256);
  CHECK(within(picker.counts(1'000).at('b'), 500, 5));
}

TEST_CASE("leastconn: of equal servers, the one whose load changed first") {
  Picker picker("leastconn", {1, 1, 1});
  CHECK(picker.sends(3) == "abc");
  for (const char name : {'c', 'a', 'b'}) picker.finish(name);
  CHECK(picker.sends(6) == "cabcab");
  CHECK(picker.draws == 0);
}

TEST_CASE("least_conn: a failure lowers the effective weight in ties") {
  Picker picker("least_conn", {4, 4});
  picker.finish('a', {}, false, 1);
  CHECK(picker.picks(3) == "bba");
}

TEST_CASE("random draws: idle servers get about their weights' shares") {
  Picker picker("random_draws", {80, 10});
  int light = 0;
  for (int i = 0; i < 5'000; ++i, picker.now += {20'000'000}) light += picker.pick() == 'b';
  CHECK(within(light, 600, 100));  // HAProxy: 12 %
}

TEST_CASE("keys of text go where HAProxy sends them") {
  CHECK(owners({"map_hash", {5, 1, 1}}, "") == named("1111121111111211112112113211311211113111"));
  for (const std::string policy : {"ring_hash", "bounded_load"}) {
    CHECK(owners({"{\"" + policy + R"(": "haproxy"})", {1, 1, 1, 1}}, "user") ==
          named("4223443121333434321443321344411131111214"));
    const std::string wt6 = R"(": {"dialect": "haproxy", "function": "wt6", "avalanche": false}})";
    CHECK(owners({"{\"" + policy + wt6, {4, 4, 2, 1}}, "user") ==
          "abababababaaacadaaabbbdcabaabbaaaaaaaaaa");
  }
  const auto map = [](const std::string& function) {
    const std::string policy =
        R"({"map_hash": {"avalanche": false, "function": ")" + function + "\"}}";
    return owners({policy, {4, 4, 2, 1}}, "user");
  };
  CHECK(map("sdbm") == "abcabdababbcabdababcbabcabcabdcabdababca");
  CHECK(map("djb2") == "bcabdababccabdababcacabdababcacabdababca");
  CHECK(map("wt6") == "bbaabbadbaabaacabadaabacabdbdbbbabcabdaa");
  CHECK(map("crc32") == "bdbaadbbbdacabdabcccaaabcbbbcccacccadbca");
}

TEST_CASE("keys of text go where nginx sends them, also without the second server") {
  const auto check = [](std::string_view policy, const std::string& prefix,
                        const std::string& suffix, const std::string& all,
                        const std::string& without) {
    Picker picker(policy, {4, 4, 2, 1},
                  {"127.0.0.1:23801", "127.0.0.1:23802", "127.0.0.1:23803", "127.0.0.1:23804"});
    CHECK(owners(picker, prefix, suffix) == all);
    Picker retry = picker;
    retry.excluded = "b";
    retry.attempt = 1;
    CHECK(owners(retry, prefix, suffix) == without);
    picker.down(1);
    CHECK(owners(picker, prefix, suffix) == without);
  };
  check("nginx_hash", "user", "", "bbcbabcacaadaccdbbabcaacacbbccacdacabbbd",
        "caccaacacaadaccdacaacaacacaaccacdacaaaad");
  check("ip_hash", "10.200.", ".7", "bbbbccdaaaabbbbccdaaaabbbbccdaaaabbbbccd",
        "accaccdaaaaaaadccdaaaadcacccdaaaacaacccd");
  check(R"({"ring_hash": "nginx"})", "user", "", "babbbbbbabcababaabdabbbacadbbabdaacabbaa",
        "cacccddaaacaaacaaadaaaaacaddcaddaacaaaaa");
}

TEST_CASE("hash policies read the text of the key, and the addresses") {
  for (const std::string_view policy :
       {"ring_hash", "bounded_load", R"({"maglev": 251})", "rendezvous"}) {
    CAPTURE(policy);
    std::string swapped = owners({policy, {1, 1}, {"y:1", "x:1"}}, "user");
    for (char& name : swapped) name = name == 'a' ? 'b' : 'a';
    CHECK(owners({policy, {1, 1}, {"x:1", "y:1"}}, "user") == swapped);
    CHECK(within(std::count(swapped.begin(), swapped.end(), 'a'), 20, 12));
  }
  CHECK(owners({"jump_hash", {1, 1}}, "user") != owners({"jump_hash", {1, 1}}, "path"));
}

TEST_CASE("the policies of HAProxy and nginx pick no excluded endpoint") {
  for (const std::string_view policy :
       {"smooth_weighted_round_robin", "least_conn", "leastconn", R"({"leastconn": "haproxy"})",
        "roundrobin", "static-rr", "round_robin", "first", "random_draws", "random_two", "map_hash",
        "nginx_hash", "ring_hash", R"({"ring_hash": "nginx"})", R"({"ring_hash": "haproxy"})",
        "bounded_load", R"({"bounded_load": "haproxy"})"}) {
    CAPTURE(policy);
    Picker picker(policy, {9, 2, 1});
    for (const std::string excluded : {"a", "ab", "bc", "c", "ac"}) {
      picker.excluded = excluded;
      std::string names;
      for (picker.key = 0; picker.key < 100; ++picker.key) names += picker.send();
      CHECK(names.find_first_of(excluded) == std::string::npos);
    }
  }
}

TEST_CASE("a part whose endpoints are all excluded still picks") {
  Picker picker(R"({"priority": {"levels": [0, 0, 1], "policy": "roundrobin"}})", {1, 1, 1});
  picker.excluded = "ab";
  CHECK(picker.picks(2) == "ab");
}

}  // namespace
}  // namespace ballast::balancing::policy_products_test
