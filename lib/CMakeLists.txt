# The client libraries, usable without the server (README.md). lib/gcp is shared by the others.
# A public header lib/NAME/include/sluice/NAME/x.h is included as "sluice/NAME/x.h".
if(NOT SLUICE_HAS_MESSAGES)
  return()
endif()
set(SLUICE_SPEAKS_API ON)
add_subdirectory(gcp)
add_subdirectory(sink)
add_subdirectory(workqueue)
add_subdirectory(consumer)
