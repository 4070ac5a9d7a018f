# The protocol of a cluster. Needs no broker and has no threads.
set(SLUICE_NO_THREADS ON)
sluice_library(sluice_journal
  SOURCES chain.cc member.cc outgoing_link.cc record.cc refusals.cc
  DEPS sluice_base sluice_env)

sluice_test(journal_test
  SOURCES chain_test.cc member_test.cc record_test.cc
  DEPS sluice_journal)

if(NOT SLUICE_CORE_ONLY)
  include("${CMAKE_CURRENT_LIST_DIR}/kafka.cmake" OPTIONAL)
endif()
