// SPDX-License-Identifier: Apache-2.0
package sluice.flink.options;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class OptionChecksTest {
  private static final Duration LONGEST = Duration.ofNanos(Long.MAX_VALUE);

  private static void assertRefused(Executable check, String... words) {
    String message = assertThrows(IllegalArgumentException.class, check).getMessage();
    for (String word : words) {
      assertTrue(message.contains(word), message);
    }
  }

  @Test
  void anEndpointIsKeptAsItIsWritten() {
    for (String good : new String[] {
             "localhost:8086", "127.0.0.1:1", "host.example:65535", "[::1]:8086", "h:08086"}) {
      assertEquals(good, OptionChecks.endpoint("e", good));
    }
    for (String bad : new String[] {"localhost8086", "localhost", "localhost:", ":8086", ":",
             "localhost:port", "8086", "", "  ", " localhost:8086", "localhost:8086 ",
             "localhost: 8086", "local host:8086", "h:0", "h:65536", "h:+8086", "h:-1",
             "h:\uff18\uff10", "h:99999999999", "h\u00a0:1"}) {
      assertRefused(()
                        -> OptionChecks.endpoint("emulator-endpoint", bad),
          "emulator-endpoint", "host:port", "'" + bad + "'");
    }
    String message =
        assertThrows(NullPointerException.class, () -> OptionChecks.endpoint("e", null))
            .getMessage();
    assertEquals("e must not be null", message);
  }

  @Test
  void anEndpointMayBeAUrlWithoutAPath() {
    for (String[] urlAndHostPort : new String[][] {{"http://h:1", "h:1"}, {"HTTP://h:1/", "h:1"},
             {"h:1/", "h:1"}, {"http://h", "h:80"}, {"https://[::1]/", "[::1]:443"}}) {
      assertEquals(urlAndHostPort[1], ServerAddress.parse("e", urlAndHostPort[0]).hostPort());
    }
    for (String bad : new String[] {"grpc://h:1", "dns:///h:1", "http://",
             "http://h:", "http://h:0", "http://h:1/v2", "http://h:1?a", "http://user@h:1",
             "http:/h:1", "::1:80", "${HOST}:1"}) {
      assertRefused(() -> OptionChecks.endpoint("e", bad), "host:port", "'" + bad + "'");
    }
  }

  @Test
  void aComponentHasNoSlashAndNothingAroundIt() {
    for (String good : new String[] {"my-project", "a\u0000b"}) {
      assertEquals(good, OptionChecks.component("project", good));
    }
    for (String blank : new String[] {"", " ", "\t", "\n", null}) {
      assertRefused(() -> OptionChecks.component("project", blank), "project must not be blank");
    }
    for (String padded : new String[] {" p", "p ", "\tp", "p\n", "\u0000p", "p\u001b", "\bp"}) {
      assertRefused(()
                        -> OptionChecks.component("project", padded),
          "leading or trailing whitespace", "'" + padded + "'");
    }
    for (String path : new String[] {"a/b", "/a", "a/", "projects/p/topics/t"}) {
      assertRefused(() -> OptionChecks.component("topic", path), "must not contain '/'", path);
    }
  }

  @Test
  void durationsHaveTheirRanges() {
    Duration half = Duration.ofSeconds(30);
    assertEquals(half, OptionChecks.positive("d", half));
    assertEquals(LONGEST, OptionChecks.positive("d", LONGEST));
    assertEquals(Duration.ZERO, OptionChecks.nonNegative("d", Duration.ZERO));
    assertRefused(() -> OptionChecks.positive("d", Duration.ZERO), "d must be positive");
    assertRefused(() -> OptionChecks.nonNegative("d", Duration.ofMillis(-1)), "non-negative");
    assertRefused(() -> OptionChecks.positive("d", LONGEST.plusNanos(1)), "must be at most");
    assertRefused(() -> OptionChecks.nonNegative("d", Duration.ofDays(400_000)), "292 years");
    assertThrows(NullPointerException.class, () -> OptionChecks.positive("d", (Duration) null));
  }

  @Test
  void backoffsAreWholeMilliseconds() {
    assertEquals(Duration.ofMillis(1), OptionChecks.millis("d", Duration.ofNanos(1_999_999)));
    for (Duration bad :
        new Duration[] {Duration.ofNanos(999_999), Duration.ZERO, Duration.ofSeconds(-1)}) {
      assertRefused(() -> OptionChecks.millis("d", bad), "at least 1 millisecond", bad.toString());
    }
    assertRefused(() -> OptionChecks.millis("d", Duration.ofNanos(500_000)), "granularity");
    assertThrows(ArithmeticException.class,
        () -> OptionChecks.millis("d", Duration.ofSeconds(Long.MAX_VALUE)));
  }
}
