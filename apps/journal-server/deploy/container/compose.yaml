# Three journals on one machine with what watches them, to try the whole out; not for production: `--insecure` serves
# everybody, and all three share one disk.
#
#   docker compose -f apps/journal-server/deploy/container/compose.yaml up --build
#
# Grafana is at http://127.0.0.1:3000 and Prometheus at http://127.0.0.1:9090. The journal answers at 127.0.0.1:9443:
#
#   docker compose -f apps/journal-server/deploy/container/compose.yaml exec journal1 pact-journal status

x-journal: &journal
  image: pact-journal
  build:
    context: ../../../..
    dockerfile: apps/journal-server/deploy/container/Containerfile
  stop_grace_period: 150s
  restart: on-failure
  environment: &environment
    PACT_JOURNAL_INSECURE: 'true'
    PACT_JOURNAL_LISTEN_GRPC: 0.0.0.0:9443
    PACT_JOURNAL_LISTEN_RAFT: 0.0.0.0:9444
    PACT_JOURNAL_LISTEN_METRICS: 0.0.0.0:9091
    PACT_JOURNAL_MEMBER: >-
      1=journal1.example:9444,journal1.example:9443,journal1.example:9091;
      2=journal2.example:9444,journal2.example:9443,journal2.example:9091;
      3=journal3.example:9444,journal3.example:9443,journal3.example:9091

services:
  journal1:
    <<: *journal
    hostname: journal1.example
    environment: { <<: *environment, PACT_JOURNAL_NODE_ID: '1' }
    volumes: [journal1:/var/lib/pact/journal]
    ports: ['127.0.0.1:9443:9443']
    networks: { default: { aliases: [journal1.example] } }
  journal2:
    <<: *journal
    hostname: journal2.example
    environment: { <<: *environment, PACT_JOURNAL_NODE_ID: '2' }
    volumes: [journal2:/var/lib/pact/journal]
    networks: { default: { aliases: [journal2.example] } }
  journal3:
    <<: *journal
    hostname: journal3.example
    environment: { <<: *environment, PACT_JOURNAL_NODE_ID: '3' }
    volumes: [journal3:/var/lib/pact/journal]
    networks: { default: { aliases: [journal3.example] } }

  prometheus:
    image: docker.io/prom/prometheus:v2.53.4
    volumes: ['../prometheus:/etc/prometheus:ro', 'prometheus:/prometheus']
    ports: ['127.0.0.1:9090:9090']

  # For sites that collect by OpenTelemetry instead of, or besides, Prometheus.
  otel-collector:
    image: docker.io/otel/opentelemetry-collector-contrib:0.116.1
    command: ['--config=/etc/otel/collector.yaml']
    volumes: ['../otel:/etc/otel:ro']

  grafana:
    image: docker.io/grafana/grafana:11.4.0
    environment: { GF_AUTH_ANONYMOUS_ENABLED: 'true', GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer }
    volumes:
      - ../grafana:/var/lib/grafana/dashboards:ro
      - ./grafana-datasource.yaml:/etc/grafana/provisioning/datasources/prometheus.yaml:ro
      - ./grafana-dashboards.yaml:/etc/grafana/provisioning/dashboards/journal.yaml:ro
    ports: ['127.0.0.1:3000:3000']

volumes: { journal1: {}, journal2: {}, journal3: {}, prometheus: {} }
