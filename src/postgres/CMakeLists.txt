sluice_library(sluice_postgres_url SOURCES url.cc DEPS sluice_base absl::strings)

find_path(SLUICE_LIBPQ_INCLUDE libpq-fe.h PATH_SUFFIXES postgresql REQUIRED)  # only the header: see library.h
sluice_library(sluice_postgres
  SOURCES connection.cc library.cc login.cc
  DEPS sluice_env sluice_postgres_url absl::strings ${CMAKE_DL_LIBS})
target_include_directories(sluice_postgres SYSTEM PUBLIC "${SLUICE_LIBPQ_INCLUDE}")

# What needs a server is tested in tests/cluster.
sluice_test(postgres_test SOURCES url_test.cc DEPS sluice_postgres)
