// What the tracer needs to know of an occurrence, beyond the Occurrence itself. A running world
// knows all of it, and a stored trace most of it.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "sim/kernel/stream.h"
#include "sim/kernel/world.h"
#include "sim/replay/stored_trace.h"

namespace ballast::tracing {

enum class MessageRole : std::uint8_t { request, answer, other };

class OccurrenceDetails {
 public:
  // These concern the occurrence's message. A timer has a name too.
  virtual std::string_view name() const = 0;
  virtual MessageRole role() const = 0;
  virtual Value fields() const = 0;
  virtual bool is_proxied() const = 0;  // REQUIRES a request.
  virtual Outcome outcome() const = 0;  // REQUIRES an answer.
  // Returns how long the server has had the answered copy of the request, if the answer says so.
  virtual std::optional<Duration> held() const { return std::nullopt; }
  // Returns null unless the message is a part of a real server's connection.
  virtual const StreamSegment* segment() const { return nullptr; }

  // These concern its node.
  virtual Time local_time() const = 0;
  virtual std::int64_t drift_ppb() const = 0;
  virtual bool is_paused() const = 0;

 protected:
  ~OccurrenceDetails() = default;
};

class DetailsOfWorld final : public OccurrenceDetails {
 public:
  DetailsOfWorld(const Occurrence& seen, const World& world) : seen_(seen), world_(world) {}

  std::string_view name() const override;
  MessageRole role() const override;
  Value fields() const override;
  bool is_proxied() const override { return bool(world_.pools().path_of(seen_.payload).proxy); }
  Outcome outcome() const override;
  std::optional<Duration> held() const override;
  const StreamSegment* segment() const override {
    return payload_as<StreamSegment>(world_.pools(), seen_.payload);
  }
  Time local_time() const override { return world_.local_time(seen_.node); }
  std::int64_t drift_ppb() const override { return world_.machine(seen_.node).clock.drift_ppb(); }
  bool is_paused() const override { return world_.is_paused(seen_.node); }

 private:
  const Occurrence& seen_;
  const World& world_;
};

// A trace has no clocks, so its spans have true times. It does not say which requests are proxied,
// which then shows only in their answers.
class DetailsOfRecord final : public OccurrenceDetails {
 public:
  explicit DetailsOfRecord(const StoredRecord& record) : record_(record) {}

  std::string_view name() const override { return record_.name; }
  MessageRole role() const override;
  Value fields() const override { return record_.fields != nullptr ? *record_.fields : Value{}; }
  bool is_proxied() const override { return false; }
  Outcome outcome() const override;
  Time local_time() const override { return record_.seen.at; }
  std::int64_t drift_ppb() const override { return 0; }
  bool is_paused() const override { return false; }

 private:
  const StoredRecord& record_;
};

}  // namespace ballast::tracing
