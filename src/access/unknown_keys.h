// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides whether a token's unknown key may be one that its issuer has just published. Some issuers
// sign with a new key at once, before the server has fetched their key set again. Such a token is
// refused either way, but its client should retry until a fetch that began after the id's first use
// lacks the key.
//
// Only an issuer whose keys are fetched, as announced by BeginFetch, gets this benefit of the
// doubt.
//
// Threading: thread-safe.
// Failure: anyone can invent key ids, so their number is limited. See the constants.

#include <cstddef>
#include <deque>
#include <map>
#include <set>
#include <string>

#include "access/key_set.h"
#include "sluice/env/mutex.h"

namespace sluice::access {

/// The key that a token names. None of this is verified.
struct UnknownKey {
  std::string issuer;
  std::string id;
  std::string algorithm;
};

class UnknownKeys {
 public:
  /// The ids of one issuer that can wait for a fetch. Further ids are refused at once.
  static constexpr std::size_t kWaitingMax = 100;
  /// The ids of one issuer that a fetch has lacked, and likewise those that its key sets have had.
  /// Beyond this, the oldest id is forgotten, and would wait for a fetch once more.
  static constexpr std::size_t kRememberedMax = 1000;

  /// Records a use of `key`, and returns whether a retry may find it.
  [[nodiscard]] bool MayArrive(const UnknownKey& key);

  /// Call this before tokens are verified with `keys`.
  void SetKeys(const std::string& issuer, const KeySet& keys);
  void BeginFetch(const std::string& issuer);
  /// Call this if the issuer has responded with its keys or has revoked them, and after SetKeys.
  void EndFetch(const std::string& issuer);

 private:
  /// A set that forgets its oldest ids.
  class RecentIds {
   public:
    void Add(const std::string& id);
    [[nodiscard]] bool Has(const std::string& id) const { return ids_.contains(id); }

   private:
    std::set<std::string> ids_;
    std::deque<std::string> order_;
  };
  /// All ids are hashed, because a token may have a long one.
  struct Issuer {
    bool is_fetched = false;
    KeySet keys;
    std::map<std::string, bool> waiting;  // whether a fetch has begun since the id's first use
    RecentIds lacking;
    RecentIds published;  // apart from `lacking`, so that invented ids cannot push these out
  };

  env::Mutex mutex_;
  std::map<std::string, Issuer> issuers_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::access
