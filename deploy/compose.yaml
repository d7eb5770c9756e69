---
# Three nodes of Raft with mutual TLS, Jaeger, Prometheus and Grafana. README.md has the commands.
name: synod

x-synod: &synod
  image: synod
  pull_policy: never
  depends_on:
    certs: {condition: service_completed_successfully}
  environment:
    OTEL_EXPORTER_OTLP_ENDPOINT: http://jaeger:4317
    # Prometheus fetches the metrics.
    OTEL_METRICS_EXPORTER: none
    # README.md says how to replace a volume with this.
    SYNOD_REPLACED_DISK: ${SYNOD_REPLACED_DISK:-}
  # The image has no curl.
  healthcheck:
    test:
      - CMD
      - bash
      - -c
      - exec 3<>/dev/tcp/127.0.0.1/7101 && printf 'GET /readyz HTTP/1.0\r\n\r\n' >&3 && grep -q '^HTTP/1.0 200' <&3
    interval: 2s
    start_period: 1m
  configs: &config
    - {source: cluster, target: /etc/synod/cluster.toml}

services:
  certs:
    image: synod
    build: {context: .., dockerfile: deploy/Dockerfile}
    # Only this service has ca.key. Each of the others gets a volume with its own key.
    entrypoint:
      - sh
      - -ec
      - synod certs; cd /certs; for it in n1 n2 n3; do cp ca.pem $$it.pem $$it.key /for/$$it; done; cp ca.pem admin.* /for/client
    configs: *config
    volumes: ["certs:/certs", "n1-certs:/for/n1", "n2-certs:/for/n2", "n3-certs:/for/n3", "client-certs:/for/client"]
  n1:
    <<: *synod
    command: [node, raft, --id=1, --otlp]
    volumes: ["n1-certs:/certs:ro", "n1:/data"]
  n2:
    <<: *synod
    command: [node, raft, --id=2, --otlp]
    volumes: ["n2-certs:/certs:ro", "n2:/data"]
  n3:
    <<: *synod
    command: [node, raft, --id=3, --otlp]
    volumes: ["n3-certs:/certs:ro", "n3:/data"]
  client:
    <<: *synod
    profiles: [client]
    depends_on: []
    healthcheck: {disable: true}
    volumes: ["client-certs:/certs:ro"]
  jaeger:
    image: jaegertracing/jaeger:2.12.0
    ports: ["127.0.0.1:16686:16686"]
  prometheus:
    image: prom/prometheus:v3.5.0
    volumes:
      - ./prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ./alerts.yaml:/etc/prometheus/alerts.yaml:ro
    ports: ["127.0.0.1:9090:9090"]
  grafana:
    image: grafana/grafana:12.1.0
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/synod/dashboard.json
    volumes:
      - ./grafana/datasources.yaml:/etc/grafana/provisioning/datasources/synod.yaml:ro
      - ./grafana/dashboards.yaml:/etc/grafana/provisioning/dashboards/synod.yaml:ro
      - ./grafana/dashboard.json:/etc/grafana/synod/dashboard.json:ro
    ports: ["127.0.0.1:3000:3000"]

configs:
  cluster: {file: cluster.toml}

volumes: {certs: {}, n1: {}, n2: {}, n3: {}, n1-certs: {}, n2-certs: {}, n3-certs: {}, client-certs: {}}
