// SPDX-License-Identifier: Apache-2.0
#pragma once

// google.cloud.location.Locations: the configured locations, and those that have a queue or a job.
// Queues can also be created in other locations.
//
// Threading: calls from any thread, replies on the engine's lane.
// Ownership: engine, clock, gate and observer outlive it; it outlives its calls.

#include <span>
#include <string>
#include <vector>

#include "front/call_flow.h"
#include "front/tasks/service.h"
#include "google/cloud/location/locations.pb.h"

namespace sluice::front {

namespace location = google::cloud::location;

inline constexpr std::int32_t kLocationsPageMax = 1000;

class LocationsService {
 public:
  /// `ids`: the configured location ids, for all projects.
  LocationsService(const TasksDependencies& dependencies, std::vector<std::string> ids)
      : engine_(dependencies.engine),
        clock_(dependencies.clock),
        flow_(dependencies.gate, dependencies.observer, dependencies.access),
        ids_(std::move(ids)) {}
  LocationsService(const LocationsService&) = delete;
  LocationsService& operator=(const LocationsService&) = delete;

  [[nodiscard]] static std::span<const Method> Methods();

  /// `filter` as in front/tasks/filter.h. Errors: INVALID_ARGUMENT.
  void ListLocations(location::ListLocationsRequest& request,
                     location::ListLocationsResponse& response, Call& call);
  /// Errors: INVALID_ARGUMENT; NOT_FOUND.
  void GetLocation(location::GetLocationRequest& request, location::Location& response, Call& call);

 private:
  /// Calls `then(context, ids)` with the sorted locations of the project.
  template <typename Then>
  void WithLocations(const CallFlow::Context& context, std::string project, Then then);

  engine::Engine* const engine_;
  env::Clock* const clock_;
  CallFlow flow_;
  const std::vector<std::string> ids_;
};

}  // namespace sluice::front
