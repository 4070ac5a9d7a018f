// SPDX-License-Identifier: Apache-2.0
#pragma once

// The fixture of the tests of backups: servers with a real engine and store in a temporary folder,
// a fake bucket and a virtual clock. Test code only.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "env/posix/file_system.h"
#include "env/sim/power_cuts.h"
#include "env/sim/sync_watch.h"
#include "env/sleep.h"
#include "server/backup/archive.h"
#include "server/backup/restore.h"
#include "server/backup/target.h"
#include "server/backup/testing/fake_bucket.h"
#include "server/forwarding_engine.h"
#include "server/parts.h"
#include "sluice/env/system.h"
#include "store/rocksdb_store.h"
#include "store/testing/scratch_dir.h"

namespace sluice::server::backup_testing {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using Strings = std::vector<std::string>;

inline constexpr char kUrl[] = "s3://fake/prefix";
inline constexpr char kSeries[] = "sluice-1d";
inline constexpr Time kMidnight = absl::FromUnixSeconds(1'799'971'200);
inline constexpr ClusterMark kClusterMark{.cluster_id = 255, .recoveries = 1};

class TestDisk final : public env::PosixFileSystem {
 public:
  StatusOr<std::uint64_t> FreeBytes(const std::string&) const override { return free_bytes; }
  StatusOr<env::FileStat> Stat(const std::string& path) const override {
    if (!hidden.empty() && path.starts_with(hidden)) return NotFound("{} is hidden", path);
    return PosixFileSystem::Stat(path);
  }
  Status Remove(const std::string& path) override {
    if (before_remove) SLUICE_RETURN_IF_ERROR(before_remove(path));
    return PosixFileSystem::Remove(path);
  }
  Status SyncDirectory(const std::string& dir) override {
    std::error_code ignored;
    if (std::filesystem::equivalent(dir, unreadable, ignored)) {
      return absl::PermissionDeniedError(dir);
    }
    return PosixFileSystem::SyncDirectory(dir);
  }

  std::string unreadable;  // a folder that cannot be synced
  std::uint64_t free_bytes = std::uint64_t{1} << 40;
  std::string hidden;  // the beginning of the paths that Stat does not find
  std::function<Status(const std::string&)> before_remove;
};

/// The parts of a server that its backups use. It begins without an engine, as a start does.
class TestServer {
 public:
  TestServer(const Host& host, const std::string& data_dir)
      : context({}, host),
        data_(std::get<DataDirectory>(DataDirectory::Open(*host.files, data_dir))) {
    options.data_dir = data_dir;
    options.backup.to = kUrl;
    context.data = &data_;
    context.keys = keys_.get();
  }

  void OpenEngine(std::uint64_t segment_bytes = 16U << 10) {
    engine::Options small;
    small.log.segment_bytes_first = small.log.segment_bytes = segment_bytes;
    small.free_bytes_reserve = 1U << 20;
    small.is_dispatching = false;
    engine::Engine::Dependencies parts;
    parts.clock = &real_clock_;
    parts.files = context.host.files;
    parts.log_dir = data_.log_dir();
    parts.store = store::OpenRocksDb({.path = data_.store_dir()}).value();
    parts.dispatcher = &dispatcher_;
    parts.backup_files = {data_.signing_keys_path()};
    parts.random_seed = env::SystemRandom().Bits();
    engine_ = engine::Engine::Open(small, std::move(parts), nullptr).value();
    context.engine = &timed_engine_.emplace(engine_.get(), *context.clock);
  }

  void AddTask(const std::string& id, const std::string& body = "") {
    IgnoreError(Call(engine::CreateQueue{queue_, {}}).status(), "it may exist");
    core::NewTask task;
    task.task_id = id;
    task.request.url = "http://target/";
    task.request.body = body;
    EXPECT_EQ(Call(engine::CreateTask{queue_, task}).status(), Status());
  }
  /// The ids of all tasks, in the order of their creation.
  std::string Tasks() {
    const engine::Reply reply = Call(engine::ListTasks{queue_, 0, 100});
    if (!reply.ok()) return "";
    std::string ids;
    for (const core::Task& task : std::get<engine::TaskPage>(*reply).tasks)
      ids += task.body->task_id;
    return ids;
  }
  /// Publishes a message that a subscription keeps in the log.
  void Publish(const std::string& data) {
    const TopicName topic{"p", "t"};
    for (const engine::MessageCommand& create :
         {engine::MessageCommand(engine::CreateTopic{topic, {}}),
          engine::MessageCommand(engine::CreateSubscription{{"p", "s"}, topic, {}})}) {
      IgnoreError(Call(create).status(), "it may exist");
    }
    core::MessageWriter writer;
    writer.Begin("");
    writer.End(data);
    EXPECT_EQ(Call(engine::MessageCommand(engine::Publish{topic, writer.Take(), {}})).status(),
              Status());
  }

  Context context;
  config::ServerOptions& options = context.settings.options;

 private:
  class NoDispatcher final : public engine::Dispatcher {
    void Start(core::StartAttempt, Finished) override {}
    void Cancel(const QueueName&) override {}
  };
  /// Reports the time of the test, while the engine's own timers run in real time.
  class TimedEngine final : public ForwardingEngine {
   public:
    TimedEngine(engine::Engine* engine, const env::Clock& clock)
        : ForwardingEngine(engine), clock_(clock) {}
    void Submit(engine::Command command, engine::Done done) override {
      inner().Submit(std::move(command), std::move(done));
    }
    [[nodiscard]] Time now() const override { return clock_.Now(); }

   private:
    const env::Clock& clock_;
  };

  engine::Reply Call(engine::Command command) {
    std::promise<engine::Reply> promise;
    std::future<engine::Reply> reply = promise.get_future();
    engine_->Submit(std::move(command), [promise = std::move(promise)](engine::Reply each) mutable {
      promise.set_value(std::move(each));
    });
    return reply.get();
  }

  const QueueName queue_{{"p", "l"}, "q"};
  DataDirectory data_;
  const std::unique_ptr<dispatch::KeyRing> keys_ =
      dispatch::KeyRing::Open({.files = context.host.files, .path = data_.signing_keys_path()})
          .value();
  env::SystemClock real_clock_;
  NoDispatcher dispatcher_;
  std::unique_ptr<engine::Engine> engine_;
  std::optional<TimedEngine> timed_engine_;
};

class BackupFixture : public ::testing::Test {
 protected:
  [[nodiscard]] std::string Path(const std::string& name) const {
    return env::JoinPath(root_.path(), name);
  }
  [[nodiscard]] bool Exists(const std::string& path) const { return files_.Stat(path).ok(); }
  [[nodiscard]] Strings NamesIn(const std::string& dir) const {
    return files_.List(dir).value_or(Strings());
  }
  void Write(const std::string& path, const std::string& content) {
    EXPECT_EQ(env::WriteFileAtomically(files_, path, content), Status());
  }
  /// Changes a byte within the first occurrence of `text` in the files of `dir`, in a new inode.
  void Damage(const std::string& dir, const std::string& text) {
    for (const std::string& name : NamesIn(dir)) {
      std::string content = env::ContentOf(files_, env::JoinPath(dir, name));
      const std::size_t at = content.find(text);
      if (at == std::string::npos) continue;
      content[at + (text.size() / 2)] ^= 1;
      return Write(env::JoinPath(dir, name), content);
    }
    ADD_FAILURE() << "no file in " << dir << " has " << text;
  }

  std::unique_ptr<TestServer> NewServer(const std::string& name) {
    return std::make_unique<TestServer>(Host{.log = &log_,
                                             .clock = &clock_,
                                             .files = &files_,
                                             .stop = stop_.get_token(),
                                             .open_bucket = bucket_.opener()},
                                        Path(name));
  }
  /// Starts `server_` on the folder "data", after it has stopped the previous one. The store then
  /// has all earlier changes, whereas that of a running server may lag behind the log.
  void Restart() {
    target_.reset();
    server_.reset();
    server_ = NewServer("data");
    server_->OpenEngine();
  }

  /// Makes `target_` that of a new process of `server_`.
  void NewTarget(const Takeover* takeover = nullptr) {
    const auto make = server_->options.backup.to == kUrl ? MakeBucketTarget : MakeFolderTarget;
    const auto check = [this] { return is_cancelled_ ? Unavailable("cancelled") : Status(); };
    target_ = make({server_->context,
                    kSeries,
                    check,
                    {.open = bucket_.opener()},
                    [this] { return is_last_; },
                    takeover});
  }
  /// The time of the newest usable backup. Without one, it is the infinite past.
  Time Newest(const ClusterMark& mark = {}) {
    return target_->FindNewest(mark, clock_.Now()).value().value_or(absl::InfinitePast());
  }
  /// Lets a minute pass, and writes a backup.
  Status BackUp(const ClusterMark& mark = {}) {
    clock_.Advance(absl::Minutes(1));
    SLUICE_RETURN_IF_ERROR(target_->FindNewest(mark, clock_.Now()).status());
    return target_->Write(mark, clock_.Now()).status();
  }

  BackupArchive Archive(const std::string& source = kUrl) {
    return BackupArchive::Open(files_, source, {.open = bucket_.opener()}).value();
  }
  StoredBackup Latest(const std::string& source = kUrl) {
    const std::vector<StoredBackup> backups = Archive(source).List().value();
    return backups.empty() ? StoredBackup() : std::ranges::max(backups, {}, &StoredBackup::time);
  }
  Manifest LatestManifest() { return Archive().ManifestOf(Latest()).value(); }
  Status RestoreLatest(const std::string& dir, const std::string& source = kUrl,
                       const AcceptDamage& accept = nullptr) {
    return Restore(Archive(source), Latest(source), files_, dir, [](auto...) {}, accept);
  }
  /// The tasks of a server that was restored from the latest backup, or the error of the restore.
  std::string RestoredTasks(const std::string& source = kUrl) {
    const std::string name = fmt::format("restored{}", ++restores_);
    if (const Status status = RestoreLatest(Path(name), source); !status.ok())
      return status.ToString();
    const std::unique_ptr<TestServer> restored = NewServer(name);
    restored->OpenEngine();
    return restored->Tasks();
  }

  /// The number of lines in the log that contain `text`.
  std::ptrdiff_t Logged(std::string_view text) {
    const env::MutexLock lock(log_mutex_);
    return std::ranges::count_if(
        lines_, [text](const std::string& line) { return line.find(text) != std::string::npos; });
  }
  static bool Eventually(const std::function<bool()>& condition) {
    return env::PollUntil(absl::Seconds(60), condition);
  }

  static constexpr Time kNone = absl::InfinitePast();
  const store::ScratchDir root_;
  env::SyncWatch disk_{root_.path()};
  TestDisk files_;
  env::VirtualClock clock_{kMidnight};
  FakeBucket bucket_{clock_};
  env::Mutex log_mutex_;
  Strings lines_ ABSL_GUARDED_BY(log_mutex_);
  telemetry::Logger log_{telemetry::LogLevel::kInfo, telemetry::LogFormat::kText, clock_,
                         [this](std::string_view line) {
                           const env::MutexLock lock(log_mutex_);
                           lines_.emplace_back(line);
                         }};
  std::stop_source stop_;
  std::atomic<bool> is_cancelled_ = false;  // these two are for `target_`
  bool is_last_ = false;
  int restores_ = 0;
  std::unique_ptr<TestServer> server_;
  std::unique_ptr<BackupTarget> target_;
};

}  // namespace sluice::server::backup_testing
