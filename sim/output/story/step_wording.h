// Puts single statements into words.
#pragma once

#include <string>

#include "sim/output/story/selection.h"
#include "sim/output/text/names.h"

namespace ballast {

// Says how much of a step is told.
//   outline   It has the message with its fields, and no changes.
//   bare      It is terse, and if the state has changed, the records' contents are a detail.
//   terse     It has the name of the message, and the changes.
//   usual     It has the message with its fields, and the changes.
//   complete  It also has all that the step has sent.
enum class Verbosity : std::uint8_t { outline, bare, terse, usual, complete };

struct StatementText {
  // The node of the statement's record is the subject of this clause: "was killed". Without a
  // record, it is a whole sentence. It has no full stop.
  std::string clause;
  std::string detail = {};  // These are whole sentences, which the terminal leaves out.
};

class StatementWriter {
 public:
  StatementWriter(const Scenario& scenario, const EventLog& log, const RunOutcome& outcome);

  StatementText text_of(const Statement& statement, Verbosity verbosity) const;
  // Says what a node did in a fact or a failed assertion: "voted for n3 in term 7".
  std::string action(const TraceRecord& record) const;

 private:
  StatementText text_of_kind(const Statement& statement, Verbosity verbosity) const;
  std::string fault(const Statement& statement) const;
  std::string scripted_message(const Statement& statement) const;
  std::string crash(const TraceRecord& crash) const;
  std::string lost_files(const TraceRecord& record) const;
  std::string answer(const Statement& statement) const;
  StatementText step(const Statement& step, Verbosity verbosity) const;
  std::string trigger(const TraceRecord& start, Verbosity verbosity) const;
  std::string occasion(const Statement& statement, Verbosity verbosity) const;
  StatementText changes(const Statement& step, Verbosity verbosity) const;
  std::string messages(const Statement& step, Verbosity verbosity) const;

  const Scenario& scenario_;
  Names names_;
  const EventLog& log_;
  const RunOutcome& outcome_;
  Duration short_time_;
};

}  // namespace ballast
