// SPDX-License-Identifier: Apache-2.0
package sluice.flink.sink.serializer;

/**
 * For binary compatibility: jobs compiled against 0.1 link to a {@code build} with this return
 * type, so a builder that narrows it needs the bridge method that javac generates for an override.
 */
interface SchemaBuilder<T> {
  CloudTasksSerializationSchema<T> build();
}
