#include "sim/protocol/notes.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace ballast::notes_test {
namespace {

using namespace literals;
using Texts = std::vector<std::string>;

BALLAST_ENUM(Mode, push, pull);

struct Probe {
  Duration at;
  bool repeats = false;
  std::uint32_t times = 1;
  std::string why_idle(const Peers& peers) const { return peers.why_too_late(at); }
  static constexpr std::string_view name = "probe";
  static constexpr auto fields =
      Fields{field("at", &Probe::at), field("repeats", &Probe::repeats),
             field("times", &Probe::times).only_if(&Probe::repeats, "once")};
};

struct Silence {
  static constexpr std::string_view name = "silence";
  static constexpr auto fields = Fields{};
};

struct Options {
  Mode mode = Mode::push;
  std::uint32_t retries = 0;
  std::uint32_t window = 1;
  bool keepalive = false;
  Probe nested{.at = {}, .times = 7};
  std::optional<Probe> optional = {};
  std::vector<Probe> list = {};
  std::variant<Silence, Probe> choice = {};

  std::string why_no_window() const { return window > 8 ? std::to_string(window) : ""; }
  static constexpr Applies with_retries{&Options::retries, "no retries"};
  static constexpr auto fields =
      Fields{field("mode", &Options::mode),
             field("retries", &Options::retries),
             field("window", &Options::window)
                 .applies(with_retries, &Options::why_no_window)
                 .at_least(1)
                 .only_if([](auto& c) { return c.mode == Mode::push; }, "{mode} {retries}"),
             field("keepalive", &Options::keepalive).only_if(&Peers::has_tcp, "no tcp"),
             field("nested", &Options::nested),
             field("optional", &Options::optional).applies(with_retries),
             field("list", &Options::list),
             field("choice", &Options::choice)};
};

// Returns "SETTING: REASON" for each note.
Texts notes_on(const Options& options, const Peers& peers = {}) {
  std::vector<Note> notes;
  note_unused(Notes(notes), "o", options, peers);
  Texts texts;
  for (const Note& note : notes) {
    CHECK(note.code == "no_effect");
    texts.push_back(note.setting + note.message.substr(note.message.rfind(':')));
  }
  return texts;
}

TEST_CASE("an option gets a note only if it differs from its default and does not apply") {
  CHECK(notes_on({}).empty());
  CHECK(notes_on({.retries = 1, .window = 2}).empty());
  CHECK(notes_on({.window = 2}) == Texts{"o.window: no retries"});
}

TEST_CASE("the first condition that fails gives the only note") {
  CHECK(notes_on({.mode = Mode::pull, .window = 9}) == Texts{"o.window: no retries"});
  CHECK(notes_on({.mode = Mode::pull, .retries = 1, .window = 9}) == Texts{"o.window: 9"});
}

TEST_CASE("a reason shows the values of the keys that it names") {
  CHECK(notes_on({.mode = Mode::pull, .retries = 3, .window = 2}) == Texts{"o.window: pull 3"});
}

TEST_CASE("a condition may ask the context") {
  CHECK(notes_on({.keepalive = true}) == Texts{"o.keepalive: no tcp"});
  CHECK(notes_on({.keepalive = true}, {.groups = {}, .has_tcp = true}).empty());
}

TEST_CASE("the walk enters structs, optionals, lists and alternatives") {
  const Probe idle{.at = {}, .times = 2};
  CHECK(notes_on(
            {.retries = 1, .nested = idle, .optional = idle, .list = {{}, idle}, .choice = idle}) ==
        Texts{"o.nested.times: once", "o.optional.times: once", "o.list.1.times: once",
              "o.choice.probe.times: once"});
}

TEST_CASE("a nested struct has the defaults that the outer one gives it") {
  CHECK(notes_on({.nested = {.at = 1_s, .times = 7}}).empty());
  CHECK(notes_on({.nested = {.at = 1_s, .times = 1}}) == Texts{"o.nested.times: once"});
}

TEST_CASE("nothing within a setting that has got a note gets another") {
  const Probe idle{.at = 2_s, .times = 2};
  CHECK(notes_on({.optional = idle}) == Texts{"o.optional: no retries"});
  const Texts late = notes_on({.list = {idle}}, {.groups = {}, .duration = 2_s});
  REQUIRE(late.size() == 1);
  CHECK(late[0].starts_with("o.list.0:"));
}

TEST_CASE("unused() notes only the options that differ from their defaults") {
  std::vector<Note> notes;
  Notes(notes).within("o", Options{.window = 2}).unused({"retries", "window"}, "why");
  REQUIRE(notes.size() == 1);
  CHECK(notes[0].setting == "o.window");
}

}  // namespace
}  // namespace ballast::notes_test
