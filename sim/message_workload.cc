// SPDX-License-Identifier: Apache-2.0
#include "sim/message_workload.h"

#include <functional>
#include <utility>
#include <vector>

#include "sim/message_admin.h"
#include "sim/message_context.h"
#include "sim/message_receivers.h"
#include "sim/push_endpoint.h"
#include "store/keys.h"

namespace sluice::sim {
namespace {

constexpr Duration kCleanupTime = absl::Minutes(1);

class MessageWorkload final : public Workload {
 public:
  MessageWorkload(World& world, Time chaos_end)
      : world_(world),
        random_(world.random()),
        chaos_end_(chaos_end),
        context_(world),
        admin_(context_),
        receivers_(context_),
        endpoint_(context_) {
    for (const char* id : {"t0", "t1", "letters"}) context_.topics.push_back({id});
    for (const char* id : {"dl-sub", "s0", "s1", "s2", "s3", "s4"}) {
      context_.subscriptions.push_back({id});
    }
    for (const char* id : {"snap0", "snap1"}) context_.snapshots.push_back({id});
  }

  void Begin() override {
    admin_.CreateMissing();
    Repeat(absl::Milliseconds(250), [this] { Publish(); });
    Repeat(absl::Milliseconds(150), [this] { receivers_.RandomCall(); });
    Repeat(absl::Seconds(2), [this] { admin_.RandomChange(); });
  }

  void ServerCrashed() override {
    receivers_.ServerCrashed();
    context_.checker.ServerCrashed(world_.now());
  }

  void ServerStarted() override { admin_.ServerStarted(); }
  void MachineSuspended(Duration span) override {
    context_.checker.MachineSuspended(span, world_.now());
  }
  void JournalAway(Duration span) override { context_.checker.JournalAway(span, world_.now()); }
  void StallEnded(Duration span) override { context_.checker.StallEnded(span, world_.now()); }

  void FaultsStopped() override {
    context_.is_draining = true;
    receivers_.BeginDrain();
  }

  bool IsDrained() override {
    if (!admin_.is_idle()) return false;
    const auto reply = world_.Call("stats", engine::MessageCommand(engine::CollectMessageStats{}));
    if (!reply || !reply->ok()) return false;
    bool is_drained = true;
    for (const core::SubscriptionStats& stats :
         std::get<std::vector<core::SubscriptionStats>>(std::get<engine::MessageResult>(**reply))) {
      if (stats.backlog == 0) continue;
      world_.Trace("{} has a backlog of {}, {} held, {} leased", stats.name.id, stats.backlog,
                   stats.held, stats.leased);
      is_drained = false;
    }
    return is_drained;
  }

  void CheckFinalState() override {
    context_.checker.Drained(world_.now());
    // After the resources are deleted, their records must disappear from the store and the log.
    admin_.DeleteSnapshots();
    admin_.DeleteSubscriptions();
    admin_.DeleteTopics();
    world_.RunUntil(world_.now() + kCleanupTime);
    if (!world_.ok()) return;
    if (world_.server().HasLiveMessages()) {
      world_.Fail("the log is retained for messages of deleted topics");
    }
    for (const store::Family family :
         {store::Family::kTopic, store::Family::kExtent, store::Family::kMessages,
          store::Family::kSubscription, store::Family::kDone, store::Family::kDelivery,
          store::Family::kSnapshot}) {
      ExpectEmpty(family);
    }
  }

 private:
  // Repeats the action at random intervals of at most `longest`.
  void Repeat(Duration longest, const std::function<void()>& action) {
    world_.loop().At(world_.now() + random_.UpTo(longest), [this, longest, action] {
      if (world_.now() > chaos_end_) return;
      if (world_.server().is_running()) action();
      Repeat(longest, action);
    });
  }

  SentMessage RandomMessage() {
    SentMessage message;
    const std::uint64_t number = ++message_count_;
    message.data = fmt::format("m{} ", number);
    message.data.append(random_.Pick<std::size_t>(0, 30, 700),
                        static_cast<char>('a' + number % 26));
    message.key = random_.Pick("", "a", "b", "c");
    if (random_.OneIn(2)) message.attributes["mark"] = "";
    if (random_.OneIn(2)) message.attributes["color"] = random_.Pick("red", "rose", "blue");
    return message;
  }

  void Publish() {
    TopicSlot& topic = context_.Pick(context_.topics);
    if (!topic.is_usable()) return;
    std::vector<SentMessage> messages(random_.Pick<std::size_t>(1, 1, 5));
    core::MessageWriter writer;
    for (SentMessage& message : messages) {
      message = RandomMessage();
      writer.Begin(message.key);
      for (const auto& [key, value] : message.attributes) writer.Attribute(key, value);
      writer.End(message.data);
      topic.record->PublishIssued(message, world_.now());
    }
    world_.Send(
        fmt::format("publish {} to {}, first {:.8}", messages.size(), topic.id,
                    messages.front().data),
        engine::Publish{topic.name(), writer.Take(), {}},
        [this, record = topic.record, messages, issued = world_.now()](const engine::Reply& reply) {
          if (!reply.ok()) return world_.Fail("a publish was rejected");
          const auto& published =
              std::get<core::Published>(std::get<engine::MessageResult>(*reply));
          world_.report().counts["published"] += messages.size();
          for (std::size_t i = 0; i < messages.size(); ++i) {
            context_.checker.PublishAnswered(*record, messages[i], published.first + i, issued,
                                             world_.now());
            context_.checker.CheckPublicId(*record, published.first + i, published.first_id + i);
          }
        });
  }

  void ExpectEmpty(store::Family family) {
    const store::KeyRange range = store::FamilyRange(family);
    const auto scanned = world_.server().store().Scan(
        {range.from, range.to, 1, 0}, [&](std::string_view, std::string_view) {
          world_.Fail(
              fmt::format("the store still has records of family {}", static_cast<int>(family)));
          return false;
        });
    if (!scanned.ok()) world_.Fail(std::string(Message(scanned.status())));
  }

  World& world_;
  Random& random_;
  const Time chaos_end_;
  MessageContext context_;
  MessageAdmin admin_;
  MessageReceivers receivers_;
  PushEndpoint endpoint_;
  std::uint64_t message_count_ = 0;
};

}  // namespace

std::unique_ptr<Workload> MakeMessageWorkload(World& world, Time chaos_end) {
  return std::make_unique<MessageWorkload>(world, chaos_end);
}

}  // namespace sluice::sim
