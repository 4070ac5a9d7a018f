# Parses the YAML files of the server and of `sluice sink`.
set(SLUICE_NO_THREADS ON)
find_package(yaml-cpp REQUIRED)
sluice_library(sluice_yaml SOURCES document.cc source_text.cc DEPS sluice_base absl::strings yaml-cpp)

sluice_test(yaml_test SOURCES document_test.cc DEPS sluice_yaml)
