---
# Alerts for Prometheus. ../docs/cluster.md explains what they are about.
groups:
  - name: synod
    rules:
      - alert: SynodNodeNotReady
        expr: synod_ready == 0 or up{job="synod"} == 0
        for: 2m
        annotations:
          summary: "{{ $labels.instance }} is down, has no leader, or is behind"
      - alert: SynodCertificateExpires
        expr: synod_certificate_expiry_timestamp_seconds - time() < 30 * 24 * 3600
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires within 30 days"
      - alert: SynodFileIgnored
        expr: synod_file_ignored == 1
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} cannot use its changed {{ $labels.file }}; its log says why"
      - alert: SynodStoreNearlyFull
        expr: synod_store_bytes > 0.8 * synod_store_limit_bytes
        annotations:
          summary: "The store of {{ $labels.instance }} is at four fifths of store_limit"
