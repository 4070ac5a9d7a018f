# Programs that use Sluice's client libraries: the installed ones, or those of a repository, which are then
# built with them:
#   cmake -B build -DCMAKE_PREFIX_PATH=PREFIX
#   cmake -B build -DSLUICE_REPOSITORY=URL -DSLUICE_REVISION=COMMIT
cmake_minimum_required(VERSION 4.4)
project(create_task LANGUAGES CXX)

if(SLUICE_REPOSITORY)
  include(FetchContent)
  FetchContent_Declare(Sluice GIT_REPOSITORY "${SLUICE_REPOSITORY}" GIT_TAG "${SLUICE_REVISION}")
  FetchContent_MakeAvailable(Sluice)
else()
  find_package(Sluice 0.7 REQUIRED COMPONENTS consumer gcp sink_client workqueue_cloud workqueue_service)
endif()

add_executable(create_task create_task.cc)
target_link_libraries(create_task PRIVATE Sluice::gcp)

add_executable(consume consume.cc)
target_link_libraries(consume PRIVATE Sluice::consumer)

add_executable(send_orders send_orders.cc)
target_link_libraries(send_orders PRIVATE Sluice::sink_client)

add_executable(send_orders_once send_orders_once.cc)
target_link_libraries(send_orders_once PRIVATE Sluice::sink_client)

add_executable(check_keys check_keys.cc)
target_link_libraries(check_keys PRIVATE Sluice::workqueue_cloud)

add_executable(worker ../worker.cc)
target_link_libraries(worker PRIVATE Sluice::workqueue_service)
