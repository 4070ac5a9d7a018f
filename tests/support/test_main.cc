// SPDX-License-Identifier: Apache-2.0

// The main function of all GoogleTest programs. It keeps the machine from changing their verdict:
//
// - testing::TempDir() is a new folder, so a test meets no file of another run or another user.
// - Proxies and the user's certificate authorities are not used, because no test leaves loopback.
// - A case that takes longer than $TEST_CASE_SECONDS ends the program, so every wait has a limit.
//   ctest sets the variable. Without it, as in a debugger, and in a soak, there is no limit.

#include <gtest/gtest.h>
#include <unistd.h>

#include <charconv>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <system_error>

extern char** environ;

namespace {

using Variables = std::map<std::string, std::string>;

Variables ReadVariables() {
  Variables variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text(*entry);
    const std::size_t equals = text.find('=');
    if (equals != std::string_view::npos) {
      variables.emplace(text.substr(0, equals), text.substr(equals + 1));
    }
  }
  return variables;
}

bool IsForOtherMachines(const std::string& name) {
  return name.ends_with("_proxy") || name.ends_with("_PROXY") || name.starts_with("SSL_CERT_") ||
         name.ends_with("_CA_BUNDLE") || name == "GRPC_DEFAULT_SSL_ROOTS_FILE_PATH";
}

/// Zero means no limit.
unsigned CaseSecondsMax(const Variables& variables) {
  unsigned seconds = 0;
  for (const auto& [name, value] : variables) {
    if (name.starts_with("SLUICE_SOAK_")) return 0;
    if (name == "TEST_CASE_SECONDS") {
      std::from_chars(value.data(), value.data() + value.size(), seconds);
    }
  }
  return seconds;
}

/// Uses an alarm instead of a thread, because some tests fork or count their threads.
class CaseLimit final : public testing::EmptyTestEventListener {
 public:
  explicit CaseLimit(unsigned seconds) : seconds_(seconds) {}

  void OnTestStart(const testing::TestInfo& /*test*/) override {
    std::signal(SIGALRM, GiveUp);
    ::alarm(seconds_);
  }
  void OnTestEnd(const testing::TestInfo& /*test*/) override { ::alarm(0); }

 private:
  static void GiveUp(int /*signal*/) {
    // tools/test-report looks for the beginning of this line.
    constexpr std::string_view kMessage = "\n[  FAILED  ] This case has reached its time limit.\n";
    [[maybe_unused]] const auto written = ::write(STDOUT_FILENO, kMessage.data(), kMessage.size());
    ::_exit(EXIT_FAILURE);
  }

  const unsigned seconds_;
};

}  // namespace

// NOLINTBEGIN(concurrency-mt-unsafe): no other thread runs yet
int main(int argc, char** argv) {
  const Variables variables = ReadVariables();
  for (const auto& [name, value] : variables) {
    if (IsForOtherMachines(name)) ::unsetenv(name.c_str());
  }
  std::string folder = std::filesystem::path(testing::TempDir()) / "sluice-test-XXXXXX";
  if (::mkdtemp(folder.data()) == nullptr) {
    std::perror(folder.c_str());
    return EXIT_FAILURE;
  }
  ::setenv("TEST_TMPDIR", (folder + "/").c_str(), /*overwrite=*/1);

  testing::InitGoogleTest(&argc, argv);
  if (const unsigned seconds = CaseSecondsMax(variables); seconds > 0) {
    testing::UnitTest::GetInstance()->listeners().Append(new CaseLimit(seconds));
  }
  const int code = RUN_ALL_TESTS();
  std::error_code ignored;
  std::filesystem::remove_all(folder, ignored);
  return code;
}
// NOLINTEND(concurrency-mt-unsafe)
