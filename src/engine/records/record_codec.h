// SPDX-License-Identifier: Apache-2.0
#pragma once

// Encodes and decodes the records of docs/format/records.md from one list of fields. Each
// record type has one function,
//
//   template <typename Codec>
//   static void Fields(Codec& c, FieldRef<Codec, Thing> thing) {
//     c.Bytes(thing.name);
//     c.Time(thing.create_time);
//   }
//
// which a RecordEncoder and a RecordDecoder both run. If a later version of the record adds a
// field, put that field behind a test such as `if (c.version() >= 2)`. Fields is found by
// argument-dependent lookup, so it must be in this namespace and not in an unnamed one. Declare it
// `static`, which lets the compiler inline it. Only .cc files that define records should include
// this header.
//
// Threading: the same rules apply as for ByteWriter and ByteReader.
// Failure: a decoder does not stop at an error. Past the end of its input it reads zeros, and after
// an invalid value it continues. In both cases, DecodeRecord then returns DATA_LOSS.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "base/codec.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::engine {

/// The version of every record that does not specify another version.
inline constexpr std::uint8_t kRecordVersion = 1;

// The core uses infinite times for "nothing known"; ToMicros saturates them to the ends of the
// microsecond range, and FromMicros turns these into infinite times again.
inline void PutTime(ByteWriter& w, Time t) { w.SignedVarint(ToMicros(t)); }
inline Time GetTime(ByteReader& r) { return FromMicros(r.SignedVarint()); }

inline std::string BeginRecord(std::uint8_t version = kRecordVersion) {
  return std::string(1, static_cast<char>(version));
}

/// Consumes and returns the version byte, which must be between 1 and `last`.
inline StatusOr<std::uint8_t> ReadRecordVersion(ByteReader& r, std::string_view kind,
                                                std::uint8_t last = kRecordVersion) {
  const std::uint8_t version = r.U8();
  if (!r.ok()) return DataLoss("{} record is empty", kind);
  if (version >= 1 && version <= last) return version;
  return FailedPrecondition("{} record has format version {}; this build reads version{} {}", kind,
                            version, last == 1 ? "" : "s up to", last);
}

inline Status CheckDone(const ByteReader& r, std::string_view kind) {
  if (r.done()) return absl::OkStatus();
  return DataLoss("{} record is {}", kind, r.ok() ? "longer than its fields" : "cut short");
}

class RecordEncoder {
 public:
  static constexpr bool kIsDecoder = false;

  explicit RecordEncoder(ByteWriter writer, std::uint8_t version = kRecordVersion)
      : w_(writer), version_(version) {}

  [[nodiscard]] std::uint8_t version() const { return version_; }

  void U32(std::uint32_t v) { w_.U32(v); }
  void U64(std::uint64_t v) { w_.U64(v); }
  void Varint(std::uint64_t v) { w_.Varint(v); }
  void Int(std::int64_t v) { w_.SignedVarint(v); }
  void Double(double v) { w_.Double(v); }
  void Bytes(std::string_view v) { w_.Bytes(v); }
  void Bool(bool v) { w_.U8(v ? 1 : 0); }
  void Time(sluice::Time t) { PutTime(w_, t); }
  void Duration(sluice::Duration d) { w_.SignedVarint(ToMicros(d)); }
  /// Writes `t` as the duration since `start`.
  void TimeSince(sluice::Time start, sluice::Time t) { Duration(t - start); }

  /// Writes an enum as one byte. The decoder accepts any value.
  template <typename E>
  void AnyEnum(E v) {
    w_.U8(static_cast<std::uint8_t>(v));
  }
  /// Writes an enum as one byte. The decoder refuses values outside [first, last].
  template <typename E>
  void Enum(E v, E /*first*/, E /*last*/, std::string_view /*field*/) {
    AnyEnum(v);
  }
  /// Writes an optional enum whose values run from 1 to `last`. An unset value is written as 0.
  template <typename E>
  void OptionalEnum(const std::optional<E>& v, E /*last*/, std::string_view /*field*/) {
    w_.U8(v ? static_cast<std::uint8_t>(*v) : 0);
  }

