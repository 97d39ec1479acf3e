// Ranks the events that compete for the rows of a story's timeline.
#pragma once

#include <cstdint>

namespace ballast {

// Says why an event belongs to a story, from the weakest reason to the strongest. A timeline has
// few rows, so it drops the lowest levels first, and within a level the oldest events. An event
// with several reasons has the highest of them. Reasons joined by `=` share a level.
//
// A node is "involved" if the violation names it, or if it took part in the conflict. For example,
// n1 and n2 are both elected in term 7. The two elections are witnesses, and the replies that
// completed their majorities are direct causes. A vote of n1 in term 7 is an involved_fact, a vote
// of n3 in that term is a bystander_fact, and votes in other terms get no row.
enum class Relevance : std::uint8_t {
  // Background fills the rows that remain.

  // A node that is not involved stated a fact about a subject of the story.
  bystander_fact,
  // A server handled a kind of timer or message for the first time in a stall.
  first_step_in_stall = bystander_fact,
  // A real server that is not involved logged a new kind of line.
  bystander_log_line,
  // The entry before a disputed one shows which log the disputed entry continues.
  preceding_entry,
  // A server stated a kind of fact for the first time in a stall.
  first_fact_in_stall = preceding_entry,
  // The message that made a node truncate its log usually explains the truncation.
  truncation_trigger,
  // A fault hit a bystander, or came before the story begins. It may still explain a wrong answer.
  distant_fault = truncation_trigger,

  // The next levels show what the involved nodes did, and what happened to them.

  // A step only increased numbers or lengthened lists in the node's visible state.
  counting_step,
  // A step wrote a record to disk.
  writing_step,
  // An involved node stated a fact about a subject of the story.
  involved_fact,
  // A bystander logged a notable line of a kind that the story already has.
  repeated_notable_log_line,
  // An involved real server logged a new kind of line.
  involved_log_line,
  // A step changed the node's state in another way than by counting up, such as its role.
  state_transition,
  // A server's last fact before a stall shows how far the server had come.
  last_fact_before_stall = state_transition,
  // An involved node crashed, paused or restarted, or its disk was damaged.
  involved_fault,

  // The next levels explain the violation.

  // An event recurs so often in a stall that it seems part of a loop in which the nodes are caught.
  loop_in_stall,
  // A fact is a witness of an earlier violation of another property.
  earlier_witness,
  // A step follows from the arrival of the request that a stall leaves unanswered.
  step_for_stalled_request = earlier_witness,
  // A real server logged a notable line, which is one that the scenario has a pattern for.
  notable_log_line,
  // A step lies two messages before the step of a witness.
  cause_two_messages_back,
  // A step lies on the trail of the update that a wrong answer has missed; see trail.h.
  trail_step = cause_two_messages_back,
  // A step sent the message that triggered the step of a witness.
  cause_one_message_back,
  // A step produced a witness, which is one of the conflicting events. For a wrong answer, this
  // level also has the crash after which the update was gone. If the answer did not come from the
  // node that was the leader at that time, it has that leader's election too.
  direct_cause,
  // The last successful answer and the last election show when progress ended.
  last_progress = direct_cause,

  // The last levels are the violation itself.

  // An operation that the violation names began or ended.
  named_operation,
  // The oldest unanswered request of a stall began, or reached a server that still holds it.
  stalled_request = named_operation,
  // The event is one of those that conflict. The timeline prints it in bold.
  witness,
};

}  // namespace ballast
