// SPDX-License-Identifier: Apache-2.0
#pragma once

// A bucket in memory, whose calls a test can watch and fail. Test code only.
//
// Threading: calls and their hooks run one at a time. Change the members only between calls, or in
// a hook.

#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/sha256.h"
#include "base/value_text.h"
#include "server/backup/bucket.h"
#include "sluice/env/clock.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::server {

class FakeBucket final : public Bucket {
 public:
  struct Stored {
    std::string bytes;
    Time written_at = {};
    bool is_archived = false;
  };
  /// Gets a call, such as "Put NAME". If it returns an error, the call fails with it.
  using Hook = std::function<Status(const std::string& call)>;

  explicit FakeBucket(const env::Clock& clock) : clock_(clock) {}

  Status Put(const std::string& name, std::string bytes, const std::string& digest) override {
    EXPECT_EQ(digest, Sha256Hex(bytes));
    const env::MutexLock lock(mutex_);
    SLUICE_RETURN_IF_ERROR(Begin("Put " + name));
    objects[name] = {std::move(bytes), clock_.Now()};
    return after_put ? after_put(name) : Status();
  }
  StatusOr<std::string> Get(const std::string& name) override {
    const env::MutexLock lock(mutex_);
    SLUICE_RETURN_IF_ERROR(Begin("Get " + name));
    const auto found = objects.find(name);
    if (found == objects.end()) return NotFound("no object {}", name);
    if (found->second.is_archived) return absl::PermissionDeniedError("it is archived");
    return found->second.bytes;
  }
  Status Delete(const std::string& name) override {
    const env::MutexLock lock(mutex_);
    SLUICE_RETURN_IF_ERROR(Begin("Delete " + name));
    objects.erase(name);
    return {};
  }
  StatusOr<Listing> List(const std::string& folder) override {
    const env::MutexLock lock(mutex_);
    SLUICE_RETURN_IF_ERROR(Begin("List " + folder));
    Listing listing;
    for (const auto& [name, object] : objects) {
      if (!name.starts_with(folder)) continue;
      const std::size_t slash = name.find('/', folder.size());
      listing.Add(name.substr(0, slash == std::string::npos ? slash : slash + 1),
                  object.bytes.size(), TimeText(object.written_at), object.is_archived);
    }
    return listing;
  }

  [[nodiscard]] BucketOpener opener() {
    return
        [this](const BucketOptions& options) { return std::make_unique<Client>(*this, options); };
  }

  /// From now on, the calls that match "`verb` *`part`*" fail with `error`.
  void Refuse(const std::string& verb, const std::string& part = "",
              const Status& error = absl::PermissionDeniedError("refused")) {
    before = [=](const std::string& call) {
      return call.starts_with(verb) && call.find(part) != std::string::npos ? error : Status();
    };
  }
  /// The sorted names that contain `part`.
  [[nodiscard]] std::vector<std::string> Names(std::string_view part = "") const {
    const env::MutexLock lock(mutex_);
    std::vector<std::string> names;
    for (const auto& [name, object] : objects) {
      if (name.find(part) != std::string::npos) names.push_back(name);
    }
    return names;
  }

  std::map<std::string, Stored> objects;
  std::vector<std::string> calls;
  /// The calls that a real client would still retry after an hour, and the others.
  std::atomic<int> patient_calls = 0;
  std::atomic<int> impatient_calls = 0;
  Hook before;
  Hook after_put;  // gets the name; an error stands for a response that was lost

 private:
  class Client final : public Bucket {
   public:
    Client(FakeBucket& bucket, BucketOptions options)
        : bucket_(bucket), options_(std::move(options)) {}
    Status Put(const std::string& name, std::string bytes, const std::string& digest) override {
      return Use().Put(name, std::move(bytes), digest);
    }
    StatusOr<std::string> Get(const std::string& name) override { return Use().Get(name); }
    Status Delete(const std::string& name) override { return Use().Delete(name); }
    StatusOr<Listing> List(const std::string& folder) override { return Use().List(folder); }

   private:
    FakeBucket& Use() {
      const bool is_patient = options_.keeps_trying(absl::Hours(1)) && !options_.is_cancelled();
      ++(is_patient ? bucket_.patient_calls : bucket_.impatient_calls);
      return bucket_;
    }

    FakeBucket& bucket_;
    const BucketOptions options_;
  };

  Status Begin(const std::string& call) {
    calls.push_back(call);
    return before ? before(call) : Status();
  }

  const env::Clock& clock_;
  mutable env::Mutex mutex_;
};

}  // namespace sluice::server
