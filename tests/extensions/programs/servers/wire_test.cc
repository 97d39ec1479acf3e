#include "sim/extensions/programs/servers/wire.h"

#include <doctest/doctest.h>

namespace ballast::external {
namespace {

// No proper beginning of the message counts as one, and the bytes after it stay.
auto taken(const std::string& message, const auto& take) {
  for (std::size_t size = 0; size < message.size(); ++size) {
    std::string part = message.substr(0, size);
    CHECK_MESSAGE(!take(part), part);
  }
  std::string bytes = message + "next";
  const auto whole = take(bytes).value();
  CHECK(bytes == "next");
  return whole;
}

std::optional<HttpMessage> take_open_response(std::string& bytes) {
  return take_http_response(bytes, /*has_ended=*/false, /*is_to_head=*/false);
}

TEST_CASE("wire: HTTP has three ways to end a body") {
  const auto take = take_open_response;
  CHECK(taken("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nAb", take).body == "Ab");
  CHECK(taken("HTTP/1.1 200 OK\r\nTransfer-Encoding: "
              "chunked\r\n\r\na;x\r\n0123456789\r\n1\r\nz\r\n0\r\nT: 1\r\n\r\n",
              take)
            .body == "0123456789z");
  CHECK(taken("HTTP/1.1 100 Go on\r\n\r\nHTTP/1.1 204 None\r\n\r\n", take).status == 204);
  CHECK(taken("GET / HTTP/1.1\r\n\r\n", take_http_request).keeps_alive);
  CHECK(!taken("GET / HTTP/1.0\r\n\r\n", take_http_request).keeps_alive);
  CHECK(!taken("GET / HTTP/1.1\r\nConnection: Close\r\n\r\n", take_http_request).keeps_alive);
  std::string open = "HTTP/1.0 200 OK\r\n\r\nall";
  CHECK(!take(open));
  CHECK(take_http_response(open, /*has_ended=*/true, /*is_to_head=*/false)->body == "all");
}

TEST_CASE("wire: the answer to HEAD has no body, and a header may have tabs around its value") {
  const auto to_head = [](std::string& bytes) { return take_http_response(bytes, false, true); };
  CHECK(taken("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n", to_head).body.empty());
  CHECK(taken("HTTP/1.1 200 OK\r\nContent-Length:\t2\t\r\n\r\nAb", take_open_response).body ==
        "Ab");
  std::string other = "+PONG\r\n\r\n";
  CHECK(take_open_response(other)->error.contains("PONG"));
}

TEST_CASE("wire: each type of RESP3 becomes text, and pushed data is no reply") {
  for (const auto& [bytes, text] : {std::pair{"_\r\n", ""},
                                    {"#t\r\n", "1"},
                                    {",1.5\r\n", "1.5"},
                                    {"(12345678901234567890\r\n", "12345678901234567890"},
                                    {"=7\r\ntxt:abc\r\n", "abc"},
                                    {"%1\r\n+key\r\n~2\r\n:1\r\n:2\r\n", "key 1 2"},
                                    {"|1\r\n+ttl\r\n:5\r\n:7\r\n", "7"},
                                    {">2\r\n+invalidate\r\n+key\r\n+OK\r\n", "OK"}}) {
    const RespReply reply = taken(bytes, take_resp);
    CHECK(reply.text == text);
    CHECK(!reply.is_error);
  }
  CHECK(taken("!6\r\nERR no\r\n", take_resp).is_error);
}

TEST_CASE("wire: a reply of RESP becomes one text") {
  CHECK(taken("$-1\r\n", take_resp).text.empty());
  CHECK(taken("*2\r\n$4\r\na\r\nb\r\n*2\r\n:-5\r\n+OK\r\n", take_resp).text == "a\r\nb -5 OK");
  CHECK(!taken(":-5\r\n", take_resp).is_error);
  CHECK(taken("-ERR no\r\n", take_resp).is_error);
  CHECK(resp_command({"GET", ""}) == "*2\r\n$3\r\nGET\r\n$0\r\n\r\n");
}

TEST_CASE("wire: base64 has the test vectors of RFC 4648") {
  for (const auto& [plain, coded] :
       {std::pair{"", ""}, {"f", "Zg=="}, {"fo", "Zm8="}, {"foobar", "Zm9vYmFy"}}) {
    CHECK(to_base64(plain) == coded);
    CHECK(from_base64(coded) == plain);
  }
}

}  // namespace
}  // namespace ballast::external
