// SPDX-License-Identifier: Apache-2.0
#include "front_targets.h"

#include <google/cloud/tasks/v2/cloudtasks.pb.h>
#include <google/protobuf/util/message_differencer.h>

#include <array>
#include <memory>
#include <optional>
#include <utility>

#include "access/key_set.h"
#include "access/token_table.h"
#include "access/web_token.h"
#include "api/field_mask.h"
#include "api/time_codec.h"
#include "base/codec.h"
#include "base/take_until.h"
#include "base/text.h"
#include "base/text_encoding.h"
#include "config/config.h"
#include "front/json/testing/comparison.h"
#include "front/pubsub/rest.h"
#include "front/pubsub/testing/message_engine.h"
#include "front/pubsub/testing/pubsub_fixture.h"
#include "front/rest/firebase_rest.h"
#include "front/rest/json_text.h"
#include "front/rest/tasks_rest.h"
#include "front/tasks/filter.h"
#include "front/tasks/page_token.h"
#include "front/tasks/testing/service_fixture.h"
#include "google/pubsub/v1/pubsub.pb.h"
#include "google/pubsub/v1/schema.pb.h"
#include "listener/connection_peek.h"
#include "listener/web_access.h"
#include "net/http_header_rules.h"
#include "nlohmann/json.hpp"

namespace sluice::fuzz {
namespace {

namespace v2 = google::cloud::tasks::v2;

class Answered final : public net::HttpResponder::Target {
 public:
  void Respond(net::HttpResponse response) override { answer = std::move(response); }
  std::optional<net::HttpResponse> answer;
};

// One service for all inputs, so that its state accumulates.
class Rest {
 public:
  Rest() {
    front::AddTasks(&v2_, &api_);
    front::AddTasks(&v2beta3_, &api_);
    firebase_.AddTo(&api_);
  }
  front::RestApi& api() { return api_; }

 private:
  front::testing::MachineEngine engine_;
  front::testing::HarnessClock clock_{engine_};
  front::TasksServiceV2 v2_{{&engine_, &clock_, nullptr, nullptr}};
  front::TasksServiceV2Beta3 v2beta3_{{&engine_, &clock_, nullptr, nullptr}};
  front::FirebaseTasks firebase_{&v2_, "http://127.0.0.1:5001"};
  env::InlineExecutor worker_;
  front::RestApi api_{&worker_};
};

// The same for Pub/Sub. Pulls do not wait, since there would be no reply.
class PubsubRest {
 public:
  PubsubRest() { front::AddPubsub(&services_, &api_); }
  front::RestApi& api() { return api_; }

