// SPDX-License-Identifier: Apache-2.0
#include "cli/sink/dry_run.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "base/counted.h"
#include "base/redact.h"
#include "base/url.h"
#include "base/value_text.h"
#include "cli/common/display.h"
#include "cli/common/terminal.h"
#include "listener/bound_sockets.h"
#include "sink_runner/mapping/task_template.h"
#include "sink_runner/mapping/template_checks.h"
#include "sink_runner/run/dry_checks.h"
#include "sink_runner/run/input_check.h"
#include "sink_runner/sources/make_source.h"
#include "sink_runner/sources/text_input.h"

namespace sluice::cli {
namespace {

constexpr std::uint64_t kPreviewedRequestsMax = 5;

Status CheckOnlyFiles(const sink_runner::RunnerOptions& options) {
  const auto refusal = [](std::string_view source, std::string_view reason) {
    return InvalidArgument(
        "--dry-run reads only regular files, not {}{}; put some records into a file and give it "
        "to --from",
        source, reason);
  };
  if (!options.subscription.empty())
    return refusal("a subscription", ", where each read uses up a delivery attempt");
  if (!options.kafka.topic.empty()) return refusal("a Kafka topic", "");
  if (!options.postgres.table.empty()) return refusal("a table", "");
  for (const std::string& name : options.from) {
    if (name == "-") return refusal("standard input", ", which reading would consume");
    std::error_code error;
    // The source itself reports a missing file.
    if (std::filesystem::exists(name, error) && !sink_runner::IsRegularFile(name))
      return refusal(name, "");
  }
  return {};
}

/// Does not bind the address, which a running sink may have.
Status CheckListenAddress(const std::string& address) {
  const Status status = address.empty() ? Status() : listener::ListenEntry::Parse(address).status();
  return status.ok() ? status : InvalidArgument("option listen: {}", Message(status));
}

bool UsesMessageFields(const sink_runner::TaskTemplate& mapper) {
  return std::ranges::any_of(mapper.fields(),
                             [](std::string_view field) { return field.starts_with("@message"); });
}

/// Hides the credentials of one request.
class CredentialMask {
 public:
  /// Hides the whole value, since RedactCredential would leave a short one.
  std::string Hide(std::string_view value) {
    credentials_.append(value).append(" ");
    return std::string(kHidden);
  }

  std::string HideInUrl(std::string_view url) { return HideCredentialsInUrl(url, &credentials_); }

  /// Returns `text` without the credentials that were hidden so far.
  [[nodiscard]] std::string Redacted(std::string text) const {
    RedactCredential(credentials_, &text);
    return text;
  }

 private:
  std::string credentials_;
};

void PrintPreview(std::string_view place, const sink_runner::MappingOptions& mapping,
                  const sink_runner::RecordTask& preview) {
  const auto& http = preview.task.http_request();
  const auto& app_engine = preview.task.app_engine_http_request();
  const auto& given = mapping.is_app_engine ? app_engine.headers() : http.headers();
  const std::string& body = mapping.is_app_engine ? app_engine.body() : http.body();
  CredentialMask mask;
  const std::string url =
      mask.HideInUrl(mapping.is_app_engine ? app_engine.relative_uri() : http.url());
  std::map<std::string, std::string> headers;
  for (const auto& [name, value] : given) {
    const bool is_secret =
        IsCredentialHeader(name) || absl::StrContains(absl::AsciiStrToLower(name), "signature");
    headers[name] = is_secret ? mask.Hide(value) : value;
  }

  std::string heading(place);
  if (preview.key) heading += ", task-id " + mask.Redacted(*preview.key);
  if (preview.task.has_schedule_time()) {
    const auto& due = preview.task.schedule_time();
    heading +=
        ", due " + TimeText(absl::FromUnixSeconds(due.seconds()) + absl::Nanoseconds(due.nanos()));
  }
  PrintLine("# {}", heading);
  PrintLine("{} {}", mapping.method, mask.Redacted(url));
  for (const auto& [name, value] : headers) PrintLine("{}: {}", name, mask.Redacted(value));
  if (!body.empty())
    PrintLine("\n{}", IsBinaryData(body) ? BinarySizeText(body.size()) : mask.Redacted(body));
  PrintText("\n");
}

void WarnOfDryRun(std::string_view line) {
  FlushOutput();  // keeps the order of both streams
  PrintError("{}", line);
}

}  // namespace

StatusOr<ExitCode> DryRunSink(const sink_runner::RunnerOptions& options) {
  SLUICE_RETURN_IF_ERROR(CheckOnlyFiles(options));
  SLUICE_ASSIGN_OR_RETURN(const auto warnings, sink_runner::CheckTemplates(options));
  for (const std::string& warning : warnings) WarnOfDryRun(warning);
  SLUICE_ASSIGN_OR_RETURN(const auto rehearsal,
                          sink_runner::TaskRehearsal::Make(options, WarnOfDryRun));
  SLUICE_RETURN_IF_ERROR(sink_runner::CheckFilesOfRun(options));
  SLUICE_RETURN_IF_ERROR(CheckListenAddress(options.listen));
  SLUICE_ASSIGN_OR_RETURN(const auto source,
                          sink_runner::MakeSource(options, WarnOfDryRun, nullptr));

  const auto preview = [&options](const sink_runner::CheckedInput& so_far, std::string_view place,
                                  const sink_runner::RecordTask* task) {
    if (task != nullptr && so_far.records - so_far.failed <= kPreviewedRequestsMax)
      PrintPreview(place, options.mapping, *task);
  };
  SLUICE_ASSIGN_OR_RETURN(const sink_runner::CheckedInput checked,
                          sink_runner::CheckRecords(*source, *rehearsal, WarnOfDryRun, preview));
  const std::uint64_t failed = checked.failed;
  if (failed > 0 && failed == checked.records && UsesMessageFields(rehearsal->mapper())) {
    WarnOfDryRun(
        R"(give each sample its @message fields, as in {"@message": {"id": "1"}, "order": 7})");
  }
  WarnOfDryRun(
      fmt::format("dry run: {} read, {} would fail{}; no task was created",
                  Counted(checked.records, "record"), failed,
                  failed > sink_runner::kListedFailuresMax
                      ? fmt::format(" (the first {} are listed)", sink_runner::kListedFailuresMax)
                      : ""));
  return failed == 0 ? ExitCode::kOk : ExitCode::kFailure;
}

}  // namespace sluice::cli
