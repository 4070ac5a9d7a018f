// SPDX-License-Identifier: Apache-2.0
#include "dispatch/curl_reactor.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstddef>

#include "dispatch/descriptor_budget.h"
#include "sluice/status.h"

namespace sluice::dispatch {
namespace {

constexpr int kEventsMax = 512;
constexpr std::uint32_t kReadable = EPOLLIN;
constexpr std::uint32_t kWritable = EPOLLOUT;

/// Other threads may run, which libcurl allows since 7.84.
void InitialiseLibcurlOnce() {
  static const CURLcode kCode = curl_global_init(CURL_GLOBAL_DEFAULT);
  SLUICE_CHECK(kCode == CURLE_OK, "libcurl does not initialise");
}

int EpollTimeout(env::MonotonicTime until) {
  if (until == env::MonotonicTime::max()) return -1;
  constexpr std::int64_t kWaitMillisMax = 60'000;
  const auto left =
      std::chrono::ceil<std::chrono::milliseconds>(until - std::chrono::steady_clock::now());
  return static_cast<int>(std::clamp<std::int64_t>(left.count(), 0, kWaitMillisMax));
}

}  // namespace

CurlReactor::CurlReactor() {
  epoll_ = ::epoll_create1(EPOLL_CLOEXEC);
  SLUICE_CHECK(epoll_ >= 0, "cannot create an epoll descriptor");
  wake_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  SLUICE_CHECK(wake_ >= 0, "cannot create an event descriptor");
  Register(EPOLL_CTL_ADD, wake_, kReadable);
}

CurlReactor::~CurlReactor() {
  if (multi_ != nullptr) curl_multi_cleanup(multi_);
  ::close(wake_);
  ::close(epoll_);
}

CURL* CurlReactor::NewHandle() {
  if (multi_ == nullptr) CreateMultiHandle();
  CURL* const easy = curl_easy_init();
  SLUICE_CHECK(easy != nullptr, "cannot create a libcurl easy handle");
  curl_easy_setopt(easy, CURLOPT_CLOSESOCKETFUNCTION, &OnClose);
  curl_easy_setopt(easy, CURLOPT_CLOSESOCKETDATA, this);
  curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
  // Without this, removing a transfer waits for its DNS lookup.
  curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
  return easy;
}

void CurlReactor::CreateMultiHandle() {
  InitialiseLibcurlOnce();
  multi_ = curl_multi_init();
  SLUICE_CHECK(multi_ != nullptr, "cannot create a libcurl multi handle");
  curl_multi_setopt(multi_, CURLMOPT_SOCKETFUNCTION, &OnSocket);
  curl_multi_setopt(multi_, CURLMOPT_SOCKETDATA, this);
  curl_multi_setopt(multi_, CURLMOPT_TIMERFUNCTION, &OnTimer);
  curl_multi_setopt(multi_, CURLMOPT_TIMERDATA, this);
  curl_multi_setopt(multi_, CURLMOPT_PIPELINING, CURLPIPE_NOTHING);
  // This limit applies to each share of the ConnectionPool separately.
  curl_multi_setopt(multi_, CURLMOPT_MAXCONNECTS, 1L);
}

void CurlReactor::Add(CURL* easy) {
  const CURLMcode code = curl_multi_add_handle(multi_, easy);
  SLUICE_CHECK(code == CURLM_OK, curl_multi_strerror(code));
}

void CurlReactor::Remove(CURL* easy) {
  const CURLMcode code = curl_multi_remove_handle(multi_, easy);
  SLUICE_CHECK(code == CURLM_OK, curl_multi_strerror(code));
}

void CurlReactor::Run(env::MonotonicTime until, const std::function<bool()>& is_work_waiting,
                      const Completed& completed) {
  FireTimer();  // sends the new requests, before their connections have been idle any longer
  // Some of them may have ended already. Reporting those may make `until` outdated.
  const bool has_reported = ReportCompleted(completed);
  std::array<epoll_event, kEventsMax> events;
  // Set the flag before the check: work that arrives after the check finds the flag and wakes us.
  is_waiting_.store(true);
  const int timeout = has_reported || is_work_waiting() ? 0 : EpollTimeout(std::min(until, timer_));
  const int count = ::epoll_wait(epoll_, events.data(), kEventsMax, timeout);
  is_waiting_.store(false);
  SLUICE_CHECK(count >= 0 || errno == EINTR, "epoll_wait failed");
  for (int i = 0; i < count; ++i) {
    const epoll_event& event = events[static_cast<std::size_t>(i)];
    HandleEvent(event.data.fd, event.events);
  }
  FireTimer();
  ReportCompleted(completed);
}

void CurlReactor::HandleEvent(int fd, std::uint32_t events) {
  if (fd == wake_) {
    std::uint64_t count = 0;
    [[maybe_unused]] const ssize_t got = ::read(wake_, &count, sizeof count);
    return;
  }
  Slot& slot = SlotOf(fd);
  if (slot.events == 0) return;  // closed by an earlier event of this batch
  if (!slot.is_wanted) {
    // Data or a close on an idle connection: the pool notices it before the next request.
    // Until then, the event must not wake us repeatedly.
    Register(EPOLL_CTL_DEL, fd, 0);
    slot.events = 0;
    slot.input_at = std::chrono::steady_clock::now();
    return;
  }
  // Errors and hang-ups are reported as readiness: the following read or write returns the error,
  // or a response that arrived before it.
  int what = 0;
  if ((events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) what |= CURL_CSELECT_IN;
  if ((events & (EPOLLOUT | EPOLLERR)) != 0 && (slot.events & kWritable) != 0) {
    what |= CURL_CSELECT_OUT;
  }
  int running = 0;
  curl_multi_socket_action(multi_, fd, what, &running);
}

void CurlReactor::FireTimer() {
  if (timer_ > std::chrono::steady_clock::now()) return;
  timer_ = env::MonotonicTime::max();
  int running = 0;
  curl_multi_socket_action(multi_, CURL_SOCKET_TIMEOUT, 0, &running);
}

bool CurlReactor::ReportCompleted(const Completed& completed) {
  if (multi_ == nullptr) return false;
  bool has_reported = false;
  int left = 0;
  while (const CURLMsg* message = curl_multi_info_read(multi_, &left)) {
    if (message->msg == CURLMSG_DONE) completed(message->easy_handle, message->data.result);
    has_reported = true;
  }
  return has_reported;
}

void CurlReactor::Wake() {
  if (!is_waiting_.exchange(false)) return;
  const std::uint64_t one = 1;
  [[maybe_unused]] const ssize_t put = ::write(wake_, &one, sizeof one);
}

CurlReactor::Slot& CurlReactor::SlotOf(int fd) {
  const auto index = static_cast<std::size_t>(fd);
  if (index >= slots_.size()) slots_.resize(index + 1);
  return slots_[index];
}

void CurlReactor::Register(int operation, int fd, std::uint32_t events) {
  epoll_event event{};
  event.events = events;
  event.data.fd = fd;
  const int result = ::epoll_ctl(epoll_, operation, fd, &event);
  SLUICE_CHECK(result == 0 || operation == EPOLL_CTL_DEL, "epoll_ctl failed");
}

void CurlReactor::Want(int fd, int what) {
  Slot& slot = SlotOf(fd);
  if (what == CURL_POLL_REMOVE) {
    slot.is_wanted = false;
    const bool is_kept = slot.is_connection && slot.events == kReadable;
    if (is_kept || slot.events == 0) return;
    Register(EPOLL_CTL_DEL, fd, 0);
    slot.events = 0;
    return;
  }
  slot.is_wanted = true;
  const std::uint32_t events =
      ((what & CURL_POLL_IN) != 0 ? kReadable : 0) | ((what & CURL_POLL_OUT) != 0 ? kWritable : 0);
  if (slot.events == events) return;
  Register(slot.events == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD, fd, events);
  slot.events = events;
}

int CurlReactor::OnSocket(CURL*, curl_socket_t fd, int what, void* reactor, void*) {
  static_cast<CurlReactor*>(reactor)->Want(fd, what);
  return 0;
}

int CurlReactor::OnTimer(CURLM*, long millis, void* reactor) {
  env::MonotonicTime& timer = static_cast<CurlReactor*>(reactor)->timer_;
  if (millis < 0) {
    timer = env::MonotonicTime::max();
  } else if (millis == 0) {
    timer = env::MonotonicTime();  // expires at once, without reading the clock
  } else {
    timer = std::chrono::steady_clock::now() + std::chrono::milliseconds(millis);
  }
  return 0;
}

bool CurlReactor::HasDescriptor() const {
  const int fd = ::fcntl(wake_, F_DUPFD_CLOEXEC, 0);
  if (fd < 0) return false;
  ::close(fd);
  return !IsReservedDescriptor(fd);
}

curl_socket_t CurlReactor::OpenSocket(const curl_sockaddr& address) {
  const int fd = ::socket(address.family, address.socktype | SOCK_CLOEXEC, address.protocol);
  if (fd >= 0 ? IsReservedDescriptor(fd) : errno == ENFILE) {
    if (fd >= 0) ::close(fd);
    errno = EMFILE;
    return CURL_SOCKET_BAD;
  }
  if (fd < 0) return CURL_SOCKET_BAD;
  SlotOf(fd) = {.is_connection = true};
  ++connections_opened_;
  return fd;
}

int CurlReactor::OnClose(void* reactor, curl_socket_t fd) {
  // Closing removes the descriptor from epoll.
  static_cast<CurlReactor*>(reactor)->SlotOf(fd) = {};
  return ::close(fd);
}

}  // namespace sluice::dispatch
