set(SLUICE_NO_THREADS ON)
sluice_library(sluice_base
  SOURCES
    codec.cc crc32c.cc duration_text.cc http_headers.cc message_names.cc metrics_text.cc name_pattern.cc names.cc
    nearest.cc operation_name.cc printable.cc server_address.cc status.cc text.cc text_encoding.cc time.cc
    error_texts.cc fatal_message.cc json_codec.cc nesting.cc redact.cc trace_parent.cc url_host.cc value_text.cc
  DEPS absl::status absl::statusor absl::strings absl::time fmt::fmt)
find_package(nlohmann_json REQUIRED)
target_link_libraries(sluice_base PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
find_path(SLUICE_BOOST_INCLUDE boost/locale/utf.hpp REQUIRED)  # header only
target_include_directories(sluice_base SYSTEM PRIVATE "${SLUICE_BOOST_INCLUDE}")

# Apart, since most of what uses base needs no OpenSSL.
find_package(OpenSSL REQUIRED GLOBAL)
sluice_library(sluice_rs256 SOURCES rs256.cc DEPS sluice_base OpenSSL::Crypto)
sluice_library(sluice_hmac SOURCES aws_signature.cc hmac.cc sha256.cc text_digest.cc DEPS sluice_base OpenSSL::Crypto)
sluice_package_libraries(sluice_base sluice_hmac sluice_rs256)
sluice_package_headers("${PROJECT_SOURCE_DIR}/include")

sluice_test(base_test
  SOURCES aws_signature_test.cc codec_test.cc crc32c_test.cc duration_text_test.cc http_headers_test.cc message_names_test.cc
    metrics_text_test.cc names_test.cc printable_test.cc text_encoding_test.cc text_test.cc trace_parent_test.cc
    error_texts_test.cc nesting_test.cc redact_test.cc status_test.cc value_text_test.cc
  DEPS sluice_base sluice_hmac)
