// SPDX-License-Identifier: Apache-2.0
#include "api/pubsub/ack_id_sealer.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

#include <cstring>
#include <memory>

#include "absl/strings/escaping.h"
#include "base/codec.h"

namespace sluice::api {
namespace {

constexpr std::size_t kBlockBytes = 16;
constexpr std::size_t kTokenBytes = 24;  // three numbers
constexpr std::size_t kPaddedBytes = 2 * kBlockBytes;

struct FreeContext {
  void operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }
};

// Cached for each thread, since setting a key costs more than encrypting two blocks.
EVP_CIPHER_CTX* ContextFor(const std::array<unsigned char, 16>& key) {
  struct Kept {
    std::array<unsigned char, 16> key{};
    std::unique_ptr<EVP_CIPHER_CTX, FreeContext> context;
  };
  thread_local Kept kept;
  if (kept.context == nullptr || kept.key != key) {
    kept.context.reset(EVP_CIPHER_CTX_new());
    kept.key = key;
    const int is_set =
        EVP_EncryptInit_ex(kept.context.get(), EVP_aes_128_ecb(), nullptr, key.data(), nullptr);
    SLUICE_CHECK(is_set == 1, "AES must be available");
    EVP_CIPHER_CTX_set_padding(kept.context.get(), 0);
  }
  return kept.context.get();
}

void EncryptBlock(EVP_CIPHER_CTX* context, unsigned char* block) {
  int size = 0;
  const int is_done = EVP_EncryptUpdate(context, block, &size, block, kBlockBytes);
  SLUICE_CHECK(is_done == 1 && size == kBlockBytes, "a block must be encrypted completely");
}

Status Malformed() {
  return InvalidArgument("an acknowledgement id is not one that this server gave out");
}

}  // namespace

const AckIdSealer::Key& AckIdSealer::DerivedKey() const {
  std::call_once(is_derived_, [this] {
    std::string text = "sluice acknowledgement ids";
    ByteWriter(&text).U64(read_key_());
    std::array<unsigned char, SHA256_DIGEST_LENGTH> digest;
    SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
    std::memcpy(key_.data(), digest.data(), key_.size());
  });
  return key_;
}

std::array<unsigned char, 16> AckIdSealer::SealOf(const unsigned char* token) const {
  std::array<unsigned char, kPaddedBytes> padded{};
  std::memcpy(padded.data(), token, kTokenBytes);
  EVP_CIPHER_CTX* context = ContextFor(DerivedKey());
  std::array<unsigned char, kBlockBytes> block;
  std::memcpy(block.data(), padded.data(), kBlockBytes);
  EncryptBlock(context, block.data());
  for (std::size_t i = 0; i < kBlockBytes; ++i) block[i] ^= padded[kBlockBytes + i];
  EncryptBlock(context, block.data());
  return block;
}

std::string AckIdSealer::Seal(const core::AckId& id) const {
  std::string bytes;
  bytes.reserve(kTokenBytes + kSealBytes);
  ByteWriter w(&bytes);
  w.U64(id.subscription);
  w.U64(id.token.sequence);
  w.U64(id.token.generation);
  const auto seal = SealOf(reinterpret_cast<const unsigned char*>(bytes.data()));
  bytes.append(reinterpret_cast<const char*>(seal.data()), kSealBytes);
  return absl::WebSafeBase64Escape(absl::string_view(bytes.data(), bytes.size()));
}

StatusOr<core::AckId> AckIdSealer::Open(std::string_view text) const {
  std::string bytes;
  const bool is_text =
      absl::WebSafeBase64Unescape(absl::string_view(text.data(), text.size()), &bytes);
  if (!is_text || bytes.size() != kTokenBytes + kSealBytes) return Malformed();
  const auto seal = SealOf(reinterpret_cast<const unsigned char*>(bytes.data()));
  if (CRYPTO_memcmp(seal.data(), bytes.data() + kTokenBytes, kSealBytes) != 0) return Malformed();
  ByteReader r(bytes);
  core::AckId id;
  id.subscription = r.U64();
  id.token.sequence = r.U64();
  id.token.generation = r.U64();
  return id;
}

}  // namespace sluice::api
