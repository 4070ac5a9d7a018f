<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- Flink's source for Apache Kafka, which only the example needs: a profile for each version of Flink. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>sluice</groupId>
  <artifactId>sluice-flink-kafka</artifactId>
  <version>0.12.0</version>
  <packaging>pom</packaging>

  <profiles>
    <profile>
      <id>flink-2</id>
      <dependencies>
        <dependency>
          <groupId>org.apache.flink</groupId>
          <artifactId>flink-connector-kafka</artifactId>
          <version>5.1.0-2.3</version>
        </dependency>
        <!-- Part of Flink's distribution. -->
        <dependency>
          <groupId>org.apache.flink</groupId>
          <artifactId>flink-connector-base</artifactId>
          <version>2.3.0</version>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <id>flink-1.20</id>
      <dependencies>
        <dependency>
          <groupId>org.apache.flink</groupId>
          <artifactId>flink-connector-kafka</artifactId>
          <version>3.4.0-1.20</version>
        </dependency>
        <dependency>
          <groupId>org.apache.flink</groupId>
          <artifactId>flink-connector-base</artifactId>
          <version>1.20.3</version>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
