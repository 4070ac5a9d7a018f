// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/**
 * Reads options by the keys of docs/format/sink-bridge.md. The builders have already checked their
 * ranges and combinations.
 */
final class OptionReader {
  private final Map<String, String> unread;

  OptionReader(Map<String, String> options) {
    unread = new TreeMap<>(options);
  }

  String text(String key, String fallback) {
    String value = unread.remove(key);
    return value == null ? fallback : value;
  }

  boolean flag(String key, boolean fallback) {
    return Boolean.parseBoolean(text(key, Boolean.toString(fallback)));
  }

  long number(String key, long fallback) {
    return Long.parseLong(text(key, Long.toString(fallback)));
  }

  Duration duration(String key, Duration fallback) {
    return Duration.ofNanos(number(key, fallback.toNanos()));
  }

  void checkAllRead() throws IOException {
    if (!unread.isEmpty()) {
      throw new IOException("unknown option '" + unread.keySet().iterator().next() + "'");
    }
  }
}
