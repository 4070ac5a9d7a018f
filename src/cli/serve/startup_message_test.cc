// SPDX-License-Identifier: Apache-2.0
#include "cli/serve/startup_message.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace sluice::cli {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

TEST(StartupMessage, TheReadyLineHasTheFormatThatScriptsExpect) {
  EXPECT_EQ(ReadyLine("127.0.0.1:8085"), "sluice: ready on 127.0.0.1:8085\n");
}

TEST(StartupMessage, TheReadyMessageHasThePort) {
  EXPECT_EQ(ReadyMessage("up on {port} {other}", 80), "up on 80 {other}\n");
  EXPECT_EQ(ReadyMessage("", 80), "");
}

TEST(StartupMessage, HasAddressesDataDirectoryAndDurability) {
  config::ServerOptions options;
  const std::vector<std::string> addresses = {"127.0.0.1:8085", "[::1]:8086"};
  const log::RecoveryReport recovery;
  const auto text = [&](bool has_examples) {
    return StartupMessage({&options, &addresses, &recovery, "", has_examples, false});
  };
  EXPECT_THAT(text(false), HasSubstr("listening  [::1]:8086 (gRPC and HTTP, plain text)"));
  EXPECT_THAT(text(false), HasSubstr("console    http://127.0.0.1:8085/ui/\n"));
  EXPECT_THAT(text(false), HasSubstr("data       sluice-data (durability sync"));
  EXPECT_THAT(text(false), HasSubstr("recovery   new"));
  EXPECT_THAT(text(false), HasSubstr("access     open"));
  EXPECT_THAT(text(false), Not(HasSubstr("Three things")));
  EXPECT_THAT(text(true), HasSubstr("sluice publish orders hello"));
  EXPECT_THAT(text(true), Not(HasSubstr("SLUICE_SERVER"))) << "the commands' default";
  EXPECT_THAT(text(true), Not(HasSubstr("make demo")));
  options.durability = log::Durability::kOs;
  EXPECT_THAT(text(false), HasSubstr("may lose up to a second"));
  options.tls_cert = "c.pem";
  EXPECT_THAT(text(true), HasSubstr("export SLUICE_SERVER=https://127.0.0.1:8085\n"));
  EXPECT_THAT(text(false), HasSubstr("console    https://"));
  options.ui = config::UiMode::kOff;
  EXPECT_THAT(text(false), Not(HasSubstr("console")));
  options.in_memory = true;
  EXPECT_THAT(text(false), HasSubstr("nothing survives"));
  EXPECT_THAT(text(false), Not(HasSubstr("recovery")));
}

TEST(StartupMessage, RecoveryReportsReplayedAndRemovedFrames) {
  log::RecoveryReport report;
  report.segments = 1;
  report.end = 9;
  report.frames_replayed = 3;
  report.bytes_replayed = 120;
  const std::string replayed = "existing data opened; 3 writes (120 bytes) replayed from the log";
  EXPECT_EQ(RecoverySentence(report), replayed);
  report.was_sealed = true;
  EXPECT_EQ(RecoverySentence(report), replayed)
      << "a server that is killed while idle leaves a seal too";
  report.was_sealed = false;
  report.bytes_cut = 40;
  report.cut_reason = "torn";
  EXPECT_EQ(RecoverySentence(report), replayed +
                                          "; 40 bytes of unfinished writes were discarded, which "
                                          "is normal after a crash or a power failure (torn)");
}

}  // namespace
}  // namespace sluice::cli
