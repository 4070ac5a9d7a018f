// SPDX-License-Identifier: Apache-2.0
package sluice.flink.delivery.client;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import org.apache.flink.util.StringUtils;

/** Composes the names of tasks. Used by one thread. */
final class TaskNames {
  static final String INFIX = "/tasks/";

  private static final int RANDOM_BYTES = 16;

  private final SecureRandom random = new SecureRandom();
  private final MessageDigest sha256;

  TaskNames() {
    try {
      sha256 = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM has SHA-256", e);
    }
  }

  String ofKey(String queue, byte[] key) {
    return queue + INFIX + StringUtils.byteToHexString(sha256.digest(key));
  }

  String random(String queue) {
    byte[] id = new byte[RANDOM_BYTES];
    random.nextBytes(id);
    return queue + INFIX + StringUtils.byteToHexString(id);
  }
}
