// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads and writes the objects below one prefix of a bucket in S3 or Cloud Storage. It can also
// read a copy of these objects in a local folder. Object names are relative to the prefix. Requests
// are retried after transient errors and unreadable responses, each time on a new connection.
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

class Bucket;
struct BucketOptions;
using BucketOpener = std::function<std::unique_ptr<Bucket>(const BucketOptions&)>;

/// The functions are called on each thread that uses the bucket.
struct BucketOptions {
  Variables variables = {};                 // if empty, the process's environment is used
  std::function<bool()> is_cancelled = {};  // may be empty
  /// Called with the error of a request that is about to be retried. May be empty.
  std::function<void(const Status&)> on_retry = {};
  /// Decides whether to keep retrying a request after five attempts. It gets the time that the
  /// request has taken so far. If it is empty, five attempts are the limit.
  std::function<bool(Duration)> keeps_trying = {};
  BucketOpener open = {};  // if set, it replaces the client of the service; for tests
};

class Bucket {
 public:
  struct Object {
    std::uint64_t bytes = 0;
    Time written_at;           // by the service's clock; the epoch if unknown
    bool is_archived = false;  // in cold storage, such as Glacier; unreadable until restored
  };
  struct Listing {
    std::map<std::string, Object> objects;
    std::set<std::string> folders;

    /// Adds an entry to the listing. `key` is the full name of an object, or the full name of a
    /// folder with a trailing slash.
    void Add(std::string_view key, std::uint64_t bytes = 0, std::string_view written_at = "",
             bool is_archived = false);
  };

  virtual ~Bucket() = default;
  /// Stores an object, and uses a checksum to confirm that the service received it intact.
  /// `digest` is the Sha256Hex of the bytes, which most callers already have.
  virtual Status Put(const std::string& name, std::string bytes, const std::string& digest) = 0;
  virtual StatusOr<std::string> Get(const std::string& name) = 0;
  /// Deletes an object. Succeeds even if the object does not exist.
  virtual Status Delete(const std::string& name) = 0;
  /// Lists the objects and folders directly within `folder`, which must be an empty string or end
  /// with a slash.
  virtual StatusOr<Listing> List(const std::string& folder) = 0;

  /// Downloads an object up to five times, until `is_intact` accepts it. Returns the last download,
  /// so if `is_intact` has accepted none, the damage is in the stored object.
  StatusOr<std::string> GetIntact(const std::string& name,
                                  const std::function<bool(const std::string&)>& is_intact);

 private:
  /// Makes this thread's next request use a new connection, which may reach another machine.
  virtual void Reconnect() {}
};

/// The number of pieces that a backup uploads at a time.
inline constexpr std::size_t kUploadsMax = 4;

/// The size of the largest object that can be read. That is enough for the manifest (the list of
/// files, see manifest.h) of a backup of about three terabytes.
inline constexpr std::size_t kObjectBytesMax = 64u << 20;

/// Creates a client for the bucket at `url`, without sending a request.
/// Errors: INVALID_ARGUMENT for an invalid URL or setting, and FAILED_PRECONDITION if Google's
/// credentials cannot be used.
StatusOr<std::unique_ptr<Bucket>> OpenBucket(std::string_view url, BucketOptions options = {});
/// Returns a read-only Bucket whose objects are the files in `dir`.
[[nodiscard]] std::unique_ptr<Bucket> OpenFolderAsBucket(env::FileSystem& files, std::string dir);

// The functions below are for the implementations of Bucket.
StatusOr<std::unique_ptr<Bucket>> OpenS3Bucket(const BucketUrl& url, BucketOptions options);
StatusOr<std::unique_ptr<Bucket>> OpenGcsBucket(const BucketUrl& url, BucketOptions options);
/// Repeats `request` with backoff while it returns UNAVAILABLE, as long as `options` allow. A
/// response that is not known to be permanent or transient gets five attempts, except in a
/// deletion, where it usually comes from a retention policy.
StatusOr<std::string> WithRetries(const BucketOptions& options, bool is_deletion,
                                  const std::function<StatusOr<std::string>()>& request);
/// Whether a request to a bucket or to a source of credentials is worth retrying after this status.
[[nodiscard]] bool IsTransientHttpStatus(long http_status);
/// Converts a failed HTTP response into an error, by the rules that S3 and Cloud Storage share.
[[nodiscard]] Status ErrorOfResponse(long http_status, std::string_view reason);

/// Returns the value for the Content-MD5 header, or an empty string if OpenSSL is configured to
/// refuse MD5.
[[nodiscard]] std::string Md5Base64(std::string_view bytes);

}  // namespace sluice::server
