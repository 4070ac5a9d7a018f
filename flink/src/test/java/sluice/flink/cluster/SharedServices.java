// SPDX-License-Identifier: Apache-2.0
package sluice.flink.cluster;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Passes a {@link JobCluster} and a {@link SluiceServer} to tests. Each is started once in a test
 * run, when the first test asks for it, and ends with the run.
 */
final class SharedServices implements ParameterResolver {
  private static final ExtensionContext.Namespace SERVICES =
      ExtensionContext.Namespace.create(SharedServices.class);

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return type == JobCluster.class || type == SluiceServer.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return context.getRoot().getStore(SERVICES).computeIfAbsent(
        parameter.getParameter().getType(), SharedServices::start);
  }

  private static Object start(Class<?> type) {
    try {
      return type == JobCluster.class ? new JobCluster() : new SluiceServer();
    } catch (Exception e) {
      throw new ParameterResolutionException(type.getSimpleName() + " did not start", e);
    }
  }
}
