# Checks of the source tree, registered as tests.
if(SLUICE_CORE_ONLY)
  return()
endif()

# Writes the generated pages of docs/reference. As a test, it fails if they are out of date.
if(TARGET sluice_admin AND TARGET sluice_sink_runner)
  set(SLUICE_SPEAKS_API ON)
  sluice_executable(reference_pages
    SOURCES reference/main.cc reference/markdown.cc reference/access_pages.cc reference/server_pages.cc reference/sink_page.cc
    DEPS sluice_admin sluice_sink_runner)
  sluice_cold_code(reference_pages)
  add_test(NAME reference_pages COMMAND reference_pages --check "${PROJECT_SOURCE_DIR}/docs/reference")
  set_tests_properties(reference_pages PROPERTIES LABELS unit TIMEOUT 60)
  add_custom_target(update_reference COMMAND reference_pages --write "${PROJECT_SOURCE_DIR}/docs/reference" VERBATIM)
endif()

# sluice_static_check(NAME SUITE COMMAND ...)
function(sluice_static_check name suite)
  add_test(NAME tidy_${name} COMMAND ${ARGN} WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(tidy_${name} PROPERTIES LABELS ${suite} TIMEOUT 600)
endfunction()

set(tsc "${SLUICE_DEPS_DIR}/pages/node_modules/typescript/bin/tsc")
sluice_static_check(rules static tools/tidy)
sluice_static_check(self_test static "${Python3_EXECUTABLE}" tools/tidy_test.py)
sluice_static_check(bench_starts lint "${PROJECT_SOURCE_DIR}/bench/run" --help)
sluice_static_check(suites static "${Python3_EXECUTABLE}" tools/suites_test.py)
sluice_static_check(build_tools lint "${Python3_EXECUTABLE}" tools/build_tools_test.py)
sluice_static_check(format static tools/format --check)
sluice_static_check(python static tools/lint-files pyflakes)
sluice_static_check(types static "${SLUICE_DEPS_DIR}/venv/bin/python" tools/check-types)
sluice_static_check(shell static tools/lint-files shellcheck)
sluice_static_check(java lint tools/lint-files checkstyle)
sluice_static_check(javascript lint tools/lint-files biome)
sluice_static_check(pages lint tools/response-types "${tsc}")
sluice_static_check(npm_types lint node "${tsc}" -p packaging/npm --typeRoots "${SLUICE_DEPS_DIR}/test-runners/node_modules/@types")

sluice_static_check(go_format lint tools/lint-files gofmt)
set_tests_properties(tidy_go_format PROPERTIES FAIL_REGULAR_EXPRESSION "@@")  # gofmt succeeds even if it prints differences
sluice_static_check(go_vet lint tools/lint-files go-vet)

# actionlint also runs shellcheck and pyflakes on the scripts of the steps.
file(GLOB workflows CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/.github/workflows/*.yml")
sluice_static_check(workflows lint "${SLUICE_DEPS_DIR}/actionlint/actionlint"
  -pyflakes "${SLUICE_DEPS_DIR}/venv/bin/pyflakes" ${workflows})

# Only the soak sees a finding that a changed header causes in an unchanged file.
sluice_static_check(lint lint tools/lint --build "${PROJECT_BINARY_DIR}" --since-release)
sluice_static_check(lint_soak soak-only tools/lint --build "${PROJECT_BINARY_DIR}")
set_tests_properties(tidy_lint tidy_lint_soak PROPERTIES TIMEOUT 5400 PROCESSORS 2 COST 1000)  # in CI, it yields to the tests

# Unity builds and precompiled headers hide missing includes.
add_test(NAME file_by_file_build
  COMMAND "${PROJECT_SOURCE_DIR}/tests/portability/file_by_file_test" "${PROJECT_BINARY_DIR}/file-by-file")
set_tests_properties(file_by_file_build PROPERTIES LABELS soak-only TIMEOUT 21600)
