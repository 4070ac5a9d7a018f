// SPDX-License-Identifier: Apache-2.0
#include "store/key_samples.h"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "base/codec.h"

namespace sluice::store {
namespace {

constexpr char kSamplesProperty[] = "sluice.key_samples.1";

/// Samples the entry at each multiple of a stride. The size of the table is not known in advance,
/// so the stride doubles whenever the sample is full.
class KeySampler final : public rocksdb::TablePropertiesCollector {
 public:
  rocksdb::Status AddUserKey(const rocksdb::Slice& key, const rocksdb::Slice& value,
                             rocksdb::EntryType type, rocksdb::SequenceNumber /*sequence*/,
                             std::uint64_t /*file_size*/) override {
    bytes_ += key.size() + value.size();
    while (bytes_ >= (keys_.size() + 1) * stride_bytes_) {
      keys_.push_back(type == rocksdb::kEntryPut ? key.ToString() : std::string());
      if (keys_.size() == kKeysMax) Halve();
    }
    return rocksdb::Status::OK();
  }

  rocksdb::Status Finish(rocksdb::UserCollectedProperties* properties) override {
    ByteWriter writer(&(*properties)[kSamplesProperty]);
    for (const std::string& key : keys_) writer.Bytes(key);
    return rocksdb::Status::OK();
  }

  [[nodiscard]] rocksdb::UserCollectedProperties GetReadableProperties() const override {
    return {};
  }
  [[nodiscard]] const char* Name() const override { return "KeySampler"; }

 private:
  static constexpr std::size_t kKeysMax = 16;

  void Halve() {
    for (std::size_t i = 0; i < kKeysMax / 2; ++i) keys_[i] = std::move(keys_[2 * i + 1]);
    keys_.resize(kKeysMax / 2);
    stride_bytes_ *= 2;
  }

  std::vector<std::string> keys_;
  std::uint64_t bytes_ = 0;
  std::uint64_t stride_bytes_ = 256;
};

class KeySamplerFactory final : public rocksdb::TablePropertiesCollectorFactory {
 public:
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context /*context*/) override {
    return new KeySampler();
  }
  [[nodiscard]] const char* Name() const override { return "KeySampler"; }
};

}  // namespace

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> MakeKeySampler() {
  return std::make_shared<KeySamplerFactory>();
}

std::vector<std::string> KeySamplesOf(const rocksdb::TableProperties& table) {
  const auto found = table.user_collected_properties.find(kSamplesProperty);
  if (found == table.user_collected_properties.end()) return {};
  std::vector<std::string> keys;
  ByteReader reader(found->second);
  while (reader.ok() && !reader.done()) keys.emplace_back(reader.Bytes());
  if (!reader.ok()) keys.clear();
  return keys;
}

}  // namespace sluice::store
