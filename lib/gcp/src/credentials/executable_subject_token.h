// SPDX-License-Identifier: Apache-2.0
#pragma once

// The token of a workload from a program that prints it. Programs run only if the variable
// GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES is 1, since the author of the credentials file chooses
// them. A program may keep its last response in a file, which is then read first.
//
// Threading: the thread of the HTTP client's loop.

#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "program_runner.h"
#include "provider_context.h"
#include "sluice/status.h"
#include "subject_token.h"

namespace sluice::gcp {

class ExecutableSubjectToken final : public SubjectTokenSource {
 public:
  /// `account`: a credentials file with the field `credential_source.executable`. Errors:
  /// INVALID_ARGUMENT, also if programs are not allowed.
  static StatusOr<std::unique_ptr<SubjectTokenSource>> Make(const nlohmann::json& account,
                                                            const ProviderContext& context);

  void Fetch(Done done) override;

 private:
  ExecutableSubjectToken(Program program, std::string output_file, const ProviderContext& context)
      : program_(std::move(program)), output_file_(std::move(output_file)), context_(context) {}

  const Program program_;
  const std::string output_file_;  // may be empty
  const ProviderContext context_;
};

}  // namespace sluice::gcp
