#include "algorithms/placement/facts.h"

#include "sim/protocol/register_fact.h"

namespace ballast::placement {

Subject edit_numbered(std::uint64_t number) { return Subject::of<EditCommitted>(number, 0); }

namespace {

const RegisterFact<EditCommitted> edit_committed_fact({
    .summary = "A majority of the directory's nodes has stored an edit of the lock's holder.",
    .words =
        [](const EditCommitted& f) {
          return Sentence("committed edit {} of the directory{} with token {}", f.number,
                          f.takeover ? ", a takeover," : "", f.token);
        },
    .topics = [](const EditCommitted& f) { return Topics{edit_numbered(f.number)}; },
});

const RegisterFact<ServerMarked> server_marked_fact({
    .summary = "The directory considers a server up or down, and in or out of the cluster.",
    .words =
        [](const ServerMarked& f) {
          return Sentence("marked {} as {}{}", f.server, f.up ? "up" : "down",
                          f.in ? "" : " and out");
        },
    .is_milestone = true,
});

const RegisterFact<ShardPlaced> shard_placed_fact({
    .summary = "The directory has begun a new epoch of a shard. The first replica is the primary.",
    .words =
        [](const ShardPlaced& f) {
          Sentence words("placed shard {}", f.shard);
          if (f.last != f.shard && f.last != last_token)
            words += Sentence(" (up to key {})", f.last.value);
          words += Sentence(" on {} in epoch {}", f.replicas, f.epoch);
          if (f.learner) words += Sentence(", with the learner {}", f.learner);
          if (f.weight > 1) words += Sentence(", weight {}", f.weight);
          return words;
        },
    .topics = [](const ShardPlaced& f) { return Topics{f.shard, f.epoch}; },
});

const RegisterFact<MapPublished> map_published_fact({
    .summary = "The directory hands out the shard map of this epoch.",
    .words =
        [](const MapPublished& f) { return Sentence("published the map of epoch {}", f.epoch); },
    .in_stories = InStories::never,
});

const RegisterFact<PlacementSettled> placement_settled_fact({
    .summary = "The directory has no replica left to move.",
    .words = [](const PlacementSettled&) { return Sentence("had no replica left to move"); },
    .is_milestone = true,
});

const RegisterFact<ServerLocated> server_located_fact({
    .summary = "A shard server has started in this zone and on this machine.",
    .words = [](const ServerLocated& f) { return Sentence("started on {}", f.location); },
});

const RegisterFact<ShardCopied> shard_copied_fact({
    .summary = "A learner has stored a part of a shard.",
    .words =
        [](const ShardCopied& f) {
          return Sentence("stored {}{} bytes of shard {} in epoch {}",
                          f.complete ? "the last " : "", f.bytes, f.shard, f.epoch);
        },
});

const RegisterFact<KeyServed> key_served_fact({
    .summary = "The primary of a shard has answered a request in this epoch.",
    .words =
        [](const KeyServed& f) {
          return Sentence("answered {} for key {} as the primary of shard {} in epoch {}",
                          f.request, f.key, f.shard, f.epoch);
        },
    .related = [](const KeyServed& f) { return Topics{f.shard}; },
});

const RegisterFact<RouteRefused> route_refused_fact({
    .summary = "A server has refused a request because its own map names another primary.",
    .words =
        [](const RouteRefused& f) {
          return Sentence("refused {}, which was routed by epoch {} and not {}", f.request,
                          f.routed_in, f.known);
        },
});

const RegisterFact<HotKey> hot_key_fact({
    .summary = "A single key exceeds split_load, so no split can relieve its servers.",
    .words =
        [](const HotKey& f) {
          return Sentence("had {} requests for key {} in one window, which no split can divide",
                          f.requests, f.key);
        },
});

}  // namespace
}  // namespace ballast::placement