  /// Writes one byte with a bit for each of `flags`, starting at the lowest bit. A flag is a bool,
  /// or an optional whose bit says whether it is set. The caller lists the fields of an optional
  /// separately. The decoder ignores any other bits.
  template <typename... Ts>
  void Flags(const Ts&... flags) {
    std::uint8_t bits = 0;
    int shift = 0;
    ((bits = static_cast<std::uint8_t>(bits |
                                       (static_cast<int>(static_cast<bool>(flags)) << shift++))),
     ...);
    w_.U8(bits);
  }
  /// Writes the same byte as Flags, but the decoder refuses any other bits.
  template <typename... Ts>
  void KnownFlags(std::string_view /*field*/, const Ts&... flags) {
    Flags(flags...);
  }

  /// Writes a byte that says whether `v` is set, followed by its fields if it is.
  template <typename T>
  void Optional(const std::optional<T>& v) {
    Bool(v.has_value());
    if (v) Fields(*this, *v);
  }
  /// Writes the number of elements, followed by the fields of each element.
  template <typename T>
  void List(const std::vector<T>& elements) {
    w_.Varint(elements.size());
    for (const T& element : elements) Fields(*this, element);
  }
  /// Writes the index of the alternative as one byte. The caller lists its fields separately.
  template <typename... Ts>
  void Alternative(const std::variant<Ts...>& v, std::string_view /*field*/) {
    w_.U8(static_cast<std::uint8_t>(v.index()));
  }

 private:
  ByteWriter w_;
  std::uint8_t version_;
};

/// Each function reads what the RecordEncoder's function of this name writes.
class RecordDecoder {
 public:
  static constexpr bool kIsDecoder = true;

  /// `reader` must outlive the decoder.
  explicit RecordDecoder(ByteReader& reader, std::uint8_t version = kRecordVersion)
      : r_(reader), version_(version) {}

  [[nodiscard]] std::uint8_t version() const { return version_; }

  void U32(std::uint32_t& v) { v = r_.U32(); }
  void U64(std::uint64_t& v) { v = r_.U64(); }
  template <typename T>
  void Varint(T& v) {
    v = static_cast<T>(r_.Varint());
  }
  template <typename T>
  void Int(T& v) {
    v = static_cast<T>(r_.SignedVarint());
  }
  void Double(double& v) { v = r_.Double(); }
  /// Reads into a std::string, or into a std::string_view that then points into the record.
  template <typename T>
  void Bytes(T& v) {
    v = r_.Bytes();
  }
  void Bool(bool& v) { v = r_.U8() != 0; }
  void Time(sluice::Time& t) { t = GetTime(r_); }
  void Duration(sluice::Duration& d) { d = DurationFromMicros(r_.SignedVarint()); }
  void TimeSince(sluice::Time start, sluice::Time& t) {
    t = start + DurationFromMicros(r_.SignedVarint());
  }

  template <typename E>
  void AnyEnum(E& v) {
    v = static_cast<E>(r_.U8());
  }
  template <typename E>
  void Enum(E& v, E first, E last, std::string_view field) {
    const std::uint8_t number = r_.U8();
    if (number < static_cast<std::uint8_t>(first) || number > static_cast<std::uint8_t>(last)) {
      return Refuse(field, number);
    }
    v = static_cast<E>(number);
  }
  template <typename E>
  void OptionalEnum(std::optional<E>& v, E last, std::string_view field) {
    const std::uint8_t number = r_.U8();
    if (number > static_cast<std::uint8_t>(last)) return Refuse(field, number);
    if (number != 0) v = static_cast<E>(number);
  }

  template <typename... Ts>
  void Flags(Ts&... flags) {
    const std::uint8_t bits = r_.U8();
    int shift = 0;
    (SetFlag(flags, (bits >> shift++ & 1) != 0), ...);
  }
  template <typename... Ts>
  void KnownFlags(std::string_view field, Ts&... flags) {
    const std::uint8_t bits = r_.U8();
    int shift = 0;
    (SetFlag(flags, (bits >> shift++ & 1) != 0), ...);
    if (bits >> shift != 0) Refuse(field, bits);
  }

