# Runs the commands of the manual; see README.md.

file(GLOB guides CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/docs/guides/*.md")
foreach(page readme shards ${guides})
  get_filename_component(page "${page}" NAME_WE)
  sluice_pytest(manual_${page} "manual/manual_test.py::test_page[${page}]" LABELS manual TIMEOUT 600)
endforeach()
# The pages with slow sections.
foreach(page connect readme sink)
  sluice_pytest(manual_${page}_soak "manual/manual_test.py::test_page[${page}]" --soak LABELS soak-only TIMEOUT 1800)
endforeach()
set_tests_properties(manual_readme_soak manual_sink_soak PROPERTIES RESOURCE_LOCK flink_2)

sluice_pytest(manual_conventions manual/conventions_test.py LABELS manual TIMEOUT 60)
sluice_pytest(manual_limits manual/limits_test.py LABELS manual TIMEOUT 60)
sluice_pytest(manual_log_events manual/log_events_test.py LABELS manual TIMEOUT 60)
add_test(NAME manual_site
  COMMAND "${SLUICE_DEPS_DIR}/venv/bin/python" -B -m mkdocs build --site-dir "${PROJECT_BINARY_DIR}/manual"
  WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
set_tests_properties(manual_site PROPERTIES LABELS manual TIMEOUT 180)
sluice_binary_test(manual_demo
  COMMAND "${SLUICE_PYTHON}" "${PROJECT_SOURCE_DIR}/tools/demo/run" --server "$<TARGET_FILE:sluice>"
  LABELS soak-only TIMEOUT 120)
