apiVersion: v2
name: kraftd
description: A dynamic quorum of KRaft controllers for Apache Kafka's brokers
type: application
version: 0.3.0
home: https://github.com/quorate/quorate
# The node id comes from the label apps.kubernetes.io/pod-index.
kubeVersion: ">=1.28.0-0"
