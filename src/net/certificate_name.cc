// SPDX-License-Identifier: Apache-2.0
#include "net/certificate_name.h"

#include <openssl/x509v3.h>

#include <algorithm>

#include "base/text.h"
#include "net/tls_context.h"

namespace sluice::net {
namespace {

constexpr std::size_t kNameBytesMax = 512;

std::string NameIn(const ASN1_STRING* value) {
  if (value == nullptr) return {};
  unsigned char* text = nullptr;
  const int size = ASN1_STRING_to_UTF8(&text, value);
  if (size <= 0) return {};
  std::string name(reinterpret_cast<const char*>(text), static_cast<std::size_t>(size));
  OPENSSL_free(text);
  const bool has_control_character = std::ranges::any_of(
      name, [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; });
  if (name.size() > kNameBytesMax || has_control_character || !IsUtf8(name)) return {};
  return name;
}

std::string AlternativeName(const X509& certificate) {
  const std::unique_ptr<GENERAL_NAMES, FreeWith<GENERAL_NAMES_free>> names(
      static_cast<GENERAL_NAMES*>(
          X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (const int kind : {GEN_EMAIL, GEN_URI, GEN_DNS}) {
    for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
      const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
      if (name->type != kind) continue;
      if (std::string text = NameIn(name->d.ia5); !text.empty()) return text;
    }
  }
  return {};
}

std::string CommonName(const X509& certificate) {
  const X509_NAME* const subject = X509_get_subject_name(&certificate);
  const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (at < 0) return {};
  return NameIn(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
}

}  // namespace

std::string CertificateName(const X509& certificate) {
  std::string name = AlternativeName(certificate);
  return name.empty() ? CommonName(certificate) : name;
}

}  // namespace sluice::net
