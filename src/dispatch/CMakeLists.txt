# HTTP requests to targets: task attempts, pushes and the requests of jobs.
# Global, since an imported target is otherwise seen only from here down.
find_package(OpenSSL REQUIRED GLOBAL)
find_package(PkgConfig REQUIRED)
pkg_check_modules(IDN2 REQUIRED IMPORTED_TARGET GLOBAL libidn2)
find_package(nlohmann_json REQUIRED GLOBAL)

sluice_library(sluice_dispatch
  SOURCES address_queue.cc local_failures.cc reuse_guard.cc
          app_engine.cc connection_pool.cc idle_limit.cc header_lines.cc host_pattern.cc
          http_client.cc http_connector.cc http_date.cc http_link.cc http_transfer.cc http_worker.cc ip_address.cc name_resolver.cc
          outbound_policy.cc proxy_table.cc push_sender.cc redirect.cc request_headers.cc retry_after.cc route_cache.cc
          secret_headers.cc signing_secrets.cc stats.cc target.cc task_dispatcher.cc tls_handshake.cc token_exchange.cc
          tokens/key_ring.cc tokens/signing_key.cc tokens/token_issuer.cc uri_override.cc url.cc webhook_signature.cc
  DEPS sluice_access sluice_core sluice_env sluice_hmac sluice_net_http_client sluice_rs256 OpenSSL::SSL nlohmann_json::nlohmann_json
       absl::strings PkgConfig::IDN2 Threads::Threads)

# A scripted HTTP server for every test that needs a target.
sluice_test_library(sluice_http_target
  SOURCES testing/connection.cc testing/http_target.cc testing/tls_identity.cc
  DEPS sluice_base sluice_env OpenSSL::SSL Threads::Threads)

sluice_test(dispatch_test SLOW
  SOURCES
    address_queue_test.cc local_failures_test.cc reuse_guard_test.cc
    app_engine_test.cc dispatcher_targets_test.cc header_lines_test.cc http_client_limits_test.cc
    http_client_test.cc push_sender_test.cc redirect_test.cc request_headers_test.cc stats_test.cc
    host_pattern_test.cc http_client_routes_test.cc outbound_policy_test.cc proxy_table_test.cc route_cache_test.cc
    http_date_test.cc idle_limit_test.cc http_client_pool_test.cc http_client_responses_test.cc retry_after_test.cc
    secret_headers_test.cc task_dispatcher_test.cc uri_override_test.cc url_test.cc tokens/token_issuer_test.cc webhook_signature_test.cc
  DEPS sluice_dispatch sluice_env_sim sluice_http_target)
# Separate, because it replaces getaddrinfo for the whole process.
sluice_test(dispatch_dns_test SOURCES dns_test.cc DEPS sluice_dispatch sluice_http_target)
