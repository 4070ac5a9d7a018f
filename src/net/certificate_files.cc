// SPDX-License-Identifier: Apache-2.0
#include "net/certificate_files.h"

#include <openssl/err.h>
#include <openssl/x509.h>
#include <sys/stat.h>

#include <cstdint>

#include "env/posix/file_system.h"
#include "env/text_file.h"
#include "net/tls_context.h"
#include "net/tls_pem.h"

namespace sluice::net {
namespace {

/// Leaves room for a bundle of thousands of authorities.
constexpr std::uint64_t kPemFileBytesMax = std::uint64_t{16} << 20;

/// A terminal behaves like a pipe.
bool IsPipe(const std::string& path) {
  struct stat file{};
  return ::stat(path.c_str(), &file) == 0 && (S_ISFIFO(file.st_mode) || S_ISCHR(file.st_mode));
}

StatusOr<std::string> ReadPemFile(const std::string& path) {
  env::PosixFileSystem files;
  return env::ReadTextFile(files, path, kPemFileBytesMax);
}

StatusOr<std::shared_ptr<const CertificateFiles::Pair>> ParsePair(
    const CertificateFiles::Texts& texts) {
  if (!texts.chain.ok()) return texts.chain.status();
  if (!texts.key.ok()) return texts.key.status();
  SslContextPtr context = MakeTlsContext(TLS_client_method());
  Status status = UseCertificateAndKey(*texts.chain, *texts.key, context.get());
  ERR_clear_error();  // or another connection of this thread would take the error for its own
  if (!status.ok()) return status;
  return std::make_shared<const CertificateFiles::Pair>(
      CertificateFiles::Pair{*texts.chain, *texts.key, std::move(context)});
}

/// Looks only at the pair's own certificate, since peers may ignore an expired one in its chain.
bool HasExpired(const CertificateFiles::Pair& pair) {
  const X509* const certificate = SSL_CTX_get0_certificate(pair.client_context.get());
  return X509_cmp_current_time(X509_get0_notAfter(certificate)) < 0;
}

}  // namespace

PemFile::PemFile(std::string path) : path_(std::move(path)) {
  if (IsPipe(path_)) piped_ = ReadPemFile(path_);
}

StatusOr<std::string> PemFile::Read() const {
  if (piped_) return *piped_;
  // Reading it could block permanently.
  if (IsPipe(path_)) return FailedPrecondition("{} has been replaced by a pipe", path_);
  return ReadPemFile(path_);
}

CertificateFiles::Snapshot CertificateFiles::Current() {
  // The read is under the lock, so that an older content cannot replace a newer one.
  const env::MutexLock lock(mutex_);
  return Update(Read());
}

CertificateFiles::Snapshot CertificateFiles::Use(Texts texts) {
  const env::MutexLock lock(mutex_);
  return Update(std::move(texts));
}

CertificateFiles::Snapshot CertificateFiles::Update(Texts texts) {
  if (texts == last_read_) return snapshot_;
  StatusOr<std::shared_ptr<const Pair>> pair = ParsePair(texts);
  if (pair.ok() && snapshot_.pair != nullptr && HasExpired(**pair) && !HasExpired(*snapshot_.pair))
    pair = InvalidArgument("the new certificate in {} has expired", chain_.path());
  last_read_ = std::move(texts);
  snapshot_.status = pair.status();
  if (snapshot_.pair != nullptr && on_change_) on_change_(snapshot_.status);
  if (pair.ok()) snapshot_.pair = *std::move(pair);
  return snapshot_;
}

}  // namespace sluice::net
