// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink;

import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import org.apache.flink.api.common.TaskInfo;
import org.apache.flink.api.common.operators.ProcessingTimeService;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.metrics.Counter;
import org.apache.flink.metrics.SimpleCounter;
import org.apache.flink.metrics.groups.SinkWriterMetricGroup;

/** What Flink gives to a writer, with timers that the test runs. */
final class WriterContexts {
  final Counter errors = new SimpleCounter();
  final Queue<ProcessingTimeService.ProcessingTimeCallback> timers = new ArrayDeque<>();

  private final SinkWriterMetricGroup metrics = stub(SinkWriterMetricGroup.class,
      Map.of("counter", new SimpleCounter(), "getNumRecordsSendErrorsCounter", errors,
          "getNumRecordsSendCounter", new SimpleCounter(), "getNumBytesSendCounter",
          new SimpleCounter()));

  private final ProcessingTimeService time = stub(
      ProcessingTimeService.class, Map.of("getCurrentProcessingTime", 0L, "registerTimer", timers));

  final WriterInitContext context = stub(WriterInitContext.class,
      Map.of("metricGroup", metrics, "getProcessingTimeService", time, "getTaskInfo",
          stub(TaskInfo.class, Map.of("getIndexOfThisSubtask", 3))));

  /** An object whose methods return these values; a queue takes the last argument instead. */
  @SuppressWarnings("unchecked") // the only queue is that of the timers
  private static <T> T stub(Class<T> type, Map<String, Object> results) {
    return type.cast(Proxy.newProxyInstance(
        type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
          Object result = results.get(method.getName());
          if (result instanceof Queue) {
            ((Queue<Object>) result).add(arguments[arguments.length - 1]);
            return null;
          }
          return result;
        }));
  }
}
