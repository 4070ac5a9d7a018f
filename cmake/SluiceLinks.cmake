# sluice_check_links()   stops the configuration when a library of ours links gRPC C++
#
# src/net is the transport of all libraries. Whoever links one that needed gRPC C++ would have to install it, and
# to fit its version. Programs with generated stubs link sluice_gcp_grpc, which is apart for that reason.
set(SLUICE_GRPC_LIBRARIES sluice_gcp_grpc sluice_proto sluice_proto_pubsub)

function(sluice_check_links)
  sluice_targets("${PROJECT_SOURCE_DIR}" libraries STATIC_LIBRARY)
  list(REMOVE_ITEM libraries ${SLUICE_GRPC_LIBRARIES})
  foreach(library IN LISTS libraries)
    get_target_property(links ${library} LINK_LIBRARIES)
    list(TRANSFORM links REPLACE "^\\$<[A-Z_]+:(.*)>$" "\\1")
    foreach(link IN LISTS links)
      if(link MATCHES "^gRPC::" OR link IN_LIST SLUICE_GRPC_LIBRARIES)
        message(FATAL_ERROR "${library} links ${link}, and so brings gRPC C++ to all its users")
      endif()
    endforeach()
  endforeach()
endfunction()
