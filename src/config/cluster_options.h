// SPDX-License-Identifier: Apache-2.0
#pragma once

// The options of a node of a cluster. Plain values; option_table.h has their keys.

#include <cstdint>
#include <optional>
#include <string>

#include "base/cluster_format.h"
#include "journal/member_options.h"
#include "sluice/time.h"

namespace sluice::config {

struct ClusterOptions {
  std::string journal;  // empty: the server runs alone
  std::string journal_properties;
  std::string journal_password_file;
  std::string advertise;  // empty: see AdvertisedAddress
  std::string name = journal::MemberOptions().cluster;
  Duration lease = journal::MemberOptions().lease;
  Duration linger = journal::MemberOptions().linger;
  std::optional<Duration> retention;  // nothing: journal::kDefaultRetention
  std::uint32_t format = kFormatNewest;
  std::string ca;
  bool allow_plaintext = false;
  bool skip_topic_check = false;
  bool skip_storage_check = false;
  bool adopt = false;
  bool detach = false;

  [[nodiscard]] bool is_on() const { return !journal.empty(); }
};

}  // namespace sluice::config
