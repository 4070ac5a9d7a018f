// SPDX-License-Identifier: Apache-2.0
#include "journal/postgres_journal.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "env/backoff.h"
#include "env/sleep.h"
#include "env/thread_pool.h"
#include "env/warnings.h"
#include "journal/postgres_session.h"
#include "postgres/url.h"
#include "sluice/env/mutex.h"
#include "sluice/env/system.h"

namespace sluice::journal {
namespace {

constexpr Duration kCallTimeout = absl::Seconds(5);
constexpr Duration kTrimTimeout = absl::Minutes(1);
// How often a reader looks for records of which it was not notified.
constexpr Duration kReadIntervalListening = absl::Milliseconds(500);
constexpr Duration kReadIntervalPolling = absl::Milliseconds(50);
// At most a quarter of the default lease, so that an owner is back before a standby claims.
constexpr env::BackoffPolicy kReconnectBackoff{.initial = absl::Milliseconds(20),
                                               .max = absl::Milliseconds(400)};
/// Failures that lie further apart do not count as consecutive.
constexpr std::chrono::seconds kBackoffResetTime{2};

env::MonotonicTime SteadyNow() { return env::SteadyClock().Now(); }

/// A few times for each segment.
Duration TrimInterval(Duration retention) {
  return std::clamp(retention / 24, absl::Milliseconds(250), absl::Minutes(1));
}

StatusOr<PostgresSession::Options> SessionOptionsOf(const PostgresJournalOptions& options) {
  SLUICE_ASSIGN_OR_RETURN(postgres::TableAddress address, postgres::ParseUrl(options.url));
  postgres::Login login{std::move(address.database_url), options.password_file};
  SLUICE_RETURN_IF_ERROR(postgres::CheckLogin(login));
  return PostgresSession::Options{std::move(login), std::move(address.table),
                                  options.skips_storage_check, kCallTimeout, options.show_script};
}

PostgresSession::Options ForTrimming(PostgresSession::Options options) {
  options.timeout = kTrimTimeout;
  return options;
}

class PostgresJournal final : public PolledJournal {
 public:
  PostgresJournal(PostgresJournalOptions options, const PostgresSession::Options& session)
      : options_(std::move(options)),
        warnings_(options_.warn),
        session_(session, is_stopping_, warnings_),
        trim_session_(ForTrimming(session), is_stopping_, no_warnings_) {}

  ~PostgresJournal() override {
    warnings_.Close();
    is_stopping_ = true;
    WakeWorker();
    threads_.Stop();
    if (wake_fd_ >= 0) ::close(wake_fd_);
  }

  Status Open() {
    if (wake_fd_ < 0) return ResourceExhausted("the journal cannot create an eventfd");
    const env::MonotonicTime deadline = env::After(SteadyNow(), options_.open_deadline);
    for (Status status; !(status = TryOpen()).ok(); env::SleepFor(backoff_.Next(random_))) {
      if (!absl::IsUnavailable(status) || SteadyNow() >= deadline) return status;
      Warn(Message(status));
    }
    if (options_.skips_storage_check) {
      Warn(
          "cluster.skip_storage_check is set; acknowledged changes can be lost unless the storage "
          "of PostgreSQL is safe without fsync and full_page_writes");
    }
    threads_.Post([this] { Work(); });
    return {};
  }

  [[nodiscard]] Bounds bounds() const override { return bounds_; }
  [[nodiscard]] Duration retention() const override { return options_.retention; }
  void BeginTrimming() override { ScheduleTrim(); }

  void Append(std::uint64_t tag, std::string_view header, std::string_view body) override {
    SLUICE_CHECK(header.size() + body.size() <= kRecordBytesMax, "large frames go in parts");
    std::string record;
    record.reserve(header.size() + body.size());
    record.append(header).append(body);
    {
      const env::MutexLock lock(mutex_);
      unsent_.emplace_back(tag, std::move(record));
    }
    WakeWorker();
  }

  void ReadFrom(Offset offset) override { MoveReader(offset); }
  void StopReading() override { MoveReader(std::nullopt); }

