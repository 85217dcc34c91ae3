# Three servers on one machine, for Docker Compose. Save this file as compose.yaml. The servers authenticate each other
# with a shared secret, which the first command generates unless the file .env already has it:
#
#   grep -qs TROUPE_QUORUM_SECRET .env || (umask 077; printf '\nTROUPE_QUORUM_SECRET=%s\n' "$(openssl rand -hex 20)" >>.env)
#   docker compose up --wait
#
# Five servers, and three again:
#
#   docker compose --profile five up --wait
#   docker compose exec zoo5 troupe ensemble leave
#   docker compose exec zoo4 troupe ensemble leave
#   docker compose --profile five rm --stop --force zoo4 zoo5
#
# While five servers run, stop them with the profile. A plain 'docker compose down' would leave zoo4 and zoo5 behind:
#
#   docker compose --profile five down
#
# Clients in this project connect to zoo1:2181,zoo2:2181,zoo3:2181, and clients on the host to
# localhost:2181,localhost:2182,localhost:2183.
#
# For Apache Curator on the host, set ensembleTracker(false) in CuratorFrameworkFactory.builder(). Otherwise Curator
# replaces its connection string with the addresses in /zookeeper/config, such as zoo1:2181, which the host cannot
# resolve, and loses its session when it next reconnects.
name: zk

x-server: &server
  image: troupe:0.0.0
  restart: unless-stopped
  stop_grace_period: 1m
  mem_limit: 1g # the tree has to fit in memory
  healthcheck: {test: [CMD, zkServer.sh, status], interval: 5s, timeout: 10s, retries: 60}

x-settings: &settings
  TROUPE_QUORUM_SECRET: ${TROUPE_QUORUM_SECRET:?set it in the file .env}
  TROUPE_ENSEMBLE_SERVERS: zoo1,zoo2,zoo3
  TROUPE_ENSEMBLE_SIZE: "3"
  ZOO_DATA_LOG_DIR: /data

x-later: &later # these servers only join, and never bootstrap an ensemble
  <<: *settings
  TROUPE_ENSEMBLE_SIZE: "0"

services:
  zoo1:
    <<: *server
    environment: {<<: *settings, TROUPE_ENSEMBLE_ADDRESS: zoo1}
    volumes: ["zoo1:/data"]
    ports: ["127.0.0.1:2181:2181"]
  zoo2:
    <<: *server
    environment: {<<: *settings, TROUPE_ENSEMBLE_ADDRESS: zoo2}
    volumes: ["zoo2:/data"]
    ports: ["127.0.0.1:2182:2181"]
  zoo3:
    <<: *server
    environment: {<<: *settings, TROUPE_ENSEMBLE_ADDRESS: zoo3}
    volumes: ["zoo3:/data"]
    ports: ["127.0.0.1:2183:2181"]
  zoo4:
    <<: *server
    profiles: [five]
    environment: {<<: *later, TROUPE_ENSEMBLE_ADDRESS: zoo4}
    volumes: ["zoo4:/data"]
  zoo5:
    <<: *server
    profiles: [five]
    environment: {<<: *later, TROUPE_ENSEMBLE_ADDRESS: zoo5}
    volumes: ["zoo5:/data"]

volumes: {zoo1: , zoo2: , zoo3: , zoo4: , zoo5: }
