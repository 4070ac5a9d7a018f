// SPDX-License-Identifier: Apache-2.0
#include "sluice/workqueue/open_queue.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <initializer_list>
#include <string_view>
#include <system_error>
#include <utility>

#include "env/posix/file_system.h"
#include "sluice/workqueue/cloud_transport.h"
#include "sluice/workqueue/retrying_store.h"
#include "sluice/workqueue/sharded_store.h"

namespace sluice::workqueue {
namespace {

constexpr std::string_view kBucketScheme = "gs://";
// The workers of a bucket compare a lease with their own clocks, which may differ by seconds.
constexpr Duration kBucketLeaseMin = absl::Seconds(10);

std::string Variable(const char* name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the variables
  const char* const value = std::getenv(name);  // tidy: allow(banned-call) names the service
  return value == nullptr ? "" : value;
}

/// The first of these variables that is set: the names that Cloud Run gives services and jobs.
std::string FirstSet(std::initializer_list<const char*> variables) {
  for (const char* const variable : variables) {
    if (std::string value = Variable(variable); !value.empty()) return value;
  }
  return "unknown";
}

/// Also true for two paths of one existing folder.
bool IsSameStore(const std::string& a, const std::string& b) {
  std::error_code no_folder;
  return a == b || std::filesystem::equivalent(a, b, no_folder);
}

/// Returns zero if the folder has no database (docs/format/workqueue-folder.md).
std::uint64_t DatabaseInode(const std::string& folder) {
  struct stat file{};
  return ::stat((folder + "/queue.db").c_str(), &file) == 0 ? file.st_ino : 0;
}

/// An empty folder is an empty queue, even with the entries that a new volume or a checkout has.
bool HasForeignFiles(const std::string& folder) {
  const auto names = env::PosixFileSystem().List(folder);
  return names.ok() && std::ranges::any_of(*names, [](const std::string& name) {
           return !name.starts_with('.') && !name.starts_with("queue.") && name != "lost+found";
         });
}

}  // namespace

OpenQueue::OpenQueue(const std::string& queue_name)
    : metrics_({{"service_name", FirstSet({"K_SERVICE", "CLOUD_RUN_JOB"})},
                {"revision_name", FirstSet({"K_REVISION", "CLOUD_RUN_EXECUTION"})},
                {"queue_name", queue_name}}) {}

StatusOr<std::unique_ptr<ObjectStore>> OpenQueue::OpenBucket(const std::string& bucket) {
  constexpr std::string_view kNameCharacters = "abcdefghijklmnopqrstuvwxyz0123456789-_.";
  if (bucket.empty() || bucket.find_first_not_of(kNameCharacters) != std::string::npos) {
    return InvalidArgument("store {}{}: invalid bucket name", kBucketScheme, bucket);
  }
  if (transport_ == nullptr) {
    SLUICE_ASSIGN_OR_RETURN(transport_, CloudTransport::Make(Variable("STORAGE_EMULATOR_HOST")));
  }
  auto cloud = std::make_unique<CloudStore>(bucket, transport_.get());
  CloudStore* const unretried = cloud.get();
  auto store = std::make_unique<RetryingStore>(std::move(cloud));
  const Status checked = store->Read([unretried] { return unretried->CheckBucket(); });
  if (checked.ok()) return store;
  return WithPrefix(fmt::format("store {}{}", kBucketScheme, bucket), checked);
}

StatusOr<std::unique_ptr<ObjectStore>> OpenQueue::OpenStore(const std::string& location,
                                                            Missing missing) {
  if (location.starts_with(kBucketScheme)) return OpenBucket(location.substr(kBucketScheme.size()));
  if (location.find("://") != std::string::npos) {
    return InvalidArgument("store {}: expected a directory or {}BUCKET", location, kBucketScheme);
  }
  if (std::error_code error; !std::filesystem::exists(location, error)) is_new_ = true;
  if (missing == Missing::kFail && DatabaseInode(location) == 0 && HasForeignFiles(location)) {
    return NotFound(
        "store {}: this directory has other files, but no work queue; check the path, or use an "
        "empty directory for a new queue",
        location);
  }
  SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<ObjectStore> store, FolderStore::Open(location, missing));
  database_inodes_[location] = DatabaseInode(location);
  return store;
}

Status OpenQueue::CheckFolders() const {
  for (const auto& [folder, inode] : database_inodes_) {
    if (DatabaseInode(folder) == inode) continue;
    return FailedPrecondition("store {}: the queue was removed or replaced during this run",
                              folder);
  }
  return absl::OkStatus();
}

StatusOr<std::unique_ptr<OpenQueue>> OpenQueue::Open(const std::vector<std::string>& locations,
                                                     Missing missing, const QueueOptions& options,
                                                     ShardedStore::OnMisplaced on_misplaced) {
  if (locations.empty()) return InvalidArgument("a work queue needs a folder or a bucket");
  std::unique_ptr<OpenQueue> open(new OpenQueue(options.name));
  std::vector<std::unique_ptr<ObjectStore>> shards;
  for (const std::string& location : locations) {
    const auto is_same = [&](const std::string& other) { return IsSameStore(location, other); };
    if (std::ranges::count_if(locations, is_same) > 1) {
      return InvalidArgument("store {}: specified more than once", location);
    }
    if (location.starts_with(kBucketScheme) && options.lease < kBucketLeaseMin) {
      return InvalidArgument(
          "store {}: a lease of {} is too short for a bucket; use at least {}, or a machine whose "
          "clock is ahead could take over keys that are still running",
          location, absl::FormatDuration(options.lease), absl::FormatDuration(kBucketLeaseMin));
    }
    SLUICE_ASSIGN_OR_RETURN(shards.emplace_back(), open->OpenStore(location, missing));
  }
  open->store_ = shards.size() == 1
                     ? std::move(shards.front())
                     : std::make_unique<ShardedStore>(std::move(shards), std::move(on_misplaced));
  WorkQueue::Environment environment{.store = open->store_.get(), .metrics = &open->metrics_};
  // A lease extension over the network occasionally takes 100 ms.
  if (open->transport_ != nullptr) environment.refresh_threads = 8;
  SLUICE_ASSIGN_OR_RETURN(open->queue_, WorkQueue::Make(environment, options));
  return open;
}

}  // namespace sluice::workqueue
