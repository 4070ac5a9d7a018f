# Who may do what: decisions without I/O.
find_package(nlohmann_json REQUIRED)
find_package(OpenSSL REQUIRED)
# With NDEBUG, reading a member that a key or token lacks is undefined and passes the tests, so builds with sanitizers check it.
if(SLUICE_SANITIZE)
  add_compile_options("-DJSON_ASSERT(x)=((x)?void():__builtin_trap())")
endif()
sluice_library(sluice_access
  SOURCES
    act_as.cc authenticator.cc identity.cc key_set.cc policy.cc resource_pattern.cc roles.cc
    token_table.cc unknown_keys.cc web_token.cc
  DEPS sluice_hmac sluice_rs256 sluice_base sluice_env nlohmann_json::nlohmann_json OpenSSL::Crypto
       absl::flat_hash_map absl::hash absl::strings absl::time)

sluice_test(access_test
  SOURCES
    authenticator_test.cc identity_test.cc key_set_test.cc policy_test.cc resource_pattern_test.cc roles_test.cc
    act_as_test.cc route_rule_test.cc testing/token_signer.cc token_table_test.cc unknown_keys_test.cc web_token_claims_test.cc
    web_token_test.cc
  DEPS sluice_access
  DEFINITIONS SLUICE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
