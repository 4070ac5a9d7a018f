// SPDX-License-Identifier: Apache-2.0
package sluice.flink.options;

import java.time.Duration;
import org.apache.flink.annotation.Internal;
import org.apache.flink.util.Preconditions;

/** Checks of single values, which name the setting and the value. */
@Internal
public final class OptionChecks {
  private static final Duration NANOS_MAX = Duration.ofNanos(Long.MAX_VALUE);

  private OptionChecks() {}

  public static <V> V notNull(String name, V value) {
    return Preconditions.checkNotNull(value, name + " must not be null");
  }

  public static int positive(String name, int value) {
    Preconditions.checkArgument(value > 0, "%s must be positive, not %s", name, value);
    return value;
  }

  public static long positive(String name, long value) {
    Preconditions.checkArgument(value > 0, "%s must be positive, not %s", name, value);
    return value;
  }

  /** Truncates to milliseconds, of which at least one must be left. */
  public static Duration millis(String name, Duration value) {
    notNull(name, value);
    Preconditions.checkArgument(value.toMillis() >= 1,
        "%s must be at least 1 millisecond (it has millisecond granularity), not %s", name, value);
    return Duration.ofMillis(value.toMillis());
  }

  public static Duration positive(String name, Duration value) {
    notNull(name, value);
    Preconditions.checkArgument(
        !value.isNegative() && !value.isZero(), "%s must be positive, not %s", name, value);
    return inNanos(name, value);
  }

  public static Duration nonNegative(String name, Duration value) {
    notNull(name, value);
    Preconditions.checkArgument(
        !value.isNegative(), "%s must be non-negative, not %s", name, value);
    return inNanos(name, value);
  }

  private static Duration inNanos(String name, Duration value) {
    Preconditions.checkArgument(value.compareTo(NANOS_MAX) <= 0,
        "%s must be at most 2^63-1 ns, about 292 years, not %s", name, value);
    return value;
  }

  public static String notBlank(String name, String value) {
    notNull(name, value);
    Preconditions.checkArgument(!value.isBlank(), "%s must not be blank", name);
    return value;
  }

  /** A part of the name of a resource, such as its project. */
  public static String component(String name, String value) {
    Preconditions.checkArgument(value != null && !value.isBlank(), "%s must not be blank", name);
    Preconditions.checkArgument(value.equals(value.trim()) && value.equals(value.strip()),
        "%s must have no leading or trailing whitespace or control characters: '%s'", name, value);
    Preconditions.checkArgument(
        value.indexOf('/') < 0, "%s must not contain '/': '%s'", name, value);
    return value;
  }

  /** Returns the text of a valid {@link ServerAddress}. */
  public static String endpoint(String name, String value) {
    ServerAddress.parse(name, value);
    return value;
  }
}
