// SPDX-License-Identifier: Apache-2.0
#include "kafka/leader_watch.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/str_split.h"
#include "kafka/queries.h"

namespace sluice::kafka {
namespace {

constexpr Duration kSurveyTimeout = absl::Seconds(2);
constexpr int kFirstSurveyAttempts = 4;
constexpr std::chrono::milliseconds kSurveyInterval{500};
/// Gives new clients time to connect over a slow network.
constexpr std::chrono::seconds kReconnectIntervalMin{10};

/// Uses a new client, since one that knows other brokers may ask any of them.
StatusOr<Leadership> AskBroker(ClientOptions options, const std::string& address) {
  options.properties["bootstrap.servers"] = address;
  options.warnings = std::make_shared<env::Warnings>(nullptr);
  options.on_event = nullptr;
  SLUICE_ASSIGN_OR_RETURN(const auto client,
                          Client::Make(RD_KAFKA_CONSUMER, std::move(options), {}));
  SLUICE_ASSIGN_OR_RETURN(TopicLayout layout, StartQueries(*client, kSurveyTimeout).Layout());
  return std::move(layout.leadership);
}

std::vector<Leadership> Survey(const ClientOptions& options,
                               const std::vector<std::string>& addresses) {
  std::vector<std::future<StatusOr<Leadership>>> responses;
  responses.reserve(addresses.size());
  for (const std::string& address : addresses) {
    responses.push_back(std::async(std::launch::async, AskBroker, options, address));
  }
  std::vector<Leadership> reports;
  for (auto& response : responses) {
    if (StatusOr<Leadership> report = response.get(); report.ok()) {
      reports.push_back(*std::move(report));
    }
  }
  return reports;
}

}  // namespace

LeaderWatch::LeaderWatch(ClientOptions options) : options_(std::move(options)) {}

std::string LeaderWatch::Start(const Leadership& known) {
  Learn({&known, 1});
  const std::vector<std::string> addresses = SurveyAddresses();
  Reports reports;
  // A former leader must not win only because the others were slow.
  for (int i = 0; i < kFirstSurveyAttempts && 2 * reports.size() <= addresses.size(); ++i) {
    Reports latest = Survey(options_, addresses);
    if (latest.size() >= reports.size()) reports = std::move(latest);
  }
  if (reports.empty()) reports.push_back(known);
  Learn(reports);
  const Leadership& current = Prevailing(reports);
  leader_ = current.leader;
  const std::string brokers = InSyncAddresses(current);
  return brokers.empty() ? options_.address.brokers : brokers;
}

std::optional<std::string> LeaderWatch::Check(bool is_stalled, env::MonotonicTime now) {
  if (!survey_.valid()) {
    if (is_stalled && now >= next_survey_at_) {
      survey_ = std::async(std::launch::async, Survey, options_, SurveyAddresses());
    }
    return std::nullopt;
  }
  if (survey_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return std::nullopt;
  const Reports reports = survey_.get();
  next_survey_at_ = now + kSurveyInterval;
  Learn(reports);
  return is_stalled ? Decide(reports, now) : std::nullopt;
}

std::vector<std::string> LeaderWatch::SurveyAddresses() const {
  if (replicas_.empty()) return absl::StrSplit(options_.address.brokers, ',');
  std::vector<std::string> addresses;
  addresses.reserve(replicas_.size());
  for (const auto& [broker, address] : replicas_) addresses.push_back(address);
  return addresses;
}

// The others stop listing the address of a partitioned broker, so the last known one is kept.
void LeaderWatch::Learn(std::span<const Leadership> reports) {
  std::map<BrokerId, std::string> known = std::exchange(replicas_, {});
  for (const Leadership& report : reports) {
    for (const auto& [broker, address] : report.addresses) known[broker] = address;
  }
  for (const Leadership& report : reports) {
    for (const BrokerId broker : report.replicas) {
      if (const auto found = known.find(broker); found != known.end()) replicas_.insert(*found);
    }
  }
}

std::optional<std::string> LeaderWatch::Decide(const Reports& reports, env::MonotonicTime now) {
  if (reports.empty()) {
    Warn("no broker reports on it", now);
    return std::nullopt;
  }
  const Leadership& current = Prevailing(reports);
  std::string brokers = InSyncAddresses(current);
  if (current.leader == kNoBroker || brokers.empty()) {
    Warn("it has no leader", now);
    return std::nullopt;
  }
  const bool is_disputed = std::ranges::any_of(
      reports, [&current](const Leadership& report) { return report.leader != current.leader; });
  if (current.leader == leader_ && (!is_disputed || now < keep_clients_until_)) {
    Warn(fmt::format("its leader, broker {}, may be slow, down, or cut off from the other brokers "
                     "(in sync: {} of {} replicas)",
                     current.leader, current.in_sync.size(), current.replicas.size()),
         now);
    return std::nullopt;
  }
  Warn(fmt::format("broker {} is its leader now{}; reconnecting through {}", current.leader,
                   is_disputed ? ", but not all brokers know that" : "", brokers),
       now);
  leader_ = current.leader;
  keep_clients_until_ = now + kReconnectIntervalMin;
  return brokers;
}

void LeaderWatch::Warn(const std::string& cause, env::MonotonicTime now) const {
  options_.warnings->Add(
      fmt::format("Kafka: the topic {} is stalled: {}", options_.address.topic, cause), now);
}

}  // namespace sluice::kafka
