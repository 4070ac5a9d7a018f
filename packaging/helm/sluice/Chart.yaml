apiVersion: v2
name: sluice
description: A durable server for the APIs of Cloud Tasks, Pub/Sub and Cloud Scheduler, as one server, a cluster or shards
type: application
version: 0.11.0 # of the chart; image.tag selects the version of the server
kubeVersion: ">=1.27.0-0" # for unhealthyPodEvictionPolicy
