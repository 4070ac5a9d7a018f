// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes which functions can be passed to Consumer::Handle, and adapts them for the consumer.
// Only this comment concerns users; the code below is internal.
//
// A handler has one of these signatures, where T is a type into which message data can be decoded
// (see codec.h):
//
//   R(T)                          takes the decoded data of one message
//   R(T, const Message&)          takes the decoded data and the message itself
//   R(const Message&)             takes one message without decoding it
//   R(std::vector<T>)             takes the decoded data of a batch of messages
//   R(std::span<const Message>)   takes a batch without decoding it
//
// The return type R decides what happens to the message. A coroutine returns Task<R> instead.
//
//   void                   The message is acknowledged.
//   Outcome                The message is treated as the outcome says (see outcome.h).
//   Status                 OK acknowledges the message. HandlerSettings::on_error decides what
//                          happens after an error.
//   std::vector<Outcome>   A batch handler returns one outcome for each message. If there are
//                          too few outcomes, the remaining messages are retried.
//   any other type         The value is published to the topic HandlerSettings::reply, and then
//                          the message is acknowledged.
//   StatusOr<R>            An error is treated like a Status, and a value like an R.
//
// Threading: a handler is called from several threads at once if HandlerSettings::workers is
// greater than 1.

#include <cstddef>
#include <exception>
#include <functional>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "sluice/consumer/codec.h"
#include "sluice/consumer/message.h"
#include "sluice/consumer/outcome.h"
#include "sluice/consumer/task.h"
#include "sluice/status.h"

namespace sluice::consumer::internal {

/// The handler's result for one message.
struct Result {
  enum class Kind : std::uint8_t { kOutcome, kReply, kError, kUndecodable, kException, kMissing };
  Kind kind = Kind::kMissing;
  Outcome outcome = {};
  std::string text = {};  // the data of the reply, or the error message
};

/// One call of a handler.
class Call {
 public:
  virtual ~Call() = default;
  /// Must be called once, when all results are set. The Call may be destroyed before Finish
  /// returns.
  virtual void Finish() = 0;

