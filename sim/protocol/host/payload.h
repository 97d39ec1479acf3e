// Message payloads live in typed, reference-counted pools. Events refer to them by type tag and
// slot, so events stay small and a broadcast stores one copy.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <typeindex>
#include <utility>
#include <vector>

#include "sim/base/assert.h"
#include "sim/base/clone_ptr.h"
#include "sim/base/corrupt.h"
#include "sim/base/describe.h"
#include "sim/base/slab.h"
#include "sim/base/time.h"
#include "sim/protocol/request.h"
#include "sim/protocol/user_event.h"

namespace ballast {

// Identifies a payload: its pool and its slot.
struct PayloadRef {
  std::uint32_t type = 0;
  std::uint32_t slot = 0;
};

// The part of a pool that does not depend on the type of its messages.
class AnyPool {
 public:
  virtual ~AnyPool() = default;
  virtual std::unique_ptr<AnyPool> clone() const = 0;
  virtual std::type_index message_type() const = 0;

  void retain(std::uint32_t slot, std::uint32_t more) { headers_[slot].references += more; }
  void release(std::uint32_t slot) {
    Header& header = headers_[slot];
    SIM_ASSERT(header.references > 0, "a message is released once for each time it was sent");
    if (--header.references > 0) return;
    bytes_ -= header.bytes;
    headers_.release(slot);
  }

  // Stores an unreferenced copy of the message with one field changed; see corrupt.h. Returns
  // nothing if no field can change.
  virtual std::optional<std::uint32_t> put_damaged(std::uint32_t slot, std::uint64_t word) = 0;

  std::uint64_t digest(std::uint32_t slot) const { return headers_[slot].digest; }
  // The size of one message, as counted by bytes().
  std::uint64_t bytes_of(std::uint32_t slot) const { return headers_[slot].bytes; }
  // The client values in one message; see Command::carries_value().
  std::uint64_t values_in(std::uint32_t slot) const { return headers_[slot].values; }
  // See Step::send_padded().
  std::uint32_t padding_of(std::uint32_t slot) const { return headers_[slot].padding; }
  void pad(std::uint32_t slot, std::uint32_t bytes) { headers_[slot].padding = bytes; }
  // The name of the message ("RequestVote") and its fields, for traces.
  virtual std::string_view message_name(std::uint32_t slot) const = 0;
  virtual void write_members(std::uint32_t slot, JsonWriter& w) const = 0;
  // Returns the client's request that the message passes on, if it has a member function
  // relayed_request(). Links do not duplicate such a message if they would not duplicate the
  // request.
  virtual RequestId relayed_request(std::uint32_t slot) const = 0;
  std::size_t in_use() const { return headers_.in_use(); }
  // The size of all messages in use, in bytes of a fixed-width encoding: 8 for each word of their
  // descriptions, the same on every machine.
  std::uint64_t bytes() const { return bytes_; }

 protected:
  // Returns the slot for a new message with this content.
  [[gnu::always_inline]] std::uint32_t add(const Fingerprint& content, std::uint32_t references) {
    const std::uint32_t slot = headers_.acquire();
    const auto bytes = static_cast<std::uint32_t>(content.words() * 8);
    headers_[slot] = {.digest = content.value(),
                      .bytes = bytes,
                      .references = references,
                      .values = static_cast<std::uint32_t>(content.values())};
    bytes_ += bytes;
    return slot;
  }

 private:
  struct Header {
    std::uint64_t digest = 0;
    std::uint32_t bytes = 0;
    std::uint32_t padding = 0;
    std::uint32_t references = 0;
    std::uint32_t values = 0;
  };

  Slab<Header> headers_;
  std::uint64_t bytes_ = 0;
};

namespace detail {
template <class... Ts>
std::string_view payload_name(const std::variant<Ts...>& v) {
  return name_of(v);
}
template <Described T>
std::string_view payload_name(const T&) {
  return T::name;
}

template <class T>
concept RelaysRequest = requires(const T& message) { message.relayed_request(); };
template <class T>
RequestId relayed_request([[maybe_unused]] const T& message) {
  if constexpr (RelaysRequest<T>) return message.relayed_request();
  return {};
}
template <class... Ts>
  requires(RelaysRequest<Ts> || ...)
RequestId relayed_request(const std::variant<Ts...>& message) {
  return std::visit([](const auto& each) { return detail::relayed_request(each); }, message);
}
}  // namespace detail

template <class Message>
class Pool final : public AnyPool {
  static constexpr bool has_path = std::same_as<Message, Request> || std::same_as<Message, Answer>;

