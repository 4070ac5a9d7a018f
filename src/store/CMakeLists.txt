sluice_library(sluice_store
  SOURCES batch.cc keys.cc model_store.cc
  DEPS sluice_base)

sluice_test(store_test
  SOURCES batch_test.cc keys_test.cc model_store_contract_test.cc model_store_test.cc
  DEPS sluice_store)

if(NOT SLUICE_CORE_ONLY)
  # The shared library by name: RocksDB's own CMake package asks for the
  # development files of every compressor it was built with.
  find_path(SLUICE_ROCKSDB_INCLUDE rocksdb/db.h REQUIRED)
  find_library(SLUICE_ROCKSDB_LIBRARY rocksdb REQUIRED)
  add_library(sluice_rocksdb_import INTERFACE)
  target_include_directories(sluice_rocksdb_import SYSTEM INTERFACE "${SLUICE_ROCKSDB_INCLUDE}")
  target_link_libraries(sluice_rocksdb_import INTERFACE "${SLUICE_ROCKSDB_LIBRARY}")

  sluice_library(sluice_store_rocksdb
    SOURCES
      rocksdb_options.cc rocksdb_status.cc rocksdb_store.cc compaction_space.cc stalled_compactions.cc
      bulk_deletion.cc checked_files.cc key_samples.cc small_compaction.cc small_tables.cc space_reclaimer.cc sparse_tables.cc
    DEPS sluice_env sluice_store sluice_rocksdb_import Threads::Threads)

  sluice_test(store_rocksdb_test SLOW
    SOURCES
      rocksdb_store_test.cc compaction_space_test.cc manifest_test.cc small_tables_test.cc
      space_reclaimer_test.cc
    DEPS sluice_store_rocksdb sluice_env_sync_watch)

  # SLUICE_SOAK_ROUNDS asks these two for more rounds than the few of a normal run.
  sluice_test(store_rocksdb_model_test
    SOURCES rocksdb_store_model_test.cc
    DEPS sluice_store_rocksdb
    LABELS unit soak model)

  sluice_test(store_kill_test
    SOURCES rocksdb_store_kill_test.cc
    DEPS sluice_store_rocksdb
    LABELS unit soak crash)
endif()