  void Poll(Duration wait, JournalListener& listener) override {
    env::MutexLock lock(mutex_);
    has_results_.WaitFor(mutex_, wait, [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
      return is_woken_ || !appended_.empty() || fetched_.has_value();
    });
    is_woken_ = false;
    const auto appended = std::exchange(appended_, {});
    const auto fetched = std::exchange(fetched_, std::nullopt);
    const std::uint64_t generation = read_generation_;
    lock.Unlock();

    if (fetched) WakeWorker();  // which reads the next batch meanwhile
    for (const auto& [tag, offset] : appended) listener.OnAppended(tag, offset);
    // Each call of the listener may move or stop the reader.
    if (!fetched || generation != read_generation_) return;
    if (!fetched->ok()) return listener.OnReadFailed(fetched->status());
    Offset offset = (*fetched)->first;
    for (const std::string_view record : (*fetched)->records) {
      listener.OnRecord(offset++, record);
      if (generation != read_generation_) return;
    }
  }

  void Wake() override {
    const env::MutexLock lock(mutex_);
    is_woken_ = true;
    has_results_.NotifyOne();
  }

 private:
  void Warn(std::string_view text) { warnings_.Add(text, SteadyNow()); }
  void WakeWorker() const { ::eventfd_write(wake_fd_, 1); }

  Status TryOpen() {
    session_.Disconnect();
    if (Status status = session_.Connect(); !status.ok()) {
      const bool has_logged_in = session_.is_connected();
      return options_.waits_for_login && !has_logged_in ? Unavailable("{}", Message(status))
                                                        : status;
    }
    SLUICE_ASSIGN_OR_RETURN(bounds_, session_.OpenTable(options_.cluster));
    trim_session_.UseTableOf(session_);
    return {};
  }

  void MoveReader(std::optional<Offset> offset) {
    const env::MutexLock lock(mutex_);
    next_to_fetch_ = offset;
    fetched_.reset();
    ++read_generation_;
    WakeWorker();
  }

  // --- The worker, which alone uses `session_` ---

  void Work() {
    env::MonotonicTime last_failure;
    while (!is_stopping_) {
      const Status status = session_.is_connected() ? Step() : session_.Connect();
      if (status.ok()) continue;
      Warn(Message(status));
      session_.Disconnect();
      next_read_at_ = {};  // notifications are missed
      if (SteadyNow() - std::exchange(last_failure, SteadyNow()) > kBackoffResetTime) {
        backoff_.Reset();
      }
      if (!is_stopping_) env::SleepFor(backoff_.Next(random_));
    }
  }

  /// Appends and reads once each, or waits. An error concerns the connection.
  Status Step() {
    eventfd_t ignored = 0;
    ::eventfd_read(wake_fd_, &ignored);  // before the look at what there is to do
    SLUICE_ASSIGN_OR_RETURN(const bool has_appended, AppendNext());
    if (is_trim_delegated_.exchange(false)) {
      // After UNAVAILABLE, the connection may still be busy with the statement.
      if (Status status = Trim(session_); absl::IsUnavailable(status)) return status;
    }
    if (session_.connection().TakeNotifications()) next_read_at_ = {};
    SLUICE_ASSIGN_OR_RETURN(const Duration until_next_read, FetchIfDue());
    if (has_appended || is_stopping_) return {};
    return session_.connection().AwaitInput(wake_fd_, until_next_read);
  }

  StatusOr<bool> AppendNext() {
    env::MutexLock lock(mutex_);
    if (unsent_.empty()) return false;
    const auto [tag, record] = std::move(unsent_.front());
    unsent_.pop_front();
    StatusOr<Offset> offset;
    {
      const env::MutexUnlock unlock(mutex_);
      offset = session_.Append(record);
    }
    appended_.emplace_back(tag, offset);
    has_results_.NotifyOne();
    if (absl::IsUnavailable(offset.status())) return offset.status();
    return true;
  }

