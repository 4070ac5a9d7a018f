// SPDX-License-Identifier: Apache-2.0
#include "net/testing/test_issuer.h"

#include <openssl/ec.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "sluice/status.h"

namespace sluice::net::testing {
namespace {

constexpr long kDaySeconds = 86'400;

KeyPtr MakeKey() { return KeyPtr(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")); }

void AddExtension(int id, const std::string& value, X509* certificate) {
  const std::unique_ptr<X509_EXTENSION, FreeWith<X509_EXTENSION_free>> extension(
      X509V3_EXT_conf_nid(nullptr, nullptr, id, value.c_str()));
  SLUICE_CHECK(extension != nullptr && X509_add_ext(certificate, extension.get(), -1) == 1,
               "the extension is valid");
}

// Without signature and extensions.
CertificatePtr Begin(const std::string& name, long serial, EVP_PKEY* key, long valid_seconds) {
  CertificatePtr certificate(X509_new());
  SLUICE_CHECK(certificate != nullptr && key != nullptr, "out of memory");
  X509_set_version(certificate.get(), X509_VERSION_3);
  ASN1_INTEGER_set(X509_get_serialNumber(certificate.get()), serial);
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), -kDaySeconds);
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), valid_seconds);
  X509_set_pubkey(certificate.get(), key);
  X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate.get()), "CN", MBSTRING_ASC,
                             reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1, 0);
  return certificate;
}

void Sign(X509* certificate, EVP_PKEY* key) {
  SLUICE_CHECK(X509_sign(certificate, key, EVP_sha256()) > 0, "the key signs");
}

template <typename Write>
std::string ToPem(Write write) {
  const BioPtr text(BIO_new(BIO_s_mem()));
  SLUICE_CHECK(write(text.get()) == 1, "out of memory");
  char* data = nullptr;
  const long size = BIO_get_mem_data(text.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

std::string ToPem(X509* certificate) {
  return ToPem([&](BIO* text) { return PEM_write_bio_X509(text, certificate); });
}

CertificatePtr MakeRoot(const std::string& name, EVP_PKEY* key) {
  CertificatePtr root = Begin(name, 1, key, kDaySeconds);
  X509_set_issuer_name(root.get(), X509_get_subject_name(root.get()));
  AddExtension(NID_basic_constraints, "critical,CA:TRUE", root.get());
  Sign(root.get(), key);
  return root;
}

}  // namespace

TestIssuer::TestIssuer(const std::string& name)
    : key_(MakeKey()), certificate_(MakeRoot(name, key_.get())) {}

TestIdentity TestIssuer::Issue(const std::string& names, long valid_seconds) const {
  const KeyPtr key = MakeKey();
  const CertificatePtr issued = Begin("server", 2, key.get(), valid_seconds);
  X509_set_issuer_name(issued.get(), X509_get_subject_name(certificate_.get()));
  AddExtension(NID_subject_alt_name, names, issued.get());
  Sign(issued.get(), key_.get());
  return {ToPem(issued.get()), ToPem([&](BIO* text) {
            return PEM_write_bio_PrivateKey(text, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
          })};
}

std::string TestIssuer::certificate_pem() const { return ToPem(certificate_.get()); }

}  // namespace sluice::net::testing
