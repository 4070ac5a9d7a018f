// SPDX-License-Identifier: Apache-2.0

// The baseline for the dispatcher: a minimal program with libcurl's multi interface. It sends POST
// requests with a fixed body and the headers of a task attempt to a loopback port, with a fixed
// number in flight, and reuses connections and easy handles.
//
//   sluice_bench_curl_loop --port N [--requests N] [--in-flight N] [--body N]
//
// Prints one line: rate, CPU time of this process per request, latency from the start of a request
// to its completion.

#include <curl/curl.h>
#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr long kTimeoutMillis = 60'000;

struct Settings {
  std::uint64_t port = 0;
  std::uint64_t requests = 200'000;
  std::uint64_t in_flight = 100;
  std::uint64_t body_bytes = 1024;
};

[[noreturn]] void Die(std::string_view what) {
  fmt::print(stderr, "curl_loop: {}\n", what);
  std::exit(1);
}

double CpuSeconds() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& t) {
    return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) / 1e6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

std::size_t DropBody(char*, std::size_t size, std::size_t count, void*) { return size * count; }

class Loop {
 public:
  explicit Loop(const Settings& settings) : settings_(settings), body_(settings.body_bytes, 'x') {
    multi_ = curl_multi_init();
    curl_multi_setopt(multi_, CURLMOPT_PIPELINING, CURLPIPE_NOTHING);
    curl_multi_setopt(multi_, CURLMOPT_MAXCONNECTS, static_cast<long>(settings.in_flight));
    // The headers of the first attempt of a task (src/dispatch/request_headers.h), so that both
    // programs send the same bytes.
    for (const char* header :
         {"Accept:", "Expect:", "Content-Type: application/octet-stream",
          "User-Agent: Google-Cloud-Tasks", "X-CloudTasks-QueueName: queue",
          "X-CloudTasks-TaskName: 1234567890123456789", "X-CloudTasks-TaskRetryCount: 0",
          "X-CloudTasks-TaskExecutionCount: 0", "X-CloudTasks-TaskETA: 1700000000.123456"}) {
      headers_ = curl_slist_append(headers_, header);
    }
    url_ = fmt::format("http://127.0.0.1:{}/task", settings.port);
    latencies_us_.reserve(settings.requests);
  }

  void Run() {
    StartAll();
    while (!IsDone()) {
      int running = 0;
      curl_multi_perform(multi_, &running);
      Collect();
      if (!IsDone()) curl_multi_poll(multi_, nullptr, 0, 1000, nullptr);
    }
  }

  void Report(double seconds, double cpu_seconds) {
    std::sort(latencies_us_.begin(), latencies_us_.end());
    const auto count = static_cast<double>(latencies_us_.size());
    const auto at = [&](double share) {
      return latencies_us_[static_cast<std::size_t>(share * (count - 1))];
    };
    fmt::print(
        "in_flight={} requests={} bad={} rate={:.0f}/s cpu={:.2f}us/request "
        "p50={}us p99={}us p99.9={}us\n",
        settings_.in_flight, latencies_us_.size(), bad_, count / seconds, cpu_seconds * 1e6 / count,
        at(0.5), at(0.99), at(0.999));
  }

 private:
  void StartAll() {
    for (std::uint64_t i = 0; i < settings_.in_flight && started_ < settings_.requests; ++i) {
      CURL* easy = curl_easy_init();
      curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
      curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, &DropBody);
      curl_easy_setopt(easy, CURLOPT_PROXY, "");
      Start(easy);
    }
  }

  // Sets all options for each request, since real attempts differ in all of them.
  void Start(CURL* easy) {
    curl_easy_setopt(easy, CURLOPT_URL, url_.c_str());
    curl_easy_setopt(easy, CURLOPT_POST, 1L);
    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers_);
    curl_easy_setopt(easy, CURLOPT_POSTFIELDS, body_.data());
    curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, static_cast<long>(body_.size()));
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, kTimeoutMillis);
    curl_multi_add_handle(multi_, easy);
    ++started_;
  }

  void Collect() {
    int left = 0;
    while (CURLMsg* message = curl_multi_info_read(multi_, &left)) {
      if (message->msg != CURLMSG_DONE) continue;
      CURL* easy = message->easy_handle;
      long status = 0;
      curl_off_t total_us = 0;
      curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
      curl_easy_getinfo(easy, CURLINFO_TOTAL_TIME_T, &total_us);
      if (message->data.result != CURLE_OK || status != 200) ++bad_;
      latencies_us_.push_back(total_us);
      curl_multi_remove_handle(multi_, easy);
      if (started_ < settings_.requests) Start(easy);
    }
  }

  [[nodiscard]] bool IsDone() const { return latencies_us_.size() >= settings_.requests; }

  Settings settings_;
  std::string body_;
  std::string url_;
  CURLM* multi_ = nullptr;
  curl_slist* headers_ = nullptr;
  std::uint64_t started_ = 0;
  std::uint64_t bad_ = 0;
  std::vector<std::int64_t> latencies_us_;
};

std::uint64_t NumberOf(std::string_view text) {
  std::uint64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

}  // namespace

int main(int argc, char** argv) {
  Settings settings;
  for (int i = 1; i + 1 < argc; i += 2) {
    const std::string_view flag = argv[i];
    const std::string_view value = argv[i + 1];
    if (flag == "--port") settings.port = NumberOf(value);
    if (flag == "--requests") settings.requests = NumberOf(value);
    if (flag == "--in-flight") settings.in_flight = NumberOf(value);
    if (flag == "--body") settings.body_bytes = NumberOf(value);
  }
  if (settings.port == 0 || settings.requests == 0) Die("--port and --requests are needed");
  curl_global_init(CURL_GLOBAL_DEFAULT);
  Loop loop(settings);
  const double cpu_before = CpuSeconds();
  const SteadyClock::time_point begin = SteadyClock::now();
  loop.Run();
  const std::chrono::duration<double> took = SteadyClock::now() - begin;
  loop.Report(took.count(), CpuSeconds() - cpu_before);
  return 0;
}
