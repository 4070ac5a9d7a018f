# Static checks of the source tree, registered as tests.
if(SLUICE_CORE_ONLY)
  return()
endif()
find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_test(NAME tidy_rules COMMAND "${Python3_EXECUTABLE}" "${PROJECT_SOURCE_DIR}/tools/tidy")
add_test(NAME tidy_self_test COMMAND "${Python3_EXECUTABLE}" "${PROJECT_SOURCE_DIR}/tools/tidy_test.py")
add_test(NAME tidy_build_tools COMMAND "${Python3_EXECUTABLE}" "${PROJECT_SOURCE_DIR}/tools/build_tools_test.py")
add_test(NAME tidy_format COMMAND "${PROJECT_SOURCE_DIR}/tools/format" --check)
add_test(NAME tidy_python
  COMMAND pyflakes3 bench docs flink packaging proto tests tools
  WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
add_test(NAME tidy_types COMMAND "${SLUICE_DEPS_DIR}/venv/bin/python" "${PROJECT_SOURCE_DIR}/tools/check-types")
# gofmt needs no modules. It succeeds even if it prints differences.
add_test(NAME tidy_go_format COMMAND gofmt -d bench docs tests WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
set_tests_properties(tidy_go_format PROPERTIES LABELS tidy TIMEOUT 300 FAIL_REGULAR_EXPRESSION "@@")
add_test(NAME tidy_go_vet
  COMMAND "${PROJECT_SOURCE_DIR}/tests/conformance/go/run" "${SLUICE_DEPS_DIR}/go" --vet "${PROJECT_SOURCE_DIR}/bench/webhooks")
set_tests_properties(tidy_go_vet PROPERTIES LABELS tidy TIMEOUT 600 SKIP_RETURN_CODE 77)
add_test(NAME tidy_pages
  COMMAND node "${SLUICE_DEPS_DIR}/pages/node_modules/typescript/bin/tsc" -p "${PROJECT_SOURCE_DIR}/src/pages/tsconfig.json")
add_test(NAME tidy_npm_types
  COMMAND node "${SLUICE_DEPS_DIR}/pages/node_modules/typescript/bin/tsc" -p "${PROJECT_SOURCE_DIR}/packaging/npm"
    --typeRoots "${SLUICE_DEPS_DIR}/test-runners/node_modules/@types")
add_test(NAME tidy_npm_lint
  COMMAND "${SLUICE_DEPS_DIR}/test-runners/node_modules/.bin/biome" lint --config-path tools/biome.json
    --error-on-warnings packaging/npm tests/packaging/npm
  WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
# actionlint also runs shellcheck and pyflakes on the scripts of the steps.
file(GLOB workflows CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/.github/workflows/*.yml")
add_test(NAME tidy_workflows
  COMMAND "${SLUICE_DEPS_DIR}/actionlint/actionlint" -pyflakes pyflakes3 ${workflows}
  WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
set_tests_properties(tidy_npm_types tidy_npm_lint tidy_workflows PROPERTIES LABELS tidy TIMEOUT 300)
# clang-tidy for the product; `make lint` also checks tests and benchmarks.
add_test(NAME tidy_lint
  COMMAND "${Python3_EXECUTABLE}" "${PROJECT_SOURCE_DIR}/tools/lint" --product --build "${PROJECT_BINARY_DIR}")
set_tests_properties(tidy_rules tidy_self_test tidy_build_tools tidy_format tidy_pages tidy_python tidy_types PROPERTIES LABELS tidy TIMEOUT 300)
set_tests_properties(tidy_lint PROPERTIES LABELS tidy TIMEOUT 1800 PROCESSORS 2 COST 1000)

# Unity builds and precompiled headers hide missing includes.
add_test(NAME file_by_file_build
  COMMAND "${PROJECT_SOURCE_DIR}/tests/portability/file_by_file_test" "${PROJECT_BINARY_DIR}/file-by-file")
set_tests_properties(file_by_file_build PROPERTIES LABELS soak-only TIMEOUT 21600)
