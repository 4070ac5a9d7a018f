// SPDX-License-Identifier: Apache-2.0
#include "net/trust_store.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <sys/stat.h>

#include <chrono>
#include <vector>

#include "absl/hash/hash.h"
#include "absl/strings/str_split.h"
#include "env/sleep.h"
#include "net/certificate_files.h"
#include "net/tls_context.h"
#include "sluice/env/system.h"

namespace sluice::net {
namespace {

constexpr auto kTrustScanInterval = std::chrono::seconds(1);
/// When a process has this many stores, those that no client uses are dropped.
constexpr std::size_t kTrustStoresMax = 16;

/// Changes when the file, or the target of a symbolic link, is modified, replaced or removed.
std::size_t FileFingerprint(int directory, const char* path) {
  struct stat file{};
  if (::fstatat(directory, path, &file, 0) != 0) return 0;
  return absl::HashOf(file.st_dev, file.st_ino, file.st_size, file.st_ctim.tv_sec,
                      file.st_ctim.tv_nsec);
}

/// File times advance in ticks of up to 10 ms, so two changes within one tick can have the same
/// fingerprint. A load that begins after that tick sees both.
void WaitUntilSettled(const std::string& path) {
  constexpr Duration kTick = absl::Milliseconds(10);
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0) return;
  const Duration age = env::SystemClock().Now() - absl::TimeFromTimespec(file.st_ctim);
  if (absl::AbsDuration(age) < kTick) env::SleepFor(kTick);
}

bool HasCertificates(X509_STORE* store) {
  auto* const all = reinterpret_cast<OPENSSL_STACK*>(X509_STORE_get1_all_certs(store));
  const bool has_any = OPENSSL_sk_num(all) > 0;
  OPENSSL_sk_pop_free(all, [](void* each) { X509_free(static_cast<X509*>(each)); });
  return has_any;
}

/// Covers the entries that OpenSSL may read, which have names like `4042bcee.0`.
std::size_t DirectoryFingerprint(const std::string& directories) {
  std::size_t sum = 0;
  for (const absl::string_view path : absl::StrSplit(directories, ':', absl::SkipEmpty())) {
    const std::unique_ptr<DIR, FreeWith<::closedir>> listing(::opendir(std::string(path).c_str()));
    if (listing == nullptr) continue;
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread reads this stream
    while (const dirent* entry = ::readdir(listing.get())) {
      if (::fnmatch("????????.[0-9]*", entry->d_name, 0) != 0) continue;
      sum += FileFingerprint(::dirfd(listing.get()), entry->d_name);
    }
  }
  return sum;
}

/// Adds the certificates and revocation lists of a bundle. Returns whether it has any.
bool AddBundle(const std::string& pem, X509_STORE* store) {
  const BioPtr reader(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  std::string no_passphrase;  // by default, OpenSSL would prompt on the terminal
  auto* const entries = reinterpret_cast<OPENSSL_STACK*>(
      PEM_X509_INFO_read_bio(reader.get(), nullptr, nullptr, no_passphrase.data()));
  int added = 0;
  for (int i = 0; i < OPENSSL_sk_num(entries); ++i) {
    const auto* const entry = static_cast<X509_INFO*>(OPENSSL_sk_value(entries, i));
    if (entry->x509 != nullptr) added += X509_STORE_add_cert(store, entry->x509);
    if (entry->crl != nullptr) added += X509_STORE_add_crl(store, entry->crl);
  }
  OPENSSL_sk_pop_free(entries, [](void* each) { X509_INFO_free(static_cast<X509_INFO*>(each)); });
  return added > 0;
}

Status LoadCertificates(const TrustSources& sources, X509_STORE* store) {
  if (const std::string& path = sources.file; !path.empty()) {
    const StatusOr<std::string> pem = PemFile(path).Read();
    if (absl::IsInvalidArgument(pem.status())) return pem.status();
    const bool has_any = pem.ok() && AddBundle(*pem, store);
    if (!has_any && !sources.are_defaults) {
      if (!pem.ok()) return NotFound("the file of trusted certificates {} cannot be read", path);
      return InvalidArgument(
          "the file of trusted certificates {} holds no certificate in PEM format", path);
    }
  }
  // OpenSSL reads a certificate from a directory when a chain first needs it, and then keeps it.
  if (!sources.directories.empty()) {
    SLUICE_CHECK(X509_STORE_load_path(store, sources.directories.c_str()) == 1, "out of memory");
  }
  return absl::OkStatus();
}

}  // namespace

std::shared_ptr<TrustStore> TrustStore::Shared(const TrustSources& sources) {
  struct Registry {
    env::Mutex mutex;
    std::vector<std::shared_ptr<TrustStore>> stores ABSL_GUARDED_BY(mutex);
  };
  // The registry is never destroyed, because OpenSSL's exit handler may run first.
  static auto* const kRegistry = new Registry;
  const env::MutexLock lock(kRegistry->mutex);
  for (const std::shared_ptr<TrustStore>& store : kRegistry->stores) {
    if (store->sources_ == sources) return store;
  }
  if (kRegistry->stores.size() >= kTrustStoresMax) {
    std::erase_if(kRegistry->stores, [](const auto& store) { return store.use_count() == 1; });
  }
  return kRegistry->stores.emplace_back(std::make_shared<TrustStore>(sources));
}

TrustStore::Snapshot TrustStore::Current(env::MonotonicTime now) {
  const env::MutexLock lock(mutex_);
  Refresh(now);
  return snapshot_;
}

bool TrustStore::HasChangedSince(std::uint64_t generation, env::MonotonicTime now) {
  const env::MutexLock lock(mutex_);
  if (now >= next_scan_) Refresh(now);
  return snapshot_.generation != generation;
}

void TrustStore::Refresh(env::MonotonicTime now) {
  // The fingerprints are taken first, so that a change during the load causes another load.
  const std::size_t file = FileFingerprint(AT_FDCWD, sources_.file.c_str());
  const bool has_file_changed = std::exchange(file_fingerprint_, file) != file;
  bool must_load = has_file_changed;
  if (now >= next_scan_) {
    next_scan_ = now + kTrustScanInterval;
    const std::size_t directories = DirectoryFingerprint(sources_.directories);
    if (std::exchange(directory_fingerprint_, directories) != directories) must_load = true;
    // A load can fail for reasons outside the files, such as a lack of file descriptors.
    if (snapshot_.certificates == nullptr || !snapshot_.status.ok()) must_load = true;
  }
  if (!must_load) return;
  WaitUntilSettled(sources_.file);
  std::shared_ptr<X509_STORE> certificates(X509_STORE_new(), X509_STORE_free);
  SLUICE_CHECK(certificates != nullptr, "out of memory");
  snapshot_.status = LoadCertificates(sources_, certificates.get());
  ERR_clear_error();  // or a connection of this thread would take the error for its own
  if (!snapshot_.status.ok()) return;
  // An invalid file in a default location is not an error.
  if (has_file_changed && snapshot_.generation > 0 && !HasCertificates(certificates.get())) return;
  snapshot_.certificates = std::move(certificates);
  ++snapshot_.generation;
}

}  // namespace sluice::net
