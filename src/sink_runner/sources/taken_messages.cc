// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/sources/taken_messages.h"

#include "base/codec.h"

namespace sluice::sink_runner {

StatusOr<TakenMessages> TakenMessages::Decode(std::string_view bytes) {
  TakenMessages messages;
  ByteReader reader(bytes);
  while (reader.ok() && !reader.done()) {
    MessageKey key;
    key.id = std::string(reader.Bytes());
    key.published_micros = static_cast<std::int64_t>(reader.U64());
    messages.keys_.insert(std::move(key));
  }
  if (!reader.ok()) return DataLoss("the messages of a checkpoint are truncated");
  return messages;
}

std::string TakenMessages::Encode(Time now) {
  const std::int64_t oldest = ToMicros(now - kMessageRetentionMax);
  std::erase_if(keys_, [&](const MessageKey& key) { return key.published_micros < oldest; });
  std::string bytes;
  ByteWriter writer(&bytes);
  for (const MessageKey& key : keys_) {
    writer.Bytes(key.id);
    writer.U64(static_cast<std::uint64_t>(key.published_micros));
  }
  return bytes;
}

}  // namespace sluice::sink_runner