  absl::InlinedVector<Message, 1> messages;
  absl::InlinedVector<Result, 1> results;  // one for each message
  DecodeContext decoding;
};

class AnyHandler {
 public:
  virtual ~AnyHandler() = default;
  /// Runs the handler and calls Call::Finish. For a coroutine, that may happen after Run returns.
  virtual void Run(Call& call) const = 0;
  [[nodiscard]] virtual bool takes_batches() const = 0;
  [[nodiscard]] virtual bool replies() const = 0;
  /// Returns whether the handler is a coroutine, whose calls can wait without occupying a thread.
  [[nodiscard]] virtual bool is_coroutine() const = 0;
};

template <typename F>
struct Signature;
template <typename R, typename... A>
struct Signature<std::function<R(A...)>> {
  using Result = R;
  template <std::size_t I>
  using Argument = std::tuple_element_t<I, std::tuple<A...>>;
  static constexpr std::size_t kArguments = sizeof...(A);
};

template <typename R>
struct Awaited {
  using Type = R;
  static constexpr bool kIsTask = false;
};
template <typename R>
struct Awaited<Task<R>> {
  using Type = R;
  static constexpr bool kIsTask = true;
};

template <typename T>
struct BatchOf {
  static constexpr bool kIsBatch = false;
};
template <typename T>
struct BatchOf<std::vector<T>> {
  using Element = T;
  static constexpr bool kIsBatch = true;
};
template <>
struct BatchOf<std::vector<std::byte>> {
  static constexpr bool kIsBatch = false;
};
template <>
struct BatchOf<std::span<const Message>> {
  using Element = Message;
  static constexpr bool kIsBatch = true;
};

template <typename R>
struct IsReply : std::true_type {};
template <>
struct IsReply<void> : std::false_type {};
template <>
struct IsReply<Outcome> : std::false_type {};
template <>
struct IsReply<Status> : std::false_type {};
template <>
struct IsReply<std::vector<Outcome>> : std::false_type {};
template <typename R>
struct IsReply<StatusOr<R>> : IsReply<R> {};

inline Result ErrorResult(Result::Kind kind, std::string text) {
  return {.kind = kind, .text = std::move(text)};
}
inline Result OutcomeResult(Outcome outcome) {
  return {.kind = Result::Kind::kOutcome, .outcome = std::move(outcome)};
}
inline Result StatusResult(const Status& status) {
  return status.ok() ? OutcomeResult(Ack()) : ErrorResult(Result::Kind::kError, status.ToString());
}
/// Returns the result for a message that could not be decoded. If the data itself is not at fault,
/// the message is retried after a delay.
inline Result UndecodableResult(const Status& status) {
  std::string text(sluice::Message(status));
  return absl::IsInvalidArgument(status)
             ? ErrorResult(Result::Kind::kUndecodable, std::move(text))
             : OutcomeResult(RetryAfter(absl::Seconds(10), std::move(text)));
}
template <typename R>
Result ReplyResult(const R& value, Format format) {
  Result result{.kind = Result::Kind::kReply};
  const Status status = Codec<R>::Encode(value, format, &result.text);
  return status.ok() ? result : StatusResult(status);
}
template <typename R>
struct ValueOf {
  static Result ToResult(R value, Format format) { return ReplyResult(value, format); }
};
template <>
struct ValueOf<Outcome> {
  static Result ToResult(Outcome value, Format /*format*/) {
    return OutcomeResult(std::move(value));
  }
};
template <>
struct ValueOf<Status> {
  static Result ToResult(const Status& value, Format /*format*/) { return StatusResult(value); }
};
template <typename R>
struct ValueOf<StatusOr<R>> {
  static Result ToResult(StatusOr<R> value, Format format) {
    return value.ok() ? ValueOf<R>::ToResult(*std::move(value), format)
                      : StatusResult(value.status());
  }
};

/// Stores the handler's return value as the result of the messages with the indexes `places`. A
/// vector of outcomes has one result for each message; any other value applies to all of them.
template <typename R>
void SetResults(Call& call, std::span<const std::size_t> places, R value) {
  if constexpr (std::is_same_v<R, std::vector<Outcome>>) {
    for (std::size_t i = 0; i < places.size() && i < value.size(); ++i) {
      call.results[places[i]] = OutcomeResult(std::move(value[i]));
    }
  } else {
    Result result = ValueOf<R>::ToResult(std::move(value), call.decoding.format);
    for (const std::size_t place : places.subspan(1)) call.results[place] = result;
    call.results[places.front()] = std::move(result);
  }
}

/// Runs `handle`. If it throws, records the exception as the result of the messages with the
/// indexes `places`.
template <typename Handle>
void CatchAll(Call& call, std::span<const std::size_t> places, const Handle& handle) {
  std::string what;
  try {
    return handle();
  } catch (const std::exception& exception) {
    what = exception.what();
  } catch (...) {
    what = "unknown exception";
  }
  for (const std::size_t place : places) {
    call.results[place] = ErrorResult(Result::Kind::kException, what);
  }
}

/// Adapts a user's function to AnyHandler: decodes its arguments and converts its return value.
template <typename F>
class TypedHandler final : public AnyHandler {
 public:
  explicit TypedHandler(F function) : function_(std::move(function)) {}

  void Run(Call& call) const override {
    call.results.resize(call.messages.size());
    Input input;
    for (std::size_t i = 0; i < call.messages.size(); ++i) Decode(call, i, &input);
    if (input.places.empty()) return call.Finish();
    if constexpr (kIsTask) {
      Await(function_, call, std::move(input));
    } else {
      CatchAll(call, input.places, [&] { SetFrom(call, input); });
      call.Finish();
    }
  }
  [[nodiscard]] bool takes_batches() const override { return kIsBatch; }
  [[nodiscard]] bool replies() const override { return IsReply<R>::value; }
  [[nodiscard]] bool is_coroutine() const override { return kIsTask; }

