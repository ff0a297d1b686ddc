apiVersion: v2
name: kraftd
description: A dynamic quorum of KRaft controllers for Apache Kafka's brokers
type: application
# Helm cannot read internal/shared/version/VERSION, so a test keeps these two equal to it.
version: 0.13.0
appVersion: 0.13.0
home: https://github.com/quorate/quorate
# The node id comes from the label apps.kubernetes.io/pod-index.
kubeVersion: ">=1.28.0-0"
