// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/body_flags.h"

#include <cstddef>

#include "cli/common/flags.h"
#include "cli/common/input_data.h"

namespace sluice::cli {
namespace {

/// Only bounds the memory of the command; the server has its own limit.
constexpr std::size_t kBodyFileBytesMax = std::size_t{32} << 20;

}  // namespace

void BodyFlags::AddTo(CLI::App* command) {
  CLI::Option* const body =
      AddOptionalText(command, "--body", &body_,
                      "Request body. Use @FILE to read it from a file, or - for standard input");
  CLI::Option* const raw =
      AddOptionalText(command, "--body-raw", &raw_,
                      "Request body, taken literally even if it begins with @ or is -")
          ->excludes(body);
  AddOptionalText(command, "--body-file", &file_, "File with the request body; - is standard input")
      ->type_name("FILE")
      ->excludes(body, raw);
}

StatusOr<std::optional<std::string>> BodyFlags::Read() const {
  if (file_) return ReadInputData(*file_, kBodyFileBytesMax);
  if (!body_) return raw_;
  if (*body_ != "-" && !body_->starts_with('@')) return body_;
  StatusOr<std::string> body =
      ReadInputData(*body_ == "-" ? *body_ : body_->substr(1), kBodyFileBytesMax);
  if (body.ok()) return body;
  return InvalidArgument("--body: {} (--body-raw takes its value literally)",
                         Message(body.status()));
}

}  // namespace sluice::cli
