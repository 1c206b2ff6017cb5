apiVersion: v2
name: 5spot
description: Lend people's own computers to Kubernetes while they are idle, as plain Nodes or through Cluster API
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.30.0-0"
keywords: [cluster-api, scheduling, k0smotron]
