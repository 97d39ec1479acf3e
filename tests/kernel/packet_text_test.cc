#include "sim/kernel/packet_text.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "sim/kernel/stream.h"

namespace ballast {
namespace {

using std::string_literals::operator""s;

// Frames a message of PostgreSQL's protocol.
std::string postgres(char type, const std::string& body) {
  return type + "\0\0\0"s + static_cast<char>(body.size() + 4) + body;
}

TEST_CASE("a packet of HTTP shows its first line and its body") {
  CHECK(packet_text("PUT /k7 HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n42") == "PUT /k7 42");
  CHECK(packet_text("HTTP/1.1 404 Not Found\r\nServer: x\r\n\r\n") == "HTTP/1.1 404 Not Found");
  CHECK(packet_text("POST /a HTTP/1.0\r\n\r\n\x01\x02"s) == "POST /a <2 bytes>");
}

TEST_CASE("a packet of RESP shows its words") {
  CHECK(packet_text("*3\r\n$3\r\nSET\r\n$2\r\nk7\r\n$2\r\n42\r\n") == "SET k7 42");
  CHECK(packet_text("*2\r\n$-1\r\n:7\r\n") == "(nil) :7");
  CHECK(packet_text("$4\r\na\r\nb\r\n") == "a\r\nb");
  CHECK(packet_text("+OK\r\n") == "+OK\r\n");
}

TEST_CASE("a packet of PostgreSQL shows queries, rows, tags and errors") {
  CHECK(packet_text(postgres('Q', "SELECT 1\0"s)) == "SELECT 1");
  CHECK(packet_text(postgres('P', "s1\0SELECT $1\0\0\0"s) + postgres('D', "Ss1\0"s)) ==
        "SELECT $1");
  CHECK(packet_text(postgres('D', "\0\2\0\0\0\1"s + "7\xff\xff\xff\xff") +
                    postgres('C', "SELECT 1\0"s) + postgres('Z', "I")) == "(7, NULL); SELECT 1");
  CHECK(packet_text(postgres('E', "SERROR\0C40001\0Mno\0\0"s)) == "ERROR: no");
}

TEST_CASE("a packet of another protocol shows only if it is text") {
  CHECK(packet_text("PING 7\n") == "PING 7\n");
  CHECK(packet_text("\x16\x03\x01 hello").empty());
}

TEST_CASE("no credential is shown") {
  for (const std::string& packet :
       {"GET / HTTP/1.1\r\nAuthorization: Basic hunter2\r\n\r\n"s,
        "GET / HTTP/1.1\r\nX-Unusual: hunter2\r\n\r\n"s, "GET /?api_key=hunter2 HTTP/1.1\r\n\r\n"s,
        "HTTP/1.1 200 OK\r\nSet-Cookie: id=hunter2\r\n\r\n"s,
        "POST /v3/x HTTP/1.1\r\n\r\n{\"name\":\"a\",\"password\":\"hunter2\"}"s,
        "asic hunter2\r\nHost: a\r\n\r\n"s, "Host: a\r\nX-Id: hunter2"s,
        "GET / HTTP/1.1\nX-Id: hunter2\n\n"s,
        "GET /a HTTP/1.1\r\n\r\nGET /b HTTP/1.1\r\nX-Id: hunter2\r\n\r\n"s,
        "CONNECT\nlogin:me\npasscode:hunter2\n"s, "{\"privateKey\":\"hunter2\"}"s,
        "*2\r\n$4\r\nAUTH\r\n$7\r\nhunter2\r\n"s, "HELLO 3 auth me hunter2\r\n"s,
        "CONFIG SET requirepass hunter2\r\n"s, "CONNECT {\"user\":\"a\",\"pass\":\"hunter2\"}\r\n"s,
        "redis://me:hunter2@host"s, postgres('p', "hunter2\0"s),
        postgres('Q', "ALTER ROLE a PASSWORD 'hunter2'\0"s)}) {
    CAPTURE(packet);
    CHECK(packet_text(packet).find("hunter2") == std::string::npos);
  }
  for (const std::string harmless :
       {"the author has passed", "GET /bypass/7", "MSG a 1 0\r\n\r\nPING"})
    CHECK(packet_text(harmless) == harmless);
}

TEST_CASE("a damaged or cut packet still gives a short printable text") {
  const std::string whole[] = {
      "PUT /k7 HTTP/1.1\r\nHost: a\r\n\r\n42",
      "*2\r\n$3\r\nGET\r\n$900\r\n" + std::string(900, 'x') + "\r\n",
      postgres('D', "\0\2\0\0\0\1"s + "7\0\0\0\1x"s) + postgres('E', "SERROR\0Mno\0\0"s)};
  for (const std::string& packet : whole) {
    for (std::size_t at = 0; at < std::min<std::size_t>(packet.size(), 50); ++at) {
      for (const char byte : {'\0', '\x7f', '\xff', '9', '-'}) {
        std::string damaged = packet;
        damaged[at] = byte;
        for (const std::string& text : {packet_text(damaged), packet_text(packet.substr(0, at)),
                                        packet_text(packet.substr(at))}) {
          REQUIRE(text.size() <= 500);
          REQUIRE(is_text(text));
        }
      }
    }
  }
}

}  // namespace
}  // namespace ballast
