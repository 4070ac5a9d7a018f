# sluice_check_links()   fails the configuration if one of our libraries links gRPC C++
#
# All libraries use src/net as their transport, so that their users need not install gRPC C++ in a matching version.
# Programs with generated stubs link the separate library sluice_gcp_grpc.
set(SLUICE_GRPC_LIBRARIES sluice_gcp_grpc sluice_proto sluice_proto_pubsub)

function(sluice_check_links)
  sluice_targets("${PROJECT_SOURCE_DIR}" libraries STATIC_LIBRARY)
  list(REMOVE_ITEM libraries ${SLUICE_GRPC_LIBRARIES})
  foreach(library IN LISTS libraries)
    get_target_property(links ${library} LINK_LIBRARIES)
    list(TRANSFORM links REPLACE "^\\$<[A-Z_]+:(.*)>$" "\\1")
    foreach(link IN LISTS links)
      if(link MATCHES "^gRPC::" OR link IN_LIST SLUICE_GRPC_LIBRARIES)
        message(FATAL_ERROR "${library} links ${link}, which would make all its users depend on gRPC C++")
      endif()
    endforeach()
  endforeach()
endfunction()
