# The transport: event loop, HTTP/2 on libnghttp2, gRPC. Knows neither gRPC C++ nor the front.
find_package(PkgConfig REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(ZLIB REQUIRED)
pkg_check_modules(CARES REQUIRED IMPORTED_TARGET GLOBAL libcares)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET GLOBAL libnghttp2)

# llhttp must be strict about line ends and chunks: leniency there lets one request hide in another.
# Version 9 always is. Debian 12 has only the sources of version 8, which tools/bootstrap unpacks.
pkg_check_modules(LLHTTP QUIET libllhttp>=9)
if(LLHTTP_FOUND)
  add_library(sluice_llhttp INTERFACE)
  target_include_directories(sluice_llhttp SYSTEM INTERFACE "$<BUILD_INTERFACE:${LLHTTP_INCLUDE_DIRS}>")
  target_link_libraries(sluice_llhttp INTERFACE ${LLHTTP_LINK_LIBRARIES})
else()
  set(llhttp_roots /usr/share "${SLUICE_DEPS_DIR}/llhttp/usr/share")
  set(llhttp_search NO_DEFAULT_PATH CMAKE_FIND_ROOT_PATH_BOTH)  # sources suit a cross build, too
  find_path(LLHTTP_SOURCE_DIR llhttp.c PATHS ${llhttp_roots} PATH_SUFFIXES llhttp ${llhttp_search})
  if(NOT LLHTTP_SOURCE_DIR AND NOT PROJECT_IS_TOP_LEVEL)  # tools/bootstrap has run in another clone
    message(STATUS "Fetching llhttp")
    execute_process(COMMAND "${PROJECT_SOURCE_DIR}/tools/fetch-llhttp" "${Python3_EXECUTABLE}" "${SLUICE_DEPS_DIR}/llhttp")
    find_path(LLHTTP_SOURCE_DIR llhttp.c PATHS ${llhttp_roots} PATH_SUFFIXES llhttp ${llhttp_search})
  endif()
  find_path(LLHTTP_INCLUDE_DIR llhttp.h PATHS ${llhttp_roots} PATH_SUFFIXES include/llhttp ${llhttp_search})
  if(NOT LLHTTP_SOURCE_DIR OR NOT LLHTTP_INCLUDE_DIR)
    message(FATAL_ERROR "llhttp is missing: install version 9 or later (libllhttp-dev), or run tools/bootstrap server")
  endif()
  add_library(sluice_llhttp STATIC
    ${LLHTTP_SOURCE_DIR}/api.c ${LLHTTP_SOURCE_DIR}/http.c ${LLHTTP_SOURCE_DIR}/llhttp.c)
  target_compile_definitions(sluice_llhttp PRIVATE LLHTTP_STRICT_MODE=1)
  target_compile_options(sluice_llhttp PRIVATE -w)
  target_include_directories(sluice_llhttp SYSTEM PUBLIC "$<BUILD_INTERFACE:${LLHTTP_INCLUDE_DIR}>")
endif()

sluice_library(sluice_net
  SOURCES
    acceptor.cc byte_stream.cc certificate_files.cc certificate_name.cc connection.cc event_loop.cc grpc_call.cc grpc_framing.cc
    grpc_unary_call.cc grpc_wire.cc gzip.cc http.cc http1_parser.cc http1_response.cc
    http1_session.cc http2_allocator.cc http2_endpoint.cc http2_request.cc http2_session.cc http2_stream.cc
    http_response_queue.cc http_date.cc http_exchange.cc http_header_rules.cc http_refusals.cc output.cc
    read_gate.cc server.cc socket_address.cc timer_heap.cc tls_client_context.cc tls_context.cc
    tls_error.cc certificate_expiry.cc tls_pem.cc tls_server_context.cc tls_socket.cc tls_stream.cc trust_store.cc worker.cc
  DEPS sluice_base sluice_env absl::any_invocable absl::flat_hash_map absl::flat_hash_set absl::hash absl::strings
       sluice_llhttp PkgConfig::NGHTTP2 OpenSSL::SSL ZLIB::ZLIB Threads::Threads)

# Connections and gRPC calls to other servers.
sluice_library(sluice_net_client
  SOURCES
    client/clock_difference.cc client/grpc_channel.cc client/grpc_client_call.cc
    client/grpc_client_stream.cc client/grpc_client_wire.cc client/grpc_connection.cc
    client/grpc_request.cc client/grpc_response.cc
    client/host_connector.cc client/http2_client_session.cc client/http_response_reader.cc client/loop_thread.cc
    client/name_lookup.cc client/proxy.cc client/proxy_tunnel.cc client/socket_connector.cc
  DEPS sluice_net absl::inlined_vector absl::strings PkgConfig::CARES)

# Short HTTP requests, such as those for access tokens.
sluice_library(sluice_net_http_client
  SOURCES
    client/http_client.cc client/http_host_connector.cc client/http_request_session.cc
    client/http_url.cc
  DEPS sluice_net_client)
sluice_package_libraries(sluice_llhttp sluice_net sluice_net_client sluice_net_http_client)

# Servers on loopback ports, and clients that send what they like.
sluice_test_library(sluice_net_testing
  SOURCES
    testing/connection_host.cc testing/http_endpoint.cc testing/loopback.cc testing/name_server.cc
    testing/raw_client.cc testing/raw_server.cc testing/socket_client.cc testing/test_issuer.cc
    testing/test_server.cc
  DEPS sluice_net OpenSSL::SSL)

sluice_test(net_test
  SOURCES
    certificate_name_test.cc connection_test.cc event_loop_test.cc grpc_call_test.cc grpc_framing_test.cc
    grpc_reading_test.cc grpc_wire_test.cc http1_limits_test.cc http1_parser_test.cc http1_session_test.cc
    http2_request_test.cc http_header_rules_test.cc output_test.cc read_gate_test.cc server_end_test.cc
    socket_address_test.cc timer_heap_test.cc tls_server_context_test.cc tls_stream_test.cc token_table_test.cc
    trust_store_test.cc
    client/clock_difference_test.cc client/grpc_channel_faults_test.cc client/grpc_channel_test.cc
    client/grpc_channel_tls_test.cc client/grpc_client_wire_test.cc client/host_connector_test.cc
    client/http_client_test.cc client/http_client_tls_test.cc client/http_connection_pool_test.cc
    client/http_response_reader_test.cc client/proxy_test.cc
  DEPS sluice_net sluice_net_testing sluice_net_http_client sluice_net_client)

# Measures the process, so it is one of its own, and sanitizers change what it measures.
sluice_test(net_memory_test OPTIMISED
  SOURCES hidden_memory_test.cc server_memory_test.cc
  DEPS sluice_net sluice_net_client sluice_net_testing ZLIB::ZLIB)

if(NOT SLUICE_CORE_ONLY)
  sluice_test(net_grpc_test
    SOURCES client/grpc_interop_test.cc server_test.cc
    DEPS sluice_net_client sluice_net_testing gRPC::grpc++)
endif()
