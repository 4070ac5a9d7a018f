// SPDX-License-Identifier: Apache-2.0
#include "config/cron_list.h"

#include <absl/strings/escaping.h>

#include <algorithm>
#include <array>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/hmac.h"
#include "base/json_codec.h"
#include "base/value_text.h"

namespace sluice::config {
namespace {

using Json = nlohmann::json;

constexpr Duration kCronSpanMax = absl::Hours(24 * 3650);

StatusOr<Json> CronText(const std::string& text) { return Json(text); }

template <int kMax>
StatusOr<Json> CronCount(const std::string& text) {
  SLUICE_ASSIGN_OR_RETURN(const std::int64_t count, ParseInteger(text, 0, kMax));
  return Json(count);
}

StatusOr<Json> CronSeconds(const std::string& text) {
  SLUICE_ASSIGN_OR_RETURN(const double seconds,
                          ParseDouble(text, 0, absl::ToDoubleSeconds(kCronSpanMax)));
  return Json(fmt::format("{:.6f}s", seconds));
}

/// A number with a unit, or of seconds.
StatusOr<Json> CronSpan(const std::string& text) {
  if (StatusOr<Json> seconds = CronSeconds(text); seconds.ok()) return seconds;
  SLUICE_ASSIGN_OR_RETURN(const Duration span, ParseDuration(text, {}, kCronSpanMax));
  return Json(fmt::format("{}s", absl::ToInt64Seconds(span)));
}

struct CronKey {
  std::string_view key;
  const char* field;  // of the job, as a JSON pointer
  StatusOr<Json> (*convert)(const std::string&) = &CronText;
};

constexpr std::string_view kCronRetryKey = "retry_parameters";
constexpr std::array kCronKeys = {
    CronKey{"url", "/appEngineHttpTarget/relativeUri"},
    CronKey{"target", "/appEngineHttpTarget/appEngineRouting/service"},
    CronKey{"schedule", "/schedule"},
    CronKey{"timezone", "/timeZone"},
    CronKey{"description", "/description"},
    CronKey{"attempt_deadline", "/attemptDeadline", &CronSpan},
    CronKey{"retry_parameters.job_retry_limit", "/retryConfig/retryCount", &CronCount<5>},
    CronKey{"retry_parameters.job_age_limit", "/retryConfig/maxRetryDuration", &CronSpan},
    CronKey{"retry_parameters.min_backoff_seconds", "/retryConfig/minBackoffDuration",
            &CronSeconds},
    CronKey{"retry_parameters.max_backoff_seconds", "/retryConfig/maxBackoffDuration",
            &CronSeconds},
    CronKey{"retry_parameters.max_doublings", "/retryConfig/maxDoublings", &CronCount<INT32_MAX>},
};

/// One entry of the list.
class CronEntry {
 public:
  CronEntry(std::string path, YamlReader* reader) : path_(std::move(path)), reader_(*reader) {}

  void Read(const YAML::Node& map, const std::string& prefix) {
    reader_.ReadMap(map, prefix, std::bind_front(&CronEntry::ReadKey, this));
  }

  /// `seen` counts the identical entries before this one.
  StatusOr<JobDeclaration> Declare(const ServerOptions& options, std::map<std::string, int>* seen) {
    if (texts_["url"].empty() || texts_["schedule"].empty())
      return InvalidArgument("an entry needs the keys \"url\" and \"schedule\"");
    // The name must be the same in every release, or an upgrade would replace the job.
    const std::string identity = fmt::format("{}\n{}\n{}\n{}\n", texts_["url"], texts_["target"],
                                             texts_["schedule"], texts_["timezone"]);
    const std::string digest = Hmac().Of("cron", {identity, std::to_string((*seen)[identity]++)});
    job_["name"] = "cron-" + absl::BytesToHexString(digest.substr(0, 8));
    job_["appEngineHttpTarget"]["httpMethod"] = "GET";
    SLUICE_ASSIGN_OR_RETURN(JobDeclaration declared, ReadJob(SerializeJsonLossy(job_), options));
    declared.definition.settings.is_from_cron_file = true;
    return declared;
  }

 private:
  void ReadKey(const std::string& path, const YAML::Node& node, const FilePosition& position) {
    const std::string key = path.substr(path_.size() + 1);
    const auto* const row = std::ranges::find(kCronKeys, key, &CronKey::key);
    if (row == kCronKeys.end() && key != kCronRetryKey) {
      std::vector<std::string_view> known = {kCronRetryKey};
      for (const CronKey& each : kCronKeys) known.push_back(each.key);
      return reader_.AddUnknownKey(position, key, known);
    }
    if (node.IsNull()) return;
    if (key == kCronRetryKey) {
      job_["retryConfig"] = {{"minBackoffDuration", "0.1s"}, {"maxDoublings", 16}};
      return Read(node, path);
    }
    reader_.ReadOne(node, path, "TEXT", [&](const std::string& text) -> Status {
      texts_[key] = text;
      SLUICE_ASSIGN_OR_RETURN(job_[Json::json_pointer(row->field)], row->convert(text));
      return {};
    });
  }

  const std::string path_;
  YamlReader& reader_;
  std::map<std::string, std::string> texts_;
  Json job_;
};

}  // namespace

void ReadCronList(const YAML::Node& list, const ServerOptions& options, YamlReader* reader,
                  JobDeclarations* jobs) {
  std::set<std::string>& names = jobs->cron_names.emplace();
  if (list.IsNull()) return;
  if (!list.IsSequence()) {
    return reader->AddError(
        reader->PositionOf(list.Mark()),
        "cron: must be a list; begin each entry with a line such as \"- url: /tasks/report\"");
  }
  std::map<std::string, int> seen;
  std::size_t index = 0;
  for (const auto& item : list) {
    const std::string path = fmt::format("{}[{}]", kCronKey, index++);
    const std::size_t errors_before = reader->error_count();
    CronEntry entry(path, reader);
    entry.Read(item, path);
    if (reader->error_count() != errors_before) continue;
    if (StatusOr<JobDeclaration> job = entry.Declare(options, &seen); job.ok()) {
      names.insert(job->name.ToString());
      jobs->list.push_back(*std::move(job));
    } else {
      reader->AddError(reader->PositionOf(item.Mark()),
                       fmt::format("{}: {}", path, Message(job.status())));
    }
  }
}

}  // namespace sluice::config
