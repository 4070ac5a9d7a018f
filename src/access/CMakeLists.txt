# Who may do what: decisions without I/O.
find_package(nlohmann_json REQUIRED)
find_package(OpenSSL REQUIRED)
sluice_library(sluice_access
  SOURCES
    act_as.cc authenticator.cc identity.cc key_set.cc policy.cc resource_pattern.cc roles.cc
    token_table.cc unknown_keys.cc web_token.cc
  DEPS sluice_hmac sluice_rs256 sluice_base sluice_env nlohmann_json::nlohmann_json OpenSSL::Crypto
       absl::flat_hash_map absl::hash absl::strings absl::time)

sluice_test(access_test
  SOURCES
    authenticator_test.cc identity_test.cc key_set_test.cc policy_test.cc reference_test.cc resource_pattern_test.cc roles_test.cc
    act_as_test.cc testing/token_signer.cc token_table_test.cc unknown_keys_test.cc web_token_test.cc
  DEPS sluice_access
  DEFINITIONS SLUICE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
