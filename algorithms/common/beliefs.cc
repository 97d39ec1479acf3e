#include "algorithms/common/beliefs.h"

#include "sim/protocol/register_fact.h"

namespace ballast::detection {

Sentence to_sentence(const Belief& belief) {
  return Sentence("{} at incarnation {}", belief.status, belief.incarnation);
}

Subject beliefs_about(NodeId member) { return Subject::of<Belief>(member.value, 0); }

namespace {

const RegisterFact<Believes> believes_fact({
    .summary = "A failure detector considers a member alive, suspected, failed or gone.",
    .words = [](const Believes& f) { return Sentence("marked {} as {}", f.member, f.belief); },
    .topics = [](const Believes& f) { return Topics{beliefs_about(f.member)}; },
    .is_milestone = true,
});

const RegisterFact<Lists> lists_fact({
    .summary = "A failure detector starts to watch a range of members, and considers them alive.",
    .words = [](const Lists& f) { return Sentence("listed {} to {} as alive", f.first, f.last); },
});

const RegisterFact<Watching> watching_fact({
    .summary = "A failure detector has begun a period, and names the bounds that it guarantees.",
    .in_stories = InStories::never,
});

Sentence probe_words(const ProbeEnded& f) {
  return Sentence("got {} ack for its probe of {} at incarnation {}", f.answered ? "an" : "no",
                  f.member, f.incarnation);
}
// Answered probes would flood a story, so they get a topic that no violation has.
Topics probe_topics(const ProbeEnded& f) {
  return {beliefs_about(f.answered ? NodeId{} : f.member)};
}

const RegisterFact<ProbeEnded> probe_ended_fact({
    .summary = "A SWIM member has finished a probe, with or without an ack.",
    .words = probe_words,
    .topics = probe_topics,
});

}  // namespace
}  // namespace ballast::detection
