// SPDX-License-Identifier: Apache-2.0
#include "server/backup/bucket.h"

#include <absl/strings/escaping.h>
#include <openssl/err.h>
#include <openssl/evp.h>

#include <chrono>
#include <cstdlib>
#include <utility>

#include "base/value_text.h"
#include "env/backoff.h"
#include "env/sleep.h"
#include "sluice/env/system.h"
#include "sluice/status.h"

namespace sluice::server {
namespace {

constexpr int kBucketAttemptsMin = 5;

class FolderBucket final : public Bucket {
 public:
  FolderBucket(env::FileSystem& files, std::string dir) : files_(files), dir_(std::move(dir)) {}

  Status Put(const std::string&, std::string, const std::string&) override {
    return Unimplemented("it is only read");
  }
  Status Delete(const std::string&) override { return Unimplemented("it is only read"); }
  StatusOr<std::string> Get(const std::string& name) override {
    return env::ReadFile(files_, env::JoinPath(dir_, name), kObjectBytesMax);
  }
  StatusOr<Listing> List(const std::string& folder) override {
    const std::string dir = env::JoinPath(dir_, folder);
    Listing listing;
    for (const std::string& name : files_.List(dir).value_or(std::vector<std::string>())) {
      if (const auto stat = files_.Stat(env::JoinPath(dir, name)); stat.ok())
        listing.Add(stat->is_directory ? name + "/" : name, stat->bytes);
    }
    return listing;
  }

 private:
  env::FileSystem& files_;
  const std::string dir_;
};

}  // namespace

void Bucket::Listing::Add(std::string_view key, std::uint64_t bytes, std::string_view written_at,
                          bool is_archived) {
  const bool is_folder = key.ends_with('/');
  if (is_folder) key.remove_suffix(1);
  const std::string name(key.substr(key.rfind('/') + 1));
  if (is_folder) {
    folders.insert(name);
  } else {
    objects[name] = {bytes, ParseTime(written_at).value_or(absl::UnixEpoch()), is_archived};
  }
}

StatusOr<std::string> Bucket::GetIntact(const std::string& name,
                                        const std::function<bool(const std::string&)>& is_intact) {
  for (int attempt = 1;; ++attempt) {
    StatusOr<std::string> bytes = Get(name);
    if (!bytes.ok() || is_intact(*bytes) || attempt == kBucketAttemptsMin) return bytes;
    Reconnect();
  }
}

StatusOr<std::unique_ptr<Bucket>> OpenBucket(std::string_view url, BucketOptions options) {
  SLUICE_ASSIGN_OR_RETURN(const BucketUrl parsed, BucketUrl::Parse(url));
  if (!options.variables) {
    options.variables = [](const char* name) {
      const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): never set
      return std::string(value == nullptr ? "" : value);
    };
  }
  if (!options.is_cancelled) options.is_cancelled = [] { return false; };
  if (!options.keeps_trying) options.keeps_trying = [](Duration) { return false; };
  if (options.open) return options.open(options);
  return (parsed.is_s3 ? OpenS3Bucket : OpenGcsBucket)(parsed, std::move(options));
}

std::unique_ptr<Bucket> OpenFolderAsBucket(env::FileSystem& files, std::string dir) {
  return std::make_unique<FolderBucket>(files, std::move(dir));
}

StatusOr<std::string> WithRetries(const BucketOptions& options, bool is_deletion,
                                  const std::function<StatusOr<std::string>()>& request) {
  env::SystemRandom random;
  env::Backoff backoff({.initial = absl::Milliseconds(200), .multiplier = 2});
  const env::MonotonicTime began = std::chrono::steady_clock::now();
  int unknown_errors = 0;
  for (int attempt = 1; !options.is_cancelled(); ++attempt) {
    StatusOr<std::string> result = request();
    const Duration spent = absl::FromChrono(std::chrono::steady_clock::now() - began);
    const bool retries = absl::IsUnavailable(result.status())
                             ? attempt < kBucketAttemptsMin || options.keeps_trying(spent)
                             : absl::IsUnknown(result.status()) && !is_deletion &&
                                   ++unknown_errors < kBucketAttemptsMin;
    if (!retries || options.is_cancelled()) return result;
    if (options.on_retry) options.on_retry(result.status());
    if (env::PollUntil(backoff.Next(random), options.is_cancelled)) return result;
  }
  return Unavailable("the request was cancelled");
}

bool IsTransientHttpStatus(long http_status) {
  return http_status == 408 || http_status == 429 || http_status >= 500;
}

Status ErrorOfResponse(long http_status, std::string_view reason) {
  const std::string text =
      fmt::format("HTTP {}: {}", http_status, Printable(reason.substr(0, 400)));
  if (http_status == 401)
    return absl::PermissionDeniedError("the credentials were refused: " + text);
  // The cause may also be a retention policy or a storage class.
  if (http_status == 403) return absl::PermissionDeniedError(text);
  if (http_status == 404) return absl::NotFoundError(text);
  return IsTransientHttpStatus(http_status) ? absl::UnavailableError(text)
                                            : absl::UnknownError(text);
}

std::string Md5Base64(std::string_view bytes) {
  std::string digest(16, '\0');
  const int is_done =
      EVP_Digest(bytes.data(), bytes.size(), reinterpret_cast<unsigned char*>(digest.data()),
                 nullptr, EVP_md5(), nullptr);
  if (is_done == 1) return absl::Base64Escape(digest);
  ERR_clear_error();  // or the next TLS call of this thread would report it
  return "";
}

}  // namespace sluice::server
