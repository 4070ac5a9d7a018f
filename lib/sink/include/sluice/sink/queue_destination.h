// SPDX-License-Identifier: Apache-2.0
#pragma once

// Names the queue to which a sink writes, by its project, location and queue id. A sink never
// creates queues or changes their settings.
//
// Threading: a QueueDestination is immutable. Copies share their data and are cheap, so a
// DestinationResolver, which chooses the queue of each record, should cache its destinations
// instead of building one for each record. Do not use an object after moving from it.
// Failure: error messages name the invalid component.

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "sluice/status.h"

namespace sluice::sink {

/// The queue to which a record is written.
class QueueDestination {
 public:
  /// Makes a destination from its three components. A component must not be blank, contain `/`, or
  /// begin or end with whitespace or a control character.
  [[nodiscard]] static StatusOr<QueueDestination> Of(std::string_view project,
                                                     std::string_view location,
                                                     std::string_view queue);
  /// Parses `projects/P/locations/L/queues/Q`. The components must follow the same rules as in
  /// `Of`.
  [[nodiscard]] static StatusOr<QueueDestination> Parse(std::string_view path);

  [[nodiscard]] const std::string& project() const { return parts_->project; }
  [[nodiscard]] const std::string& location() const { return parts_->location; }
  [[nodiscard]] const std::string& queue() const { return parts_->queue; }
  /// Returns the full name, `projects/P/locations/L/queues/Q`.
  [[nodiscard]] const std::string& path() const { return parts_->path; }
  /// Returns the short form `P/L/Q`, for logs and error messages.
  [[nodiscard]] std::string ToString() const;
  [[nodiscard]] std::size_t hash() const { return parts_->hash; }

  // Comparing paths is enough: components contain no slash.
  friend bool operator==(const QueueDestination& a, const QueueDestination& b) {
    return a.parts_ == b.parts_ || (a.hash() == b.hash() && a.path() == b.path());
  }
  template <typename H>
  friend H AbslHashValue(H state, const QueueDestination& destination) {
    return H::combine(std::move(state), destination.hash());
  }

 private:
  struct Parts {
    std::string project;
    std::string location;
    std::string queue;
    std::string path;
    std::size_t hash = 0;
  };
  explicit QueueDestination(Parts parts)
      : parts_(std::make_shared<const Parts>(std::move(parts))) {}

  std::shared_ptr<const Parts> parts_;
};

}  // namespace sluice::sink
