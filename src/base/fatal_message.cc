// SPDX-License-Identifier: Apache-2.0
#include "base/fatal_message.h"

#include <atomic>
#include <cstdio>

namespace sluice {
namespace {

std::atomic<void (*)(const std::string&)> g_fatal_message_writer = nullptr;

}  // namespace

void WriteFatalMessage(const std::string& text) {
  if (const auto writer = g_fatal_message_writer.load()) return writer(text);
  std::fwrite(text.data(), 1, text.size(), stderr);
  std::fflush(stderr);
}

void SetFatalMessageWriter(void (*writer)(const std::string& text)) {
  g_fatal_message_writer = writer;
}

}  // namespace sluice
