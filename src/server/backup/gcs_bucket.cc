// SPDX-License-Identifier: Apache-2.0

// The four requests of Cloud Storage's JSON API that backups need.

#include <absl/strings/escaping.h>

#include <functional>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/crc32c.h"
#include "base/json_codec.h"
#include "base/text.h"
#include "server/backup/bucket.h"
#include "sluice/gcp/rest_client.h"
#include "sluice/status.h"

namespace sluice::server {
namespace {

/// As for S3. A stopping server has time to repeat a silent upload before it is killed.
constexpr Duration kGcsStallMax = absl::Seconds(20);

class GcsBucket final : public Bucket {
 public:
  GcsBucket(BucketUrl url, BucketOptions options, std::unique_ptr<gcp::RestClient> client)
      : url_(std::move(url)), options_(std::move(options)), client_(std::move(client)) {}

  Status Put(const std::string& name, std::string bytes, const std::string& /*digest*/) override {
    std::string checksum;  // big-endian
    for (const std::uint32_t crc = Crc32c(bytes); const int shift : {24, 16, 8, 0})
      checksum += static_cast<char>(crc >> shift);
    const auto check = [&](const std::string& body) -> Status {
      if (StringMember(ParseBoundedJson<nlohmann::json>(body), "crc32c") ==
          absl::Base64Escape(checksum))
        return {};
      // Otherwise a later backup would find the object in the listing, and rely on it.
      SLUICE_RETURN_IF_ERROR(Delete(name));
      return absl::UnknownError(fmt::format("{} was damaged in transit", name));
    };
    return Send({.method = "POST",
                 .target = fmt::format("/upload{}?uploadType=media&name={}", objects_,
                                       PercentEncoded(url_.prefix + name)),
                 .content_type = "application/octet-stream",
                 .body = std::move(bytes)},
                check)
        .status();
  }
  StatusOr<std::string> Get(const std::string& name) override {
    return Send({"GET", PathOf(name) + "?alt=media", "", ""});
  }
  Status Delete(const std::string& name) override {
    const Status status = Send({"DELETE", PathOf(name), "", ""}).status();
    return absl::IsNotFound(status) ? Status() : status;
  }

  StatusOr<Listing> List(const std::string& folder) override {
    const std::string target = fmt::format(
        "{}?delimiter=%2F&prefix={}&fields=kind,nextPageToken,prefixes,items(name,size,"
        "timeCreated)",
        objects_, PercentEncoded(url_.prefix + folder));
    Listing listing;
    std::string token;
    nlohmann::json page;
    const auto parse_page = [&page](const std::string& body) {
      page = ParseBoundedJson<nlohmann::json>(body);
      if (StringMember(page, "kind") == "storage#objects") return Status();
      return absl::UnknownError("the endpoint did not respond with a listing of Cloud Storage");
    };
    do {
      const auto body = Send(
          {"GET", target + (token.empty() ? "" : "&pageToken=") + PercentEncoded(token), "", ""},
          parse_page);
      if (absl::IsNotFound(body.status()))
        return FailedPrecondition("the bucket {} does not exist", url_.bucket);
      SLUICE_RETURN_IF_ERROR(body.status());
      for (const nlohmann::json& each : page.value("items", nlohmann::json()))
        listing.Add(StringMember(each, "name"),
                    ParseNumber<std::uint64_t>(StringMember(each, "size")).value_or(0),
                    StringMember(each, "timeCreated"));
      for (const nlohmann::json& each : page.value("prefixes", nlohmann::json())) {
        if (each.is_string()) listing.Add(each.get<std::string>());
      }
      token = StringMember(page, "nextPageToken");
    } while (!token.empty());
    return listing;
  }

 private:
  void Reconnect() override { client_->CloseIdleConnections(); }

  [[nodiscard]] std::string PathOf(const std::string& name) const {
    return objects_ + "/" + PercentEncoded(url_.prefix + name);
  }

  /// `check` inspects the body of a successful response, so that a bad one is retried.
  StatusOr<std::string> Send(gcp::RestClient::Request request,
                             const std::function<Status(const std::string&)>& check = nullptr) {
    request.is_cancelled = options_.is_cancelled;
    request.stall_max = kGcsStallMax;
    bool is_retry = false;
    return WithRetries(options_, request.method == "DELETE", [&]() -> StatusOr<std::string> {
      if (std::exchange(is_retry, true)) Reconnect();
      StatusOr<gcp::RestClient::Response> response = client_->Send(request);
      if (absl::IsDeadlineExceeded(response.status()) || absl::IsCancelled(response.status()))
        return Unavailable("{}", Message(response.status()));
      SLUICE_RETURN_IF_ERROR(response.status());
      if (response->status / 100 == 2) {
        if (check) SLUICE_RETURN_IF_ERROR(check(response->body));
        return std::move(response->body);
      }
      const auto json = ParseBoundedJson<nlohmann::json>(response->body);
      return ErrorOfResponse(response->status, json.contains("error")
                                                   ? StringMember(json["error"], "message")
                                                   : response->body);
    });
  }

  const BucketUrl url_;
  const BucketOptions options_;
  const std::unique_ptr<gcp::RestClient> client_;
  const std::string objects_ = "/storage/v1/b/" + url_.bucket + "/o";
};

}  // namespace

StatusOr<std::unique_ptr<Bucket>> OpenGcsBucket(const BucketUrl& url, BucketOptions options) {
  gcp::RestClientOptions rest =
      gcp::StorageClientOptions(options.variables("STORAGE_EMULATOR_HOST"));
  rest.response_bytes_max = kObjectBytesMax;
  SLUICE_ASSIGN_OR_RETURN(std::unique_ptr<gcp::RestClient> client, gcp::RestClient::Make(rest));
  return std::make_unique<GcsBucket>(url, std::move(options), std::move(client));
}

}  // namespace sluice::server
