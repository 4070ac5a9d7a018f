// SPDX-License-Identifier: Apache-2.0
#pragma once

// Expands short resource names to full ones. `orders` is the topic
// projects/PROJECT/topics/orders or the queue projects/PROJECT/locations/LOCATION/queues/orders;
// names that begin with "projects/" stay as they are.
//
// Threading: one thread. Failure: none. The result is not checked; an invalid id gives a name that
// the parsers of base/names.h and base/message_names.h reject.

#include <CLI/CLI.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace sluice::cli {

class ShortNames {
 public:
  /// `--project`; its default is SLUICE_PROJECT or "local". This must outlive the parser.
  void AddProjectOption(CLI::App* command);
  /// Also `--location`; its default is SLUICE_LOCATION or "local".
  void AddLocationOptions(CLI::App* command);

  /// `projects/PROJECT`, from a text that may be empty, an id or a full name.
  [[nodiscard]] std::string Project(std::string_view text = {}) const;
  [[nodiscard]] std::string Location() const;
  [[nodiscard]] std::string Topic(std::string_view text) const;
  [[nodiscard]] std::string Subscription(std::string_view text) const;
  [[nodiscard]] std::string Snapshot(std::string_view text) const;
  [[nodiscard]] std::string Queue(std::string_view text) const;
  [[nodiscard]] std::string Job(std::string_view text) const;
  /// QUEUE/TASK is the short form.
  [[nodiscard]] std::string Task(std::string_view text) const;
  /// For a name that starts with its collection: `topics/T`, `subscriptions/S`, `queues/Q` or
  /// `queues/Q/tasks/T`.
  [[nodiscard]] std::string Resource(std::string_view text) const;

  using Expand = std::string (ShortNames::*)(std::string_view) const;
  [[nodiscard]] std::vector<std::string> All(const std::vector<std::string>& texts,
                                             Expand expand) const;

 private:
  std::string project_;
  std::string location_ = "local";
};

}  // namespace sluice::cli
