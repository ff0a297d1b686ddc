# Three kraftd controllers and three Kafka brokers. Clients connect to localhost:19092.
#
#   CGO_ENABLED=0 make build
#   echo CLUSTER_ID=$(bin/kraftd random-uuid) > packaging/.env            # once for each cluster
#   FORMAT=bootstrap docker compose -f packaging/compose.yaml up --wait   # creates the cluster
#   docker compose -f packaging/compose.yaml up --wait                    # switches creation off
#
# Run the last command as soon as the cluster exists. A container keeps FORMAT when it restarts, so controllers that
# all lack their volumes would create a second, empty cluster.
#
# The quorum is static, so a controller on a new volume exits. docs/containers.md has the steps to replace one.
name: kraftd

x-cluster: &cluster
  CLUSTER_ID: ${CLUSTER_ID:?set it to the output of kraftd random-uuid, and keep it}
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@controller-1:9093,2@controller-2:9093,3@controller-3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LOG_DIRS: /var/lib/kafka/data

x-controller: &controller
  build: {context: ../bin, dockerfile: ../packaging/Dockerfile}
  restart: on-failure
  healthcheck: {test: [CMD, /kraftd, health, --voter], interval: 2s, start_period: 30s}

x-controller-environment: &controller-environment
  <<: *cluster
  KAFKA_PROCESS_ROLES: controller
  KAFKA_LISTENERS: CONTROLLER://:9093
  KAFKA_QUORATE_METRICS_LISTENER: ":9404"
  KAFKA_QUORATE_FORMAT: ${FORMAT:-auto}
  # The release of the brokers.
  KAFKA_QUORATE_FORMAT_RELEASE_VERSION: "4.4"

x-broker: &broker
  image: apache/kafka:4.4.0
  depends_on:
    controller-1: {condition: service_healthy}
    controller-2: {condition: service_healthy}
    controller-3: {condition: service_healthy}

x-broker-environment: &broker-environment
  <<: *cluster
  KAFKA_PROCESS_ROLES: broker
  KAFKA_LISTENERS: BROKER://:9092,HOST://:9094
  KAFKA_INTER_BROKER_LISTENER_NAME: BROKER
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,BROKER:PLAINTEXT,HOST:PLAINTEXT

services:
  controller-1:
    <<: *controller
    environment: {<<: *controller-environment, KAFKA_NODE_ID: 1}
    volumes: ["controller-1:/var/lib/kafka/data"]
  controller-2:
    <<: *controller
    environment: {<<: *controller-environment, KAFKA_NODE_ID: 2}
    volumes: ["controller-2:/var/lib/kafka/data"]
  controller-3:
    <<: *controller
    environment: {<<: *controller-environment, KAFKA_NODE_ID: 3}
    volumes: ["controller-3:/var/lib/kafka/data"]
  broker-4:
    <<: *broker
    environment:
      <<: *broker-environment
      KAFKA_NODE_ID: 4
      KAFKA_ADVERTISED_LISTENERS: BROKER://broker-4:9092,HOST://localhost:19092
    ports: ["127.0.0.1:19092:9094"]
    volumes: ["broker-4:/var/lib/kafka/data"]
  broker-5:
    <<: *broker
    environment:
      <<: *broker-environment
      KAFKA_NODE_ID: 5
      KAFKA_ADVERTISED_LISTENERS: BROKER://broker-5:9092,HOST://localhost:29092
    ports: ["127.0.0.1:29092:9094"]
    volumes: ["broker-5:/var/lib/kafka/data"]
  broker-6:
    <<: *broker
    environment:
      <<: *broker-environment
      KAFKA_NODE_ID: 6
      KAFKA_ADVERTISED_LISTENERS: BROKER://broker-6:9092,HOST://localhost:39092
    ports: ["127.0.0.1:39092:9094"]
    volumes: ["broker-6:/var/lib/kafka/data"]

volumes: {controller-1: {}, controller-2: {}, controller-3: {}, broker-4: {}, broker-5: {}, broker-6: {}}
