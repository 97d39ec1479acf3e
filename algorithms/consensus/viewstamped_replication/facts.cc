#include "algorithms/consensus/viewstamped_replication/facts.h"

#include "sim/protocol/register_fact.h"

namespace ballast {
namespace {

const RegisterFact<ViewChangeBegun> view_change_begun_fact({
    .summary = "The replica has begun a view change.",
    .code = 31,
    .words =
        [](const ViewChangeBegun& f) { return Sentence("gave up its view for view {}", f.view); },
    .is_milestone = true,
    .activity = FactActivity::contest,
    .account =
        [](const ViewChangeBegun& f, StatedAccount& account) {
          account.stated.term = f.view;
          return ReportedPart::term;
        },
});

const RegisterFact<ViewEntered> view_entered_fact({
    .summary = "The replica has entered a view, as its primary or as a backup.",
    .code = 32,
    .words =
        [](const ViewEntered& f) {
          return Sentence("is {} in view {}", f.leads ? "the primary" : "a backup", f.view);
        },
    .is_milestone = true,
    .account =
        [](const ViewEntered& f, StatedAccount& account) {
          account.on_disk = false;  // a replica keeps its log in memory
          account.stated.term = f.view;
          return ReportedPart::term;
        },
});

const RegisterFact<Logged> logged_fact({
    .summary = "The replica's log now ends with this operation.",
    .code = 33,
    .words =
        [](const Logged& f) {
          return Sentence("logged slot {} in view {} ({})", f.slot, f.view, f.value);
        },
    .account =
        [](const Logged& f, StatedAccount& account) {
          account.stated.last_index = {f.slot.value};
          return ReportedPart::log;
        },
});

const RegisterFact<LogCut> log_cut_fact({
    .summary = "The replica has removed the end of its log.",
    .code = 34,
    .words =
        [](const LogCut& f) {
          return f.taken_over
                     ? Sentence("replaced its log by another's state at slot {}", f.last_kept)
                     : Sentence("removed everything after slot {}", f.last_kept);
        },
    .topics = [](const LogCut& f) { return Topics{f.last_kept.next()}; },
    .in_stories = InStories::always,
    .account =
        [](const LogCut& f, StatedAccount& account) {
          account.stated.last_index = {f.last_kept.value};
          return ReportedPart::log;
        },
});

const RegisterFact<CommitAdvanced> commit_advanced_fact({
    .summary = "The replica has moved its commit-number.",
    .code = 35,
    .words =
        [](const CommitAdvanced& f) {
          return Sentence("committed the log up to slot {} in view {}", f.slot, f.view);
        },
    .account =
        [](const CommitAdvanced& f, StatedAccount& account) {
          account.stated.commit_index = {f.slot.value};
          return ReportedPart::commit;
        },
});

}  // namespace
}  // namespace ballast
