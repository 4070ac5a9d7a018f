// SPDX-License-Identifier: Apache-2.0
#include "api/pubsub/ack_id_sealer.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <bit>
#include <cstring>
#include <memory>

#include "base/codec.h"
#include "base/sha256.h"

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

// Base64url for this one length. Abseil's functions allocate, and took as long as the cipher.
using IdBytes = std::array<unsigned char, AckIdSealer::kIdLength / 4 * 3>;
constexpr std::string_view kAlphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
constexpr std::uint32_t kNotInAlphabet = 64;
constexpr auto kDigitValues = [] {
  std::array<unsigned char, 256> values{};
  values.fill(kNotInAlphabet);
  for (std::size_t i = 0; i < kAlphabet.size(); ++i) {
    values[static_cast<unsigned char>(kAlphabet[i])] = static_cast<unsigned char>(i);
  }
  return values;
}();

void EncodeId(const IdBytes& bytes, char* out) {
  for (std::size_t i = 0; i < bytes.size(); i += 3) {
    const std::uint32_t group =
        std::uint32_t{bytes[i]} << 16U | std::uint32_t{bytes[i + 1]} << 8U | bytes[i + 2];
    for (const unsigned shift : {18U, 12U, 6U, 0U}) *out++ = kAlphabet[group >> shift & 63U];
  }
}

bool DecodeId(std::string_view text, IdBytes* bytes) {
  if (text.size() != AckIdSealer::kIdLength) return false;
  unsigned char* out = bytes->data();
  std::uint32_t all_digits = 0;
  for (std::size_t i = 0; i < text.size(); i += 4) {
    std::uint32_t group = 0;
    for (std::size_t k = i; k < i + 4; ++k) {
      const std::uint32_t digit = kDigitValues[static_cast<unsigned char>(text[k])];
      all_digits |= digit;
      group = group << 6U | digit;
    }
    for (const unsigned shift : {16U, 8U, 0U}) *out++ = static_cast<unsigned char>(group >> shift);
  }
  return (all_digits & kNotInAlphabet) == 0;
}

Status Malformed() {
  return InvalidArgument("an acknowledgement id is not one that this server gave out");
}

}  // namespace

const AckIdSealer::Key& AckIdSealer::DerivedKey() const {
  std::call_once(is_derived_, [this] {
    std::string text = "sluice acknowledgement ids";
    ByteWriter(&text).U64(read_key_());
    std::memcpy(key_.data(), Sha256(text).data(), key_.size());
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
  std::string text(kIdLength, '\0');
  SealTo(id, text.data());
  return text;
}

void AckIdSealer::SealTo(const core::AckId& id, char* out) const {
  static_assert(std::endian::native == std::endian::little);
  const std::array<std::uint64_t, 3> token{id.subscription, id.token.sequence, id.token.generation};
  IdBytes bytes;
  std::memcpy(bytes.data(), token.data(), kTokenBytes);
  std::memcpy(bytes.data() + kTokenBytes, SealOf(bytes.data()).data(), kSealBytes);
  EncodeId(bytes, out);
}

StatusOr<core::AckId> AckIdSealer::Open(std::string_view text) const {
  IdBytes bytes;
  if (!DecodeId(text, &bytes)) return Malformed();
  const auto seal = SealOf(bytes.data());
  if (CRYPTO_memcmp(seal.data(), bytes.data() + kTokenBytes, kSealBytes) != 0) return Malformed();
  ByteReader r({reinterpret_cast<const char*>(bytes.data()), kTokenBytes});
  core::AckId id;
  id.subscription = r.U64();
  id.token.sequence = r.U64();
  id.token.generation = r.U64();
  return id;
}

}  // namespace sluice::api
