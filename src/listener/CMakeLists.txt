# The network server: one port for gRPC and HTTP, on the transport in src/net.
if(SLUICE_CORE_ONLY)
  return()
endif()
set(SLUICE_SPEAKS_API ON)

sluice_library(sluice_listener
  SOURCES authority.cc bound_sockets.cc connection_peek.cc control_groups.cc cpu_limit.cc listener.cc memory_limit.cc
          pending_connections.cc request_fields.cc port_server.cc tls.cc web_access.cc
  DEPS sluice_listener_services sluice_net sluice_env sluice_base Threads::Threads)

# The services that every server has. Not with gRPC::grpc++_reflection in one program: both describe
# reflection's messages, and two definitions of one message stop the process at start.
sluice_library(sluice_listener_services
  SOURCES grpc_health.cc grpc_reflection.cc
  DEPS sluice_net sluice_base sluice_proto_messages sluice_proto_reflection_messages)

sluice_test(listener_test
  SOURCES
    authority_test.cc bound_sockets_test.cc connection_peek_test.cc control_groups_test.cc grpc_health_test.cc
    grpc_reflection_test.cc listener_test.cc request_fields_test.cc port_server_test.cc web_access_test.cc
  DEPS sluice_listener_services sluice_net_testing sluice_listener gRPC::grpc++)