 private:
  front::testing::MessageEngine engine_;
  front::testing::WorldClock clock_{engine_};
  env::InlineExecutor worker_;
  api::AckIdSealer ack_ids_{1};
  front::PubsubServices services_{{&engine_,
                                   &clock_,
                                   &worker_,
                                   nullptr,
                                   nullptr,
                                   &ack_ids_,
                                   {.pull_wait = absl::ZeroDuration()}}};
  front::RestApi api_{&worker_};
};

// "METHOD path?query" LF, "Name: value" LF ..., LF, body.
net::HttpRequest ReadRequest(std::string_view input) {
  net::HttpRequest request;
  std::string_view line = TakeUntil('\n', &input);
  request.method = TakeUntil(' ', &line);
  request.path = TakeUntil('?', &line);
  request.query = line;
  while (!input.empty()) {
    line = TakeUntil('\n', &input);
    if (line.empty()) break;
    const std::string_view name = TakeUntil(':', &line);
    request.headers.push_back({std::string(name), std::string(line.substr(line.empty() ? 0 : 1))});
  }
  request.body = input;
  return request;
}

// Every request must get a response, and every error must have Google's format.
void Ask(front::RestApi& api, std::string_view input) {
  net::HttpRequest request = ReadRequest(input);
  if (net::FindHeaderFault(request, false)) return;
  static const listener::WebAccess access({.hosts = {"*.example"}, .origins = {"http://h:*"}});
  request.is_loopback_listener = true;
  const std::optional<net::HttpResponse> refusal = access.Intercept(request);
  SLUICE_CHECK(!refusal || refusal->status == 200 || refusal->status == 403,
               "an early response must be a preflight response or a refusal");
  auto target = std::make_shared<Answered>();
  api.Handle(std::move(request), net::HttpResponder(target));
  SLUICE_CHECK(target->answer.has_value(), "every request must get a response");
  const int status = target->answer->status;
  SLUICE_CHECK(status != 500, target->answer->body);
  const auto body = nlohmann::json::parse(target->answer->body);
  SLUICE_CHECK(status == 200 || body.at("error").at("code") == status,
               "errors must have Google's format");
}

}  // namespace

void FuzzPeek(std::string_view input) {
  using listener::ClassifyConnection;
  using listener::PeekResult;
  const PeekResult verdict = ClassifyConnection(input);
  SLUICE_CHECK(verdict != PeekResult::kNeedMore || input.size() < listener::kPeekBytesMax,
               "the result must be known after kPeekBytesMax bytes");
  // More bytes must not change the result.
  for (std::size_t size = input.size() / 2; size < input.size(); size = size * 2 + 1) {
    const PeekResult early = ClassifyConnection(input.substr(0, size));
    SLUICE_CHECK(early == PeekResult::kNeedMore || early == verdict, "a decision stands");
  }
}

void FuzzRest(std::string_view input) {
  static Rest rest;
  Ask(rest.api(), input);
}

void FuzzPubsub(std::string_view input) {
  static PubsubRest rest;
  Ask(rest.api(), input);
}

void FuzzAckId(std::string_view input) {
  static const api::AckIdSealer ids(7);
  const auto opens_as = [](std::string_view text, const core::AckId& id) {
    const auto opened = ids.Open(text);
    return opened.ok() && opened->subscription == id.subscription && opened->token == id.token;
  };
  if (const auto opened = ids.Open(input); opened.ok()) {
    SLUICE_CHECK(opens_as(ids.Seal(*opened), *opened), "an opened id must round-trip");
  }
  ByteReader in(input);
  const core::AckId id{in.U64(), {in.U64(), in.U64()}};
  if (!in.ok() || in.rest().empty()) return;
  std::string text = ids.Seal(id);
  SLUICE_CHECK(opens_as(text, id), "a sealed id must open");
  // Changing one character, which the next byte selects, must break the seal.
  char& broken = text[static_cast<unsigned char>(in.rest().front()) % text.size()];
  broken = broken == 'A' ? 'B' : 'A';
  SLUICE_CHECK(!ids.Open(text).ok(), "an id with a broken seal must not open");
}

void FuzzJson(std::string_view input) {
  v2::CreateTaskRequest first;
  if (!front::ParseJson(input, &first).ok()) return;
  // In text that is not strict JSON, a duration can wrap around to one that the service refuses.
  if (!api::DecodeSpan(first.task().dispatch_deadline(), "").ok()) return;
  const std::string text = front::JsonResponse(first, {}).body;
  v2::CreateTaskRequest again;
  const Status status = front::ParseJson(text, &again);
  SLUICE_CHECK(status.ok(), Message(status));
  SLUICE_CHECK(google::protobuf::util::MessageDifferencer::Equals(first, again),
               "JSON out is JSON in");
}

void FuzzJsonMapping(std::string_view input) {
  namespace pubsub = google::pubsub::v1;
  static const std::array<const google::protobuf::Message*, 6> types = {
      &v2::CreateTaskRequest::default_instance(),  &v2::Queue::default_instance(),
      &pubsub::PublishRequest::default_instance(), &pubsub::PullResponse::default_instance(),
      &pubsub::Subscription::default_instance(),   &pubsub::Schema::default_instance()};
  for (const google::protobuf::Message* type : types) {
    const std::string parsed = front::testing::ParseDifference(*type, input);
    SLUICE_CHECK(parsed.empty(), parsed);
    const std::unique_ptr<google::protobuf::Message> message(type->New());
    if (!front::ParseJson(input, message.get()).ok()) continue;
    const std::string printed = front::testing::PrintDifference(*message);
    SLUICE_CHECK(printed.empty(), printed);
  }
}

void FuzzFieldMask(std::string_view input) {
  google::protobuf::FieldMask mask;
  while (!input.empty()) mask.add_paths(std::string(TakeUntil(',', &input)));
  const auto selection =
      api::FieldSelection::Resolve(mask, *v2::Queue::descriptor(), "update_mask");
  if (!selection.ok()) return;
  v2::Queue queue;
  queue.mutable_rate_limits()->set_max_dispatches_per_second(1);
  queue.mutable_retry_config()->mutable_min_backoff()->set_seconds(1);
  selection->Trim(&queue);
  v2::Queue once = queue;
  selection->Trim(&queue);
  SLUICE_CHECK(google::protobuf::util::MessageDifferencer::Equals(once, queue),
               "trimming must be idempotent");
}

void FuzzFilter(std::string_view input) {
  const auto filter = front::Filter::Parse(input, *v2::Queue::descriptor());
  if (!filter.ok()) return;
  v2::Queue queue;
  static_cast<void>(filter->Matches(queue));
  queue.set_name("projects/p/locations/l/queues/q");
  queue.set_state(v2::Queue::PAUSED);
  queue.mutable_rate_limits()->set_max_dispatches_per_second(5);
  static_cast<void>(filter->Matches(queue));
}

void FuzzPageToken(std::string_view input) {
  constexpr std::size_t kCursorBytesMax = 600;  // longer than any cursor
  const front::Listing listing{"ListTasks", "projects/p/locations/l/queues/q", "f"};
  const Time now = absl::FromUnixSeconds(2'000'000'000);
  static_cast<void>(front::ReadPageToken(listing, input, now));
  if (input.size() > kCursorBytesMax) return;
  const auto mine = front::ReadPageToken(listing, front::MakePageToken(listing, input, now), now);
  SLUICE_CHECK(mine.ok() && *mine == input, "a token must return its cursor");
}

void FuzzAccess(std::string_view input) {
  static_cast<void>(access::TokenTable::Parse(input));
  const StatusOr<access::KeySet> keys = access::KeySet::Parse(input);
  const access::TokenRules rules{{{"i", keys.value_or(access::KeySet())}}, {"a"}};
  std::optional<access::UnknownKey> unknown_key;
  const auto verified =
      access::VerifyWebToken(input, rules, absl::FromUnixSeconds(2'000'000'000), &unknown_key);
  SLUICE_CHECK(!verified.ok(), "nobody has signed this");
}

void FuzzConfig(std::string_view input) {
  const auto config = config::ParseConfig(TextFileToUtf8(input).value_or(""), "fuzz.yaml");
  if (!config.ok()) {
    SLUICE_CHECK(!Message(config.status()).empty(), "errors must have a message");
    return;
  }
  config::ServerOptions options;
  static_cast<void>(config::ApplySettings(*config, &options));
  static_cast<void>(config::CheckQueues(*config, core::TaskLimits{}));
}

}  // namespace sluice::fuzz
