# The requests and responses of the admin API are only headers. Their test is linked into admin_test, to save a test program.
set(tests json_test.cc)
list(TRANSFORM tests PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/")
set(responses_tests ${tests} PARENT_SCOPE)
