// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the list `cron` of App Engine's cron.yaml into jobs, as `gcloud app deploy` converts it.
//
// Threading: one thread. Failure: errors are added to the reader.

#include <string_view>

#include "config/job_declarations.h"
#include "config/yaml_reader.h"

namespace sluice::config {

inline constexpr std::string_view kCronKey = "cron";

void ReadCronList(const YAML::Node& list, const ServerOptions& options, YamlReader* reader,
                  JobDeclarations* jobs);

}  // namespace sluice::config
