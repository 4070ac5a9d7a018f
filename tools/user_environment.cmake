# ctest reads this file before the list of tests, so each test inherits the changes of user_environment.py.
execute_process(COMMAND python3 -B "${CMAKE_CURRENT_LIST_DIR}/user_environment.py" OUTPUT_VARIABLE changes COMMAND_ERROR_IS_FATAL ANY)
cmake_language(EVAL CODE "${changes}")