  template <typename T>
  void Optional(std::optional<T>& v) {
    SetFlag(v, r_.U8() != 0);
    if (v) Fields(*this, *v);
  }
  template <typename T>
  void List(std::vector<T>& elements) {
    // The count may be damaged, so long lists get their memory only as elements are read.
    constexpr std::uint64_t kReservedMax = 16;
    const std::uint64_t count = r_.Varint();
    elements.reserve(std::min(count, kReservedMax));
    for (std::uint64_t left = count; left > 0 && r_.ok(); --left) {
      Fields(*this, elements.emplace_back());
    }
  }
  template <typename... Ts>
  void Alternative(std::variant<Ts...>& v, std::string_view field) {
    const std::uint8_t index = r_.U8();
    if (index >= sizeof...(Ts)) return Refuse(field, index);
    std::uint8_t i = 0;
    ((i++ == index ? static_cast<void>(v.template emplace<Ts>()) : void()), ...);
  }

  /// Returns DATA_LOSS unless all bytes were read and every value is one that an encoder writes.
  [[nodiscard]] Status Finish(std::string_view kind) const {
    if (refused_field_.empty()) return CheckDone(r_, kind);
    return DataLoss("{} record has {} {}", kind, refused_field_, refused_value_);
  }

 private:
  static void SetFlag(bool& flag, bool is_set) { flag = is_set; }
  template <typename T>
  static void SetFlag(std::optional<T>& v, bool is_set) {
    if (is_set) {
      v.emplace();
    } else {
      v.reset();
    }
  }
  /// Remembers the first invalid value for Finish. `field` must be a string literal. A value that
  /// was read past the end of the input is ignored, because it does not come from the record.
  void Refuse(std::string_view field, std::uint8_t value) {
    if (!r_.ok() || !refused_field_.empty()) return;
    refused_field_ = field;
    refused_value_ = value;
  }

  ByteReader& r_;
  std::uint8_t version_;
  std::string_view refused_field_;  // the first field that had an invalid value
  std::uint8_t refused_value_ = 0;
};

/// The parameter type of a Fields function: const for an encoder, and mutable for a decoder.
template <typename Codec, typename T>
using FieldRef = std::conditional_t<Codec::kIsDecoder, T&, const T&>;

template <typename Codec>
void Fields(Codec& c, FieldRef<Codec, Time> time) {
  c.Time(time);
}
template <typename Codec>
void Fields(Codec& c, FieldRef<Codec, Duration> duration) {
  c.Duration(duration);
}

/// Encodes the version, followed by the fields. For a long record, pass `bytes_expected` to reserve
/// the memory in advance.
template <typename Record>
[[nodiscard]] std::string EncodeRecord(const Record& record, std::size_t bytes_expected = 0,
                                       std::uint8_t version = kRecordVersion) {
  std::string out = BeginRecord(version);
  if (bytes_expected > 0) out.reserve(bytes_expected);
  RecordEncoder encoder(ByteWriter(&out), version);
  Fields(encoder, record);
  return out;
}

/// Errors: DATA_LOSS for bytes that no encoder wrote, and FAILED_PRECONDITION for a version above
/// `last`. The message names the record's `kind`.
template <typename Record>
[[nodiscard]] StatusOr<Record> DecodeRecord(std::string_view kind, std::string_view value,
                                            std::uint8_t last = kRecordVersion) {
  ByteReader r(value);
  SLUICE_ASSIGN_OR_RETURN(const std::uint8_t version, ReadRecordVersion(r, kind, last));
  Record record;
  RecordDecoder decoder(r, version);
  Fields(decoder, record);
  SLUICE_RETURN_IF_ERROR(decoder.Finish(kind));
  return record;
}

}  // namespace sluice::engine
