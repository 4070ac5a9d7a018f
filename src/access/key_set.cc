// SPDX-License-Identifier: Apache-2.0
#include "access/key_set.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/json_codec.h"

namespace sluice::access {
namespace {

using Json = nlohmann::json;

constexpr int kRsaBitsMin = 2048;
constexpr int kRsaBitsMax = 8192;  // bounds the time to verify
constexpr std::size_t kCoordinateBytes = 32;

template <auto function>
struct FreeWith {
  template <typename T>
  void operator()(T* object) const {
    function(object);
  }
};
using BigNumber = std::unique_ptr<BIGNUM, FreeWith<BN_free>>;
using ParamBuilder = std::unique_ptr<OSSL_PARAM_BLD, FreeWith<OSSL_PARAM_BLD_free>>;
using Params = std::unique_ptr<OSSL_PARAM, FreeWith<OSSL_PARAM_free>>;
using KeyContext = std::unique_ptr<EVP_PKEY_CTX, FreeWith<EVP_PKEY_CTX_free>>;
using DigestContext = std::unique_ptr<EVP_MD_CTX, FreeWith<EVP_MD_CTX_free>>;
using EcSignature = std::unique_ptr<ECDSA_SIG, FreeWith<ECDSA_SIG_free>>;

const unsigned char* Bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

BigNumber NumberFrom(std::string_view bytes) {
  return BigNumber(BN_bin2bn(Bytes(bytes), static_cast<int>(bytes.size()), nullptr));
}

std::string BytesIn(const Json& key, const char* member) {
  std::string bytes;
  return absl::WebSafeBase64Unescape(StringMember(key, member), &bytes) ? bytes : std::string();
}

std::shared_ptr<EVP_PKEY> KeyFrom(const char* type, OSSL_PARAM_BLD* builder) {
  const Params params(OSSL_PARAM_BLD_to_param(builder));
  const KeyContext context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (params == nullptr || context == nullptr || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, params.get()) != 1) {
    ERR_clear_error();
    return nullptr;
  }
  return {key, EVP_PKEY_free};
}

std::shared_ptr<EVP_PKEY> RsaKey(const Json& json) {
  const BigNumber modulus = NumberFrom(BytesIn(json, "n"));
  const BigNumber exponent = NumberFrom(BytesIn(json, "e"));
  const ParamBuilder builder(OSSL_PARAM_BLD_new());
  if (BN_num_bits(modulus.get()) < kRsaBitsMin || BN_num_bits(modulus.get()) > kRsaBitsMax ||
      BN_num_bits(exponent.get()) > 64 || BN_is_odd(exponent.get()) == 0 ||
      OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get()) != 1 ||
      OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get()) != 1) {
    return nullptr;
  }
  return KeyFrom("RSA", builder.get());
}

std::shared_ptr<EVP_PKEY> EcKey(const Json& json) {
  const std::string x = BytesIn(json, "x");
  const std::string y = BytesIn(json, "y");
  if (StringMember(json, "crv") != "P-256" || x.size() != kCoordinateBytes ||
      y.size() != kCoordinateBytes) {
    return nullptr;
  }
  const std::string point = "\x04" + x + y;  // uncompressed
  const ParamBuilder builder(OSSL_PARAM_BLD_new());
  if (OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, "P-256", 0) != 1 ||
      OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                       point.size()) != 1) {
    return nullptr;
  }
  return KeyFrom("EC", builder.get());
}

std::optional<KeySet::Key> ReadKey(const Json& json) {
  if (!json.is_object()) return std::nullopt;
  const std::string use = StringMember(json, "use");
  if (!use.empty() && use != "sig") return std::nullopt;
  KeySet::Key key;
  key.id = StringMember(json, "kid");
  const std::string type = StringMember(json, "kty");
  if (type == "RSA") {
    key.algorithm = "RS256";
    key.key = RsaKey(json);
  } else if (type == "EC") {
    key.algorithm = "ES256";
    key.key = EcKey(json);
  }
  const std::string algorithm = StringMember(json, "alg");
  const bool is_other = !algorithm.empty() && algorithm != key.algorithm;
  if (key.key == nullptr || is_other) return std::nullopt;
  return key;
}

/// The signature of a JSON Web Signature, two numbers, as OpenSSL reads it; empty if it is invalid.
std::string ToDer(std::string_view signature) {
  if (signature.size() != 2 * kCoordinateBytes) return {};
  const EcSignature numbers(ECDSA_SIG_new());
  BigNumber r = NumberFrom(signature.substr(0, kCoordinateBytes));
  BigNumber s = NumberFrom(signature.substr(kCoordinateBytes));
  if (numbers == nullptr || ECDSA_SIG_set0(numbers.get(), r.get(), s.get()) != 1) return {};
  static_cast<void>(r.release());  // they belong to the signature now
  static_cast<void>(s.release());
  const int size = i2d_ECDSA_SIG(numbers.get(), nullptr);
  if (size <= 0) return {};
  std::string der(static_cast<std::size_t>(size), '\0');
  auto* out = reinterpret_cast<unsigned char*>(der.data());
  i2d_ECDSA_SIG(numbers.get(), &out);
  return der;
}

}  // namespace

StatusOr<KeySet> KeySet::Parse(std::string_view json) {
  if (json.size() > kKeySetBytesMax) {
    return InvalidArgument("the key set has {} bytes; the limit is {}", json.size(),
                           kKeySetBytesMax);
  }
  const Json document = ParseBoundedJson<Json>(json);
  if (!document.is_object() || !document.contains("keys") || !document["keys"].is_array()) {
    return InvalidArgument("it is not a JSON Web Key Set: expected an object with the list `keys`");
  }
  KeySet set;
  for (const Json& each : document["keys"]) {
    if (set.keys_.size() == kKeysMax) break;
    if (std::optional<Key> key = ReadKey(each)) set.keys_.push_back(*std::move(key));
  }
  if (set.keys_.empty()) {
    return NotFound("the key set has no key for RS256 (2048 bits or more) or ES256");
  }
  return set;
}

KeySet KeySet::Revoked() {
  KeySet set;
  set.is_revoked_ = true;
  return set;
}

bool KeySet::Has(const Key& key) const {
  return std::ranges::any_of(keys_, [&key](const Key& each) {
    return each.id == key.id && each.algorithm == key.algorithm &&
           (each.key == key.key || EVP_PKEY_eq(each.key.get(), key.key.get()) == 1);
  });
}

const KeySet::Key* KeySet::Find(std::string_view id, std::string_view algorithm) const {
  const Key* only = nullptr;
  for (const Key& key : keys_) {
    if (key.algorithm != algorithm) continue;
    if (!id.empty() && key.id == id) return &key;
    if (id.empty() && only != nullptr) return nullptr;
    only = &key;
  }
  return id.empty() ? only : nullptr;
}

bool IsSignatureValid(const KeySet::Key& key, std::string_view text, std::string_view signature) {
  const std::string der = key.algorithm == "ES256" ? ToDer(signature) : std::string(signature);
  const DigestContext context(EVP_MD_CTX_new());
  const bool is_valid =
      !der.empty() && context != nullptr &&
      EVP_DigestVerifyInit_ex(context.get(), nullptr, "SHA256", nullptr, nullptr, key.key.get(),
                              nullptr) == 1 &&
      EVP_DigestVerify(context.get(), Bytes(der), der.size(), Bytes(text), text.size()) == 1;
  ERR_clear_error();
  return is_valid;
}

}  // namespace sluice::access