  /// Returns how long the worker may wait.
  StatusOr<Duration> FetchIfDue() {
    env::MutexLock lock(mutex_);
    const std::optional<Offset> first = next_to_fetch_;
    const std::uint64_t generation = read_generation_;
    const bool has_room = !fetched_.has_value();
    lock.Unlock();

    SLUICE_RETURN_IF_ERROR(session_.Listen(first.has_value()));
    if (!first || !has_room) return kReadIntervalListening;
    const env::MonotonicTime now = SteadyNow();
    if (*first == session_.tail() + 1 && generation == fetched_generation_ && now < next_read_at_) {
      return absl::FromChrono(next_read_at_ - now);
    }
    next_read_at_ =
        env::After(now, session_.is_listening() ? kReadIntervalListening : kReadIntervalPolling);
    fetched_generation_ = generation;
    StatusOr<PostgresSession::Batch> batch = session_.Read(*first);
    if (absl::IsUnavailable(batch.status())) return batch.status();
    if (!batch.ok() || !batch->records.empty()) Deliver(generation, std::move(batch));
    return absl::ZeroDuration();
  }

  void Deliver(std::uint64_t generation, StatusOr<PostgresSession::Batch> batch) {
    const env::MutexLock lock(mutex_);
    if (generation != read_generation_) return;
    next_to_fetch_.reset();
    if (batch.ok()) next_to_fetch_ = batch->first + std::ssize(batch->records);
    fetched_ = std::move(batch);
    has_results_.NotifyOne();
  }

  // --- Retention ---

  Status Trim(PostgresSession& session) {
    Status status = session.Trim(options_.retention);
    if (!status.ok()) Warn(fmt::format("old records are deleted later: {}", Message(status)));
    return status;
  }

  void ScheduleTrim() {
    threads_.PostAfter(TrimInterval(options_.retention), [this] {
      if (is_stopping_) return;
      if (const Status status = trim_session_.Connect(); status.ok()) {
        IgnoreError(Trim(trim_session_), "it is reported, and tried again");
      } else {
        Warn(
            fmt::format("old records are deleted over the main connection, which delays writes: {}",
                        Message(status)));
        is_trim_delegated_ = true;
      }
      trim_session_.Disconnect();
      ScheduleTrim();
    });
  }

  const PostgresJournalOptions options_;
  const int wake_fd_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  std::atomic<bool> is_stopping_ = false;
  std::atomic<bool> is_trim_delegated_ = false;  // to the worker
  env::Warnings warnings_;
  env::Warnings no_warnings_{nullptr};
  Bounds bounds_;

  env::Mutex mutex_;
  env::CondVar has_results_;
  bool is_woken_ ABSL_GUARDED_BY(mutex_) = false;
  /// By tag. A member has few appends in flight.
  std::deque<std::pair<std::uint64_t, std::string>> unsent_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::pair<std::uint64_t, StatusOr<Offset>>> appended_ ABSL_GUARDED_BY(mutex_);
  std::optional<Offset> next_to_fetch_ ABSL_GUARDED_BY(mutex_);  // nothing: it does not read
  std::optional<StatusOr<PostgresSession::Batch>> fetched_ ABSL_GUARDED_BY(mutex_);
  std::atomic<std::uint64_t> read_generation_ = 0;  // counts MoveReader; changes under the lock

  // Of the worker.
  PostgresSession session_;
  env::SystemRandom random_;
  env::Backoff backoff_{kReconnectBackoff};
  env::MonotonicTime next_read_at_;
  std::uint64_t fetched_generation_ = 0;

  PostgresSession trim_session_;
  env::ThreadPool threads_{{.name = "postgres", .threads_max = 2}};
};

}  // namespace

Status CheckPostgresJournal(const PostgresJournalOptions& options) {
  return SessionOptionsOf(options).status();
}

StatusOr<std::unique_ptr<PolledJournal>> OpenPostgresJournal(
    const PostgresJournalOptions& options) {
  SLUICE_ASSIGN_OR_RETURN(const PostgresSession::Options session, SessionOptionsOf(options));
  auto journal = std::make_unique<PostgresJournal>(options, session);
  SLUICE_RETURN_IF_ERROR(journal->Open());
  return journal;
}

}  // namespace sluice::journal
