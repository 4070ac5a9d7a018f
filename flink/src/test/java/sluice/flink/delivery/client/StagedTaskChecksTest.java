// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.cloud.tasks.v2.HttpMethod;
import com.google.cloud.tasks.v2.HttpRequest;
import com.google.cloud.tasks.v2.Task;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The rules for URLs that the contract tests cannot reach with a Sluice server of this version. */
class StagedTaskChecksTest {
  private static final String LONG_URL = "http://h/".concat("a".repeat(2083));

  private static Task to(String url) {
    return Task.newBuilder()
        .setHttpRequest(HttpRequest.newBuilder().setUrl(url).setHttpMethod(HttpMethod.POST))
        .build();
  }

  @Test
  void controlCharactersAreLeftToGoogle() {
    assertNull(StagedTaskChecks.faultOfUrl(to("http://h/\r"), true));
    assertEquals("the URL has no host", StagedTaskChecks.faultOfUrl(to("http:///a"), true));
    assertNotNull(StagedTaskChecks.faultOfUrl(to(LONG_URL), true));
  }

  @Test
  void theCommitterAcceptsUrlsThatAnEarlierVersionHasStaged() {
    for (String url : List.of("http:///a", "http://h/\r", LONG_URL)) {
      assertTrue(StagedTaskChecks.hasValidTarget(to(url)), url);
    }
  }
}
