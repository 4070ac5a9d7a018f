// SPDX-License-Identifier: Apache-2.0
#pragma once

// The objects below one prefix of a bucket in S3 or Cloud Storage, or a copy of them in a folder.
// Names are relative to the prefix. Requests are retried after transient errors.
//
// Threading: any thread; calls block.
// Failure: NOT_FOUND for a missing object; FAILED_PRECONDITION for a missing bucket;
// PERMISSION_DENIED for missing credentials or a refused request; UNAVAILABLE for a transient error
// or a cancelled request; UNKNOWN otherwise.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "base/bucket_url.h"
#include "env/file_system.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::server {

/// Returns the value of an environment variable, or an empty string.
using Variables = std::function<std::string(const char* name)>;

struct BucketOptions {
  Variables variables = {};                 // empty: those of the process
  std::function<bool()> is_cancelled = {};  // may be empty
  /// Gets the error of a request that is about to be retried. May be empty.
  std::function<void(const Status&)> on_retry = {};
  /// A request is tried five times, and then for as long as this returns true for the time that it
  /// has taken so far. May be empty.
  std::function<bool(Duration)> keeps_trying = {};
};

class Bucket {
 public:
  struct Object {
    std::uint64_t bytes = 0;
    Time written_at;           // by the clock of the service; the epoch if it is unknown
    bool is_archived = false;  // its storage class cannot be read until somebody thaws it
  };
  struct Listing {
    std::map<std::string, Object> objects;
    std::set<std::string> folders;

    /// `key` is the full name of an object, or of a folder with a slash at its end.
    void Add(std::string_view key, std::uint64_t bytes = 0, std::string_view written_at = "",
             bool is_archived = false);
  };

  virtual ~Bucket() = default;
  /// The service confirms the checksum of what it has stored.
  virtual Status Put(const std::string& name, std::string bytes) = 0;
  virtual StatusOr<std::string> Get(const std::string& name) = 0;
  /// Also succeeds if there is no such object.
  virtual Status Delete(const std::string& name) = 0;
  /// What is directly within `folder`, which is empty or ends with a slash.
  virtual StatusOr<Listing> List(const std::string& folder) = 0;
};

/// The largest object, which is the manifest of about three terabytes.
inline constexpr std::size_t kObjectBytesMax = 64u << 20;

/// Sends no request. Errors: INVALID_ARGUMENT; FAILED_PRECONDITION for Google's credentials.
StatusOr<std::unique_ptr<Bucket>> OpenBucket(std::string_view url, BucketOptions options = {});
/// It can only be read.
[[nodiscard]] std::unique_ptr<Bucket> OpenFolderAsBucket(env::FileSystem& files, std::string dir);

// For the implementations.
StatusOr<std::unique_ptr<Bucket>> OpenS3Bucket(const BucketUrl& url, BucketOptions options);
StatusOr<std::unique_ptr<Bucket>> OpenGcsBucket(const BucketUrl& url, BucketOptions options);
/// Repeats `request` with backoff while it returns UNAVAILABLE, as long as `options` allow.
StatusOr<std::string> WithRetries(const BucketOptions& options,
                                  const std::function<StatusOr<std::string>()>& request);
/// Whether a response of a bucket or of a source of credentials is worth a retry.
[[nodiscard]] bool IsTransientHttpStatus(long http_status);
/// The error for a failed response, by the rules that both services share.
[[nodiscard]] Status ErrorOfResponse(long http_status, std::string_view reason);

/// In lower-case hexadecimal.
[[nodiscard]] std::string Sha256Hex(std::string_view bytes);
/// The value for the header Content-MD5. Empty if OpenSSL is configured to refuse MD5.
[[nodiscard]] std::string Md5Base64(std::string_view bytes);

}  // namespace sluice::server
