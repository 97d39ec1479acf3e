// Reads a program's answers. Both functions throw a ProgramError with every mistake of the answer
// to `hello`, or of the first wrong effect.
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "sim/extensions/programs/item.h"
#include "sim/extensions/programs/program.h"

namespace ballast::external {

// The types that Step needs.
struct StepTypes {
  using Message = Item;
  using Record = Item;
  using Timer = std::uint32_t;
};

constexpr StepRule wrong_effect{"wrong_effect", "the program asked for a wrong effect"};
constexpr std::array<std::string_view, 7> codes_of_malformed_answers{
    "not_json",           "stray_output",        "two_answers",
    "unknown_answer_key", "state_not_an_object", "effects_not_a_list",
    wrong_effect.code};

Hello read_hello(std::string_view line);

// The node that has answered.
struct AnsweringNode {
  Step<StepTypes>& step;
  std::span<const std::string_view> timers;
  std::uint32_t node_count = 0;
  std::string& state;      // compact JSON
  bool is_hosted = false;  // the host then adds members of its own, such as "sockets" and "log"
  bool is_server = false;  // Its facts come from the lines of its log.
};
// Requests the effects of the answer from the step, and updates the state. Returns the answer.
Value apply_answer(std::string_view line, const AnsweringNode& node);

}  // namespace ballast::external