 public:
  // Stores a message. Each sent copy needs one reference, from `references` or from retain(). An
  // alternative of a variant is accepted too, and is hashed like the variant.
  template <class M = Message>
  [[gnu::always_inline]] std::uint32_t put(M message, std::uint32_t references = 0) {
    Fingerprint content;
    if constexpr (!std::is_same_v<M, Message>) content.fold(index_in<M, Message>);
    fold(content, message);
    const std::uint32_t slot = add(content, references);
    if (slot == cells_.in_use()) cells_.acquire();
    Cell& cell = cells_[slot];
    if constexpr (std::is_same_v<M, Message>) {
      store(cell, std::move(message));
    } else {
      store(cell, std::in_place_index<index_in<M, Message>>, std::move(message));
    }
    cell.path = {};
    return slot;
  }
  const Message& operator[](std::uint32_t slot) const { return cells_[slot].message; }
  // The header of a request or an answer. Faults do not corrupt it, and hashes leave it out.
  ReturnPath path(std::uint32_t slot) const
    requires has_path
  {
    return cells_[slot].path;
  }
  void set_path(std::uint32_t slot, ReturnPath path)
    requires has_path
  {
    cells_[slot].path = path;
  }

  std::unique_ptr<AnyPool> clone() const override {
    return std::unique_ptr<AnyPool>(new Pool(*this));
  }
  std::type_index message_type() const override { return typeid(Message); }
  std::optional<std::uint32_t> put_damaged(std::uint32_t slot, std::uint64_t word) override {
    Message damaged = (*this)[slot];
    if (!corrupt_message(damaged, word)) return std::nullopt;
    const std::uint32_t copy = put(std::move(damaged));
    cells_[copy].path = cells_[slot].path;
    return copy;
  }
  std::string_view message_name(std::uint32_t slot) const override {
    return detail::payload_name(cells_[slot].message);
  }
  void write_members(std::uint32_t slot, JsonWriter& w) const override {
    ballast::write_members(w, cells_[slot].message);
  }
  RequestId relayed_request(std::uint32_t slot) const override {
    return detail::relayed_request(cells_[slot].message);
  }

 private:
  struct NoPath {};
  struct Cell {
    Message message;
    [[no_unique_address]] std::conditional_t<has_path, ReturnPath, NoPath> path;
  };
  // Constructs the message in place. The constructor of a user's message may throw.
  template <class... Arguments>
  [[gnu::always_inline]] static void store(Cell& cell, Arguments&&... arguments) {
    cell.message.~Message();
    try {
      ::new (&cell.message) Message(std::forward<Arguments>(arguments)...);
    } catch (...) {
      ::new (&cell.message) Message();
      throw;
    }
  }

  Slab<Cell> cells_;  // There is one for each slot that was ever used, and none is released.
};

// All pools of a world, by type number. Requests and answers come first: every world has them.
class Pools {
 public:
  static constexpr std::uint32_t request_type = 0;
  static constexpr std::uint32_t answer_type = 1;
  static constexpr std::uint32_t no_type = ~std::uint32_t{0};

  Pools();

  // The operator's commands so far, so that an answer can be matched with its command.
  std::vector<OperatorCommand> commands;
  // Returns null unless the operator has sent this request.
  OperatorCommand* command_of(const RequestId& id) {
    for (OperatorCommand& each : commands) {
      if (each.request.id == id) return &each;
    }
    return nullptr;
  }
  // The bytes of each client value in a message or a record; see Command::carries_value().
  std::uint64_t value_size = 0;
  UserEvents user_events;

  // The number of the pool for `Message`, which is made if there is none yet.
  template <class Message>
  std::uint32_t index_of() {
    return index_of(typeid(Message), [] { return std::unique_ptr<AnyPool>(new Pool<Message>); });
  }

  // REQUIRES type == index_of<Message>(); check a PayloadRef's tag first.
  template <class Message>
  Pool<Message>& typed(std::uint32_t type) {
    return static_cast<Pool<Message>&>(*pools_[type]);
  }
  Pool<Request>& requests() { return typed<Request>(request_type); }
  const Pool<Request>& requests() const {
    return static_cast<const Pool<Request>&>(*pools_[request_type]);
  }
  Pool<Answer>& answers() { return typed<Answer>(answer_type); }
  const Pool<Answer>& answers() const {
    return static_cast<const Pool<Answer>&>(*pools_[answer_type]);
  }

  // Stores the error with one reference.
  PayloadRef put(const ConnectionError& error);
  // Null if the payload is something else.
  const ConnectionError* connection_error(PayloadRef ref) {
    return ref.type == error_type_ ? &typed<ConnectionError>(ref.type)[ref.slot] : nullptr;
  }

  AnyPool& operator[](PayloadRef ref) { return *pools_[ref.type]; }
  const AnyPool& operator[](PayloadRef ref) const { return *pools_[ref.type]; }
  std::size_t in_use() const {
    std::size_t total = 0;
    for (const auto& pool : pools_) total += pool->in_use();
    return total;
  }
  // The header of a request or an answer that was sent to or by a proxy; empty for other payloads.
  ReturnPath path_of(PayloadRef ref) const {
    if (ref.type == request_type) return requests().path(ref.slot);
    if (ref.type == answer_type) return answers().path(ref.slot);
    return {};
  }
  std::uint64_t bytes() const {
    std::uint64_t total = user_events.bytes();
    for (const auto& pool : pools_) total += pool->bytes();
    return total;
  }

 private:
  std::uint32_t index_of(std::type_index type, std::unique_ptr<AnyPool> (*make)());

  std::vector<ClonePtr<AnyPool>> pools_;
  std::uint32_t error_type_ = no_type;  // until the first ConnectionError
};

}  // namespace ballast
