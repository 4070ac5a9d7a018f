# The web pages for operators. Their files are compressed into the library, so that the server needs no folder.
set(web_files app.js api.js charts.js controls.js dead_letters.js dialogs.js dom.js icon.svg index.html
  message_letters.js overview.js queue.js requests.js style.css subscription.js task_letters.js text.js topic.js)
list(TRANSFORM web_files PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/web/")
set(embedded "${CMAKE_CURRENT_BINARY_DIR}/files.cc")
add_custom_command(
  OUTPUT "${embedded}"
  COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/embed.py" "${embedded}" ${web_files}
  DEPENDS embed.py ${web_files}
  COMMENT "Embedding the web pages"
  VERBATIM)
sluice_library(sluice_pages_files SOURCES "${embedded}")

sluice_library(sluice_pages
  SOURCES pages.cc
  DEPS sluice_pages_files sluice_net sluice_base)

sluice_test(pages_test
  SOURCES pages_test.cc
  DEPS sluice_pages)
