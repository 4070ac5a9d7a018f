// SPDX-License-Identifier: Apache-2.0
#include "dispatch/client_certificate.h"

#include <cstdint>

#include "net/tls_context.h"
#include "net/tls_pem.h"

namespace sluice::dispatch {
namespace {

constexpr std::uint64_t kPemFileBytesMax = 1u << 20;

Status CheckPair(const ClientCertificate::Pair& pair) {
  const net::SslContextPtr context = net::MakeTlsContext(TLS_client_method());
  return net::UseCertificateAndKey(pair.chain_pem, pair.key_pem, context.get());
}

}  // namespace

ClientCertificate::Snapshot ClientCertificate::Current() {
  const env::MutexLock lock(mutex_);
  StatusOr<Pair> read = Read();
  if (read == last_read_) return snapshot_;
  last_read_ = std::move(read);
  snapshot_.status = last_read_.ok() ? CheckPair(*last_read_) : last_read_.status();
  if (snapshot_.pair != nullptr) on_change_(snapshot_.status);
  if (snapshot_.status.ok()) snapshot_.pair = std::make_shared<const Pair>(*last_read_);
  return snapshot_;
}

StatusOr<ClientCertificate::Pair> ClientCertificate::Read() const {
  Pair pair;
  SLUICE_ASSIGN_OR_RETURN(pair.chain_pem, env::ReadFile(files_, chain_path_, kPemFileBytesMax));
  SLUICE_ASSIGN_OR_RETURN(pair.key_pem, env::ReadFile(files_, key_path_, kPemFileBytesMax));
  return pair;
}

}  // namespace sluice::dispatch
