// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import java.io.Serializable;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.flink.annotation.PublicEvolving;
import org.apache.flink.util.Preconditions;
import sluice.flink.options.OptionChecks;

/**
 * The queue in which a task is created. The sink never creates queues or changes their settings.
 * Resolvers should reuse instances.
 */
@PublicEvolving
public final class QueueDestination implements Serializable {
  private static final long serialVersionUID = 1L;

  private static final Pattern PROJECT = Pattern.compile("[A-Za-z0-9_:.-]{1,128}");
  private static final Pattern LOCATION = Pattern.compile("[A-Za-z0-9-]{1,63}");
  private static final Pattern QUEUE = Pattern.compile("[A-Za-z0-9-]{1,100}");

  private final String project;
  private final String location;
  private final String queue;
  private final String path;

  private QueueDestination(String project, String location, String queue) {
    this.project = project;
    this.location = location;
    this.queue = queue;
    this.path = "projects/" + project + "/locations/" + location + "/queues/" + queue;
  }

  public static QueueDestination of(String project, String location, String queue) {
    return new QueueDestination(OptionChecks.component("project", project),
        OptionChecks.component("location", location), OptionChecks.component("queue", queue));
  }

  /** Reads a name of the form that {@link #toQueuePath} returns. */
  static QueueDestination parse(String path) {
    String[] parts = path.split("/", -1);
    Preconditions.checkArgument(parts.length == 6 && parts[0].equals("projects")
            && parts[2].equals("locations") && parts[4].equals("queues"),
        "'%s' is not a valid queue name", path);
    return of(parts[1], parts[3], parts[5]);
  }

  /**
   * Applies the service's rules to the name of a fixed queue. The name of a resolved queue depends
   * on the record, so the service's refusal is a failure of that record.
   */
  void checkName() {
    checkId(
        "project", project, PROJECT, "128 letters, digits, hyphens, underscores, colons and dots");
    checkId("location", location, LOCATION, "63 letters, digits and hyphens");
    checkId("queue", queue, QUEUE, "100 letters, digits and hyphens");
  }

  private static void checkId(String name, String value, Pattern pattern, String allowed) {
    Preconditions.checkState(pattern.matcher(value).matches(),
        "%s must consist of at most %s, not '%s'", name, allowed, value);
  }

  public String getProject() {
    return project;
  }

  public String getLocation() {
    return location;
  }

  public String getQueue() {
    return queue;
  }

  /** {@code projects/P/locations/L/queues/Q}. */
  public String toQueuePath() {
    return path;
  }

  @Override
  public boolean equals(Object other) {
    // Components contain no slash, so equal paths have equal components.
    return other instanceof QueueDestination && path.equals(((QueueDestination) other).path);
  }

  @Override
  public int hashCode() {
    return Objects.hashCode(path);
  }

  @Override
  public String toString() {
    return project + "/" + location + "/" + queue;
  }
}
