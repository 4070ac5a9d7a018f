// SPDX-License-Identifier: Apache-2.0
#include "config/option_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

namespace sluice::config {
namespace {

using ::testing::HasSubstr;

TEST(OptionTable, EveryDefaultIsParsedToItself) {
  const ServerOptions defaults;
  for (const Option& option : Options()) {
    ServerOptions options;
    const std::string text = option.show(defaults);
    ASSERT_TRUE(option.set(options, text).ok()) << option.key << " = " << text;
    EXPECT_EQ(option.show(options), text) << option.key;
  }
}

TEST(OptionTable, KeysFlagsAndVariablesAreUnique) {
  std::set<std::string> names;
  for (const Option& option : Options()) {
    EXPECT_TRUE(names.insert(std::string(option.key)).second) << option.key;
    EXPECT_TRUE(names.insert(FlagName(option)).second) << option.key;
    EXPECT_TRUE(names.insert(EnvironmentName(option)).second) << option.key;
  }
}

TEST(OptionTable, OneKeyHasThreeSpellings) {
  const Option* option = FindOption("limits.queues_max");
  ASSERT_NE(option, nullptr);
  EXPECT_EQ(FlagName(*option), "--limits-queues-max");
  EXPECT_EQ(EnvironmentName(*option), "SLUICE_LIMITS_QUEUES_MAX");
}

TEST(OptionTable, EnvironmentSetsOptionsAndIgnoresEmptyVariables) {
  const std::map<std::string, std::string> variables = {
      {"SLUICE_LISTEN", "127.0.0.1:0,[::1]:9000"},
      {"SLUICE_DURABILITY", "os"},
      {"SLUICE_DATA_DIR", ""},
      {"SLUICE_LIMITS_QUEUE_NAME_RESERVATION", "3d"},
  };
  const auto read = [&](const char* name) -> const char* {
    const auto found = variables.find(name);
    return found == variables.end() ? nullptr : found->second.c_str();
  };
  ServerOptions options;
  ASSERT_TRUE(ApplyEnvironment(read, &options).ok());
  EXPECT_EQ(options.listen, (std::vector<ListenAddress>{{"127.0.0.1", 0}, {"::1", 9000}}));
  EXPECT_EQ(options.durability, log::Durability::kOs);
  EXPECT_EQ(options.data_dir, "sluice-data");
  EXPECT_EQ(options.limits.queue_name_reservation, absl::Hours(72));
}

TEST(OptionTable, AnInvalidVariableIsReportedWithWhatIsAllowed) {
  ServerOptions options;
  const Status status = ApplyEnvironment(
      [](const char* name) {
        return std::string_view(name) == "SLUICE_LOG_LEVEL" ? "loud" : nullptr;
      },
      &options);
  EXPECT_TRUE(absl::IsInvalidArgument(status));
  EXPECT_EQ(Message(status),
            "environment variable SLUICE_LOG_LEVEL: \"loud\" is not one of "
            "debug|info|warn|error|off");
}

TEST(OptionTable, AllowedHostsAndOriginsAreNormalized) {
  ServerOptions options;
  const Option* hosts = FindOption("http.allowed_hosts");
  const Option* origins = FindOption("http.allowed_origins");
  ASSERT_TRUE(hosts->set(options, "Sluice.Example,*.svc").ok());
  ASSERT_TRUE(origins->set(options, "http://localhost:80,http://h:*").ok());
  EXPECT_EQ(hosts->show(options), "sluice.example,*.svc");
  EXPECT_EQ(origins->show(options), "http://localhost,http://h:*");
  EXPECT_FALSE(hosts->set(options, "a,http://b").ok());
  EXPECT_EQ(hosts->show(options), "sluice.example,*.svc") << "an invalid list changes nothing";
}

TEST(OptionTable, FunctionsUrlIsAUrlOrEmpty) {
  ServerOptions options;
  const Option* url = FindOption("firebase.functions_url");
  ASSERT_TRUE(url->set(options, "http://10.0.0.7:5001/").ok());
  EXPECT_EQ(url->show(options), "http://10.0.0.7:5001");
  EXPECT_FALSE(url->set(options, "10.0.0.7:5001").ok());
  EXPECT_FALSE(url->set(options, "http://h/?a=b").ok());
  EXPECT_TRUE(url->set(options, "").ok());
}

TEST(ServerOptions, AddressesAreParsedAndLoopbackIsRecognized) {
  EXPECT_TRUE(ListenAddress::Parse("127.0.0.1:8085")->is_loopback());
  EXPECT_TRUE(ListenAddress::Parse("[::1]:0")->is_loopback());
  EXPECT_TRUE(ListenAddress::Parse("localhost:1")->is_loopback());
  EXPECT_FALSE(ListenAddress::Parse("0.0.0.0:1")->is_loopback());
  EXPECT_FALSE(ListenAddress::Parse("127.example.com:1")->is_loopback());
  EXPECT_EQ(ListenAddress::Parse("[::1]:0")->ToString(), "[::1]:0");
  EXPECT_EQ(ListenAddress::Parse(":8085")->ToString(), ":8085");
  EXPECT_TRUE(ListenAddress::Parse(":8085")->is_wildcard());
  EXPECT_FALSE(ListenAddress::Parse(":8085")->is_loopback());
  EXPECT_TRUE(ListenAddress::Parse("[::ffff:127.0.0.1]:1")->is_loopback());
  for (const std::string_view text : {"", "8085", "[]:8085", "::1:8085", "h:65536", "h:", "h:x"}) {
    EXPECT_FALSE(ListenAddress::Parse(text).ok()) << text;
  }
}

TEST(ServerOptions, RemotePlaintextNeedsTheFlagOrTls) {
  ServerOptions options;
  options.listen = {{"0.0.0.0", 8085}};
  EXPECT_THAT(std::string(Message(CheckOptions(options))), HasSubstr("listen 0.0.0.0:8085"));
  options.allow_plaintext_remote = true;
  EXPECT_TRUE(CheckOptions(options).ok());
  options.allow_plaintext_remote = false;
  options.tls_cert = "c.pem";
  EXPECT_THAT(std::string(Message(CheckOptions(options))), HasSubstr("tls.key is not"));
  options.tls_key = "k.pem";
  EXPECT_TRUE(CheckOptions(options).ok());
}

/// Why these settings are refused; empty if they are not.
std::string RefusalOf(const std::map<std::string, std::string>& settings) {
  ServerOptions options;
  Status status;
  for (const auto& [key, value] : settings) status.Update(FindOption(key)->set(options, value));
  status.Update(CheckOptions(options));
  return std::string(Message(status));
}

constexpr const char* kJournal = "kafka://127.0.0.1:1/t";

TEST(ServerOptions, SettingsOfANodeNeedAJournal) {
  const std::map<std::string, std::string> settings = {
      {"journal_properties", "p"},         {"advertise", "localhost:1"}, {"cluster.name", "n"},
      {"cluster.lease", "200ms"},          {"cluster.adopt", "true"},    {"cluster.linger", "0s"},
      {"cluster.skip_topic_check", "true"}};
  for (const auto& [key, value] : settings) {
    EXPECT_THAT(RefusalOf({{key, value}}), HasSubstr(key + " is for a node"));
    EXPECT_EQ(RefusalOf({{key, value}, {"journal", kJournal}}), "");
  }
}

TEST(ServerOptions, SettingsOfPostgresNeedAJournalInIt) {
  const std::pair<const char*, const char*> settings[] = {{"journal_password_file", "p"},
                                                          {"cluster.retention", "6h"},
                                                          {"cluster.skip_storage_check", "true"}};
  for (const auto& [key, value] : settings) {
    EXPECT_THAT(RefusalOf({{key, value}}), HasSubstr(key));
    EXPECT_THAT(RefusalOf({{key, value}, {"journal", kJournal}}), HasSubstr(key));
    EXPECT_EQ(RefusalOf({{key, value}, {"journal", "postgres://h/d"}}), "");
  }
}

TEST(ServerOptions, AFormatThatIsNoLongerWrittenIsRefused) {
  for (const char* journal : {"", kJournal}) {
    const auto refusal = [journal](std::uint32_t format) {
      return RefusalOf({{"cluster.format", std::to_string(format)}, {"journal", journal}});
    };
    for (std::uint32_t format = 1; format < kFormatOldestWritten; ++format)
      EXPECT_THAT(refusal(format), HasSubstr("is outside 7 to"));
    EXPECT_EQ(refusal(kFormatOldestWritten), "");
    EXPECT_EQ(refusal(kFormatNewest), "");
    EXPECT_NE(refusal(kFormatNewest + 1), "");
    EXPECT_NE(refusal(0), "");
  }
}

TEST(ServerOptions, AJournalRejectsSettingsThatWouldHaveNoEffect) {
  const std::map<std::string, std::string> settings = {
      {"in_memory", "true"},    {"virtual_time", "true"},   {"durability", "os"},
      {"accept_log_loss", "1"}, {"cluster.detach", "true"}, {"cluster.ca", "ca.pem"}};
  for (const auto& [key, value] : settings) {
    EXPECT_THAT(RefusalOf({{key, value}, {"journal", kJournal}}), HasSubstr(key));
  }
}

TEST(ServerOptions, ANodeNeedsAnAddressThatOthersReachSafely) {
  for (const char* listen : {"127.0.0.1:0", "0.0.0.0:1", "[::]:1"}) {
    EXPECT_THAT(RefusalOf({{"journal", kJournal}, {"listen", listen}}),
                HasSubstr("set \"advertise\""));
  }
  EXPECT_THAT(RefusalOf({{"journal", kJournal}, {"advertise", "a.example:1"}}),
              HasSubstr("without encryption"));
  EXPECT_THAT(RefusalOf({{"journal", kJournal}, {"advertise", "a.example"}}), HasSubstr("no port"));
}

TEST(ServerOptions, AccessControlNeedsItsPrerequisites) {
  ServerOptions options;
  options.access.client_ca = "ca.pem";
  EXPECT_THAT(std::string(Message(CheckOptions(options))), HasSubstr("need tls.cert"));
  options.access.client_ca.clear();
  const Option* issuers = FindOption("access.issuers");
  EXPECT_FALSE(issuers->set(options, "https://issuer.example").ok());
  ASSERT_TRUE(issuers->set(options, "https://issuer.example=https://keys.example/?a=b").ok());
  EXPECT_TRUE(ParseIssuerKeys(options.access.issuers[0])->is_url());
  EXPECT_TRUE(CheckOptions(options).ok());
  // Anybody who may create a task could get a token for any account.
  ASSERT_TRUE(issuers->set(options, "http://127.0.0.1:8085=keys.json").ok());
  EXPECT_THAT(std::string(Message(CheckOptions(options))), HasSubstr("this server itself"));
}

TEST(IssuerUrl, IsTheOptionOrTheFirstAddress) {
  ServerOptions options;
  EXPECT_EQ(IssuerUrl(options, 8085), "http://127.0.0.1:8085");
  options.listen = {{"0.0.0.0", 0}};
  EXPECT_EQ(IssuerUrl(options, 4711), "http://localhost:4711");
  options.listen = {{"::1", 0}};
  options.tls_cert = "cert.pem";
  EXPECT_EQ(IssuerUrl(options, 1), "https://[::1]:1");
  options.tokens_issuer = "https://tasks.example";
  EXPECT_EQ(IssuerUrl(options, 1), "https://tasks.example");
}

}  // namespace
}  // namespace sluice::config