 private:
  using Types = Signature<decltype(std::function(std::declval<F>()))>;
  static_assert(Types::kArguments == 1 || Types::kArguments == 2,
                "a handler takes a message or a value, and perhaps the message as well");
  using First = std::remove_cvref_t<typename Types::template Argument<0>>;
  using R = typename Awaited<typename Types::Result>::Type;
  static constexpr bool kIsTask = Awaited<typename Types::Result>::kIsTask;
  static constexpr bool kIsBatch = BatchOf<First>::kIsBatch;
  static_assert(!kIsBatch || Types::kArguments == 1, "a handler of batches takes only the batch");
  static_assert(kIsBatch || !std::is_same_v<R, std::vector<Outcome>>,
                "only a handler of batches returns several outcomes");

  static constexpr auto ElementType() {
    if constexpr (kIsBatch) {
      return std::type_identity<typename BatchOf<First>::Element>();
    } else {
      return std::type_identity<First>();
    }
  }
  using Element = typename decltype(ElementType())::type;
  static constexpr bool kIsRaw = std::is_same_v<Element, Message>;

  /// The indexes of the messages that the handler gets, and their decoded values. `values` stays
  /// empty for a handler that takes Message, because it reads the messages of the Call directly.
  struct Input {
    absl::InlinedVector<std::size_t, 1> places;
    std::vector<Element> values;
  };

  static void Decode(Call& call, std::size_t place, Input* input) {
    if (call.results[place].kind != Result::Kind::kMissing) return;  // middleware has decided
    if constexpr (!kIsRaw) {
      static_assert(Receivable<Element>,
                    "to be received, a JSON type needs from_json, and also to_json, which finds "
                    "numbers that do not fit their fields; see kChecksOwnNumbers in json.h");
      StatusOr<Element> value = Codec<Element>::Decode(call.messages[place], call.decoding);
      if (!value.ok()) {
        call.results[place] = UndecodableResult(value.status());
        return;
      }
      input->values.push_back(*std::move(value));
    }
    input->places.push_back(place);
  }

  static decltype(auto) Invoke(const F& function, Call& call, Input& input) {
    if constexpr (kIsBatch && kIsRaw) {
      // If middleware has already decided a message's outcome, that message was moved to the end.
      return function(std::span<const Message>(call.messages.data(), input.places.size()));
    } else if constexpr (kIsBatch) {
      return function(std::move(input.values));
    } else if constexpr (kIsRaw) {
      return function(std::as_const(call.messages.front()));
    } else if constexpr (Types::kArguments == 2) {
      return function(std::move(input.values.front()), std::as_const(call.messages.front()));
    } else {
      return function(std::move(input.values.front()));
    }
  }

  void SetFrom(Call& call, Input& input) const {
    if constexpr (std::is_void_v<R>) {
      Invoke(function_, call, input);
      SetResults(call, input.places, Ack());
    } else {
      SetResults(call, input.places, Invoke(function_, call, input));
    }
  }

  /// Runs a coroutine handler and finishes the call. `input` is passed by value so that it lives as
  /// long as the task.
  static env::internal::Detached Await(const F& function, Call& call, Input input) {
    std::exception_ptr exception;
    try {
      auto task = Invoke(function, call, input);
      if constexpr (std::is_void_v<R>) {
        co_await task;
        SetResults(call, input.places, Ack());
      } else {
        SetResults(call, input.places, co_await task);
      }
    } catch (...) {
      exception = std::current_exception();
    }
    if (exception) CatchAll(call, input.places, [&] { std::rethrow_exception(exception); });
    call.Finish();
  }

  const F function_;
};

}  // namespace sluice::consumer::internal
