// SPDX-License-Identifier: Apache-2.0
#include "client_process.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>

#include "env/posix/program_arguments.h"
#include "net/tls_server_context.h"
#include "net/unique_fd.h"

namespace sluice::gcp {
namespace {

using net::testing::MakeHttpResponse;

constexpr const char* kCreateTaskPath = "/google.cloud.tasks.v2.CloudTasks/CreateTask";
constexpr int kNotPermitted = 77;

std::string MakeFolder() {
  std::string path = ::testing::TempDir() + "/sluice-client-XXXXXX";
  SLUICE_CHECK(::mkdtemp(path.data()) != nullptr, "a folder can be made");
  return path;
}

std::string TokenResponse(const std::string& token) {
  return MakeHttpResponse(200,
                          fmt::format(R"({{"access_token": "{}", "expires_in": 3600}})", token));
}

/// The metadata server, OAuth, the Security Token Service and the IAM Credentials API.
std::string ResponseTo(const std::string& request) {
  const std::string path = request.substr(request.find(' ') + 1);
  if (path.starts_with("/computeMetadata/")) return TokenResponse("of-machine");
  if (path.starts_with("/oauth")) return TokenResponse("of-user");
  if (path.starts_with("/identity")) return MakeHttpResponse(200, "subject");
  if (path.starts_with("/sts")) {
    return TokenResponse("for-" + request.substr(request.rfind('=') + 1, 7));
  }
  const std::string bearer = "\r\nAuthorization: Bearer ";
  const std::size_t source = request.find(bearer);
  if (!path.starts_with("/account:generateAccessToken") || source == std::string::npos) {
    return MakeHttpResponse(404, "");
  }
  const std::size_t begin = source + bearer.size();
  const std::string token = request.substr(begin, request.find("\r\n", begin) - begin);
  return MakeHttpResponse(200, fmt::format(R"({{"accessToken": "account-by-{}",)"
                                           R"( "expireTime": "2999-01-01T00:00:00Z"}})",
                                           token));
}

/// In the new process, where only system calls are allowed.
[[noreturn]] void Execute(int program, const char* root, int output, char* const* arguments,
                          char* const* variables) {
  // An unprivileged user can be root in a user namespace.
  const bool is_in_root = *root == '\0' || ::chroot(root) == 0 ||
                          (::unshare(CLONE_NEWUSER) == 0 && ::chroot(root) == 0);
  if (!is_in_root || ::chdir("/") != 0) ::_exit(kNotPermitted);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(output, STDERR_FILENO);
  ::fexecve(program, arguments, variables);
  ::_exit(errno);
}

}  // namespace

// Notes who calls, and creates nothing.
class ClientProcessTest::Method final : public net::GrpcMethod {
 public:
  explicit Method(ClientProcessTest* test) : test_(test) {}
  net::GrpcHandler* Begin(net::GrpcCall* call) override {
    const net::HeaderBlock& headers = call->request_headers();
    const env::MutexLock lock(test_->mutex_);
    test_->calls_.push_back({std::string(headers.Find("authorization")),
                             std::string(headers.Find("x-goog-user-project"))});
    return new net::testing::TestCall(call, &work_);
  }

 private:
  ClientProcessTest* const test_;
  const net::testing::TestCall::Function work_ = [](net::testing::TestCall& call) {
    call.Reply("");
  };
};

ClientProcessTest::ClientProcessTest() : tokens_(ResponseTo), folder_(MakeFolder()) {
  // Nothing of this machine is found, and no other metadata server is asked.
  variables_ = {{"HOME", folder_},
                {"GCE_METADATA_HOST", fmt::format("127.0.0.1:{}", tokens_.port())},
                {"SSL_CERT_FILE", Save("roots.pem", issuer_.certificate_pem())}};
}

ClientProcessTest::~ClientProcessTest() {
  service_.Stop();
  std::filesystem::remove_all(folder_);
}

void ClientProcessTest::StartService(const std::string& names, long valid_seconds) {
  const net::testing::TestIdentity identity = issuer_.Issue(names, valid_seconds);
  service_.Encrypt(*net::TlsServerContext::Make(identity.certificate_pem, identity.key_pem));
  service_.Add(kCreateTaskPath, std::make_unique<Method>(this));
  service_.Start();
}

std::string ClientProcessTest::Target(const std::string& host) const {
  return fmt::format("{}:{}", host, service_.port());
}

std::vector<ClientProcessTest::Call> ClientProcessTest::calls() const {
  const env::MutexLock lock(mutex_);
  return calls_;
}

std::string ClientProcessTest::Save(const std::string& name, const std::string& content) {
  const std::string path = folder_ + "/" + name;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path());
  std::ofstream(path) << content;
  return path;
}

ClientProcessTest::Outcome ClientProcessTest::RunIn(const std::string& root,
                                                    const std::vector<std::string>& arguments) {
  std::vector<std::string> words = {"gcp_create_task"};
  words.insert(words.end(), arguments.begin(), arguments.end());
  std::vector<std::string> variables;
  for (const auto& [name, value] : variables_) variables.push_back(name + "=" + value);
  const std::vector<char*> word_pointers = env::PointersTo(words);
  const std::vector<char*> variable_pointers = env::PointersTo(variables);
  const net::UniqueFd program(::open(GCP_CREATE_TASK, O_RDONLY | O_CLOEXEC));
  std::array<int, 2> ends{};
  EXPECT_EQ(::pipe2(ends.data(), O_CLOEXEC), 0);
  const net::UniqueFd output(ends[0]);
  net::UniqueFd for_program(ends[1]);

  const pid_t process = ::fork();
  if (process == 0) {
    Execute(program.get(), root.c_str(), for_program.get(), word_pointers.data(),
            variable_pointers.data());
  }
  for_program = net::UniqueFd();
  Outcome outcome;
  std::array<char, 4096> buffer;
  while (true) {
    const ssize_t size = ::read(output.get(), buffer.data(), buffer.size());
    if (size <= 0) break;
    outcome.output.append(buffer.data(), static_cast<std::size_t>(size));
  }
  int status = 0;
  ::waitpid(process, &status, 0);
  outcome.exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  if (outcome.exit_code == kNotPermitted) {
    [] { GTEST_SKIP() << "this process may not change its root folder"; }();
  }
  return outcome;
}

}  // namespace sluice::gcp
