# The web pages for operators. Their files are compressed into the library, so that the server needs no folder.
set(web_files api.js app.js attempts.js charts.js controls.js curl.js dead_letters.js dialogs.js dom.js icon.svg moved_target.js
  icons.js index.html json.js key_list.js letter_list.js lists.js live.js login.js losses.js message.js message_letters.js messages.js
  overview.js pages.css payload.js pubsub_actions.js push_request.js queue.js queue_actions.js session.js settings.js sidebar.js
  style.css subscription.js tables.js task.js task_letters.js task_list.js text.js topic.js welcome.js why.js
  widgets.css widgets.js bulk.js history_list.js job_actions.js jobs.js nodes.js permissions.js secrets.js space.js task_finder.js
  key.js key_actions.js key_letters.js queue_options.js queue_presets.js task_search.js message_actions.js pointer.js dependents.js key_search.js public_page.js
  place.js refusals.js letter_holders.js line_ends.js)
list(TRANSFORM web_files PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/web/")
set(embedded "${CMAKE_CURRENT_BINARY_DIR}/files.cc")
add_custom_command(
  OUTPUT "${embedded}"
  COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/embed.py" "${embedded}" ${web_files}
  DEPENDS embed.py ${web_files}
  COMMENT "Embedding the web pages"
  VERBATIM)
sluice_library(sluice_console_files SOURCES "${embedded}")

sluice_library(sluice_console
  SOURCES pages.cc
  DEPS sluice_console_files sluice_net sluice_base)

sluice_test(pages_test
  SOURCES pages_test.cc
  DEPS sluice_console)
