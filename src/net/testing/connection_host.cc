// SPDX-License-Identifier: Apache-2.0
#include "net/testing/connection_host.h"

#include <poll.h>
#include <sys/socket.h>

#include <future>

#include "net/testing/socket_client.h"

namespace sluice::net::testing {
namespace {

class ScriptedSession final : public Session {
 public:
  explicit ScriptedSession(std::shared_ptr<SessionScript> script) : script_(std::move(script)) {
    script_->act = [this](std::string text) {
      waiting_ += text;
      WantOutput();
    };
  }
  ~ScriptedSession() override { script_->act = nullptr; }

  void Receive(std::string_view bytes) override {
    script_->received += bytes;
    if (script_->is_echo) waiting_ += bytes;
  }
  bool ReceiveEof() override {
    script_->has_peer_ended = true;
    return script_->stays_after_end;
  }
  void Produce(Output* output) override {
    constexpr std::size_t kPartBytes = 100'000;
    while (sent_bytes_ < waiting_.size() && !output->IsHigh()) {
      const std::string_view part = std::string_view(waiting_).substr(sent_bytes_, kPartBytes);
      const Payload payload = Payload::OfSize(part.size());
      part.copy(payload.bytes.get(), part.size());
      output->Add(payload, 0, part.size());
      sent_bytes_ += part.size();
    }
    if (sent_bytes_ < waiting_.size()) return;
    waiting_.clear();
    sent_bytes_ = 0;
  }
  void Ping() override {
    ++script_->pings;
    waiting_ += script_->ping;
    WantOutput();
  }
  void BeginDrain() override { script_->is_finished = true; }
  [[nodiscard]] bool WantsInput() const override { return script_->wants_input; }
  [[nodiscard]] bool IsEstablished() const override { return script_->has_begun; }
  [[nodiscard]] bool HasOwnDeadlines() const override { return script_->has_own_deadlines; }
  [[nodiscard]] bool IsFinished() const override {
    return script_->is_finished && waiting_.empty();
  }
  [[nodiscard]] std::size_t held_bytes() const override { return waiting_.size(); }

 private:
  const std::shared_ptr<SessionScript> script_;
  std::string waiting_;
  std::size_t sent_bytes_ = 0;  // of them
};

std::unique_ptr<EventLoop> MakeLoop() {
  StatusOr<std::unique_ptr<EventLoop>> loop = EventLoop::Make();
  SLUICE_CHECK(loop.ok(), "the system has descriptors");
  return *std::move(loop);
}

}  // namespace

UniqueFd Accept(const Listening& listening) {
  pollfd wait{listening.socket.get(), POLLIN, 0};
  ::poll(&wait, 1, std::chrono::duration_cast<std::chrono::milliseconds>(kTestTimeout).count());
  UniqueFd socket(::accept4(wait.fd, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
  SLUICE_CHECK(static_cast<bool>(socket), "a client has connected");
  return socket;
}

ConnectionHost::ConnectionHost(std::size_t memory_bytes_max)
    : loop_(MakeLoop()), budget_(memory_bytes_max), thread_([this] { loop_->Run(); }) {}

ConnectionHost::~ConnectionHost() {
  loop_->Post([this] { connections_.clear(); });
  loop_->Stop();
  thread_.join();
}

void ConnectionHost::Run(const std::function<void()>& function) {
  std::promise<void> done;
  loop_->Post([&] {
    function();
    done.set_value();
  });
  done.get_future().wait();
}

bool ConnectionHost::WaitUntil(const std::function<bool()>& condition) {
  return testing::WaitUntil([&] {
    bool is_true = false;
    Run([&] { is_true = condition(); });
    return is_true;
  });
}

void ConnectionHost::Add(std::unique_ptr<ByteStream> stream, std::shared_ptr<SessionScript> script,
                         const KeepAlive& keep_alive) {
  Run([&] {
    Connection::Owner* const owner = this;
    auto connection =
        std::make_unique<Connection>(loop_.get(), &budget_, std::move(stream), keep_alive, owner);
    SLUICE_CHECK(connection->Start(), "the system has descriptors");
    Connection* const key = connection.get();
    connections_[key] = {std::move(script), std::move(connection)};
  });
}

std::unique_ptr<Session> ConnectionHost::MakeSession(Connection* connection) {
  const std::shared_ptr<SessionScript>& script = connections_.at(connection).script;
  script->protocol = connection->stream().protocol();
  return std::make_unique<ScriptedSession>(script);
}

void ConnectionHost::OnEnd(Connection* connection) {
  const std::shared_ptr<SessionScript> script = connections_.at(connection).script;
  script->error = connection->error();
  connections_.erase(connection);
  script->has_ended = true;
}

}  // namespace sluice::net::testing
