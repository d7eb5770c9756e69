---
global:
  scrape_interval: 2s
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: synod
    static_configs:
      - targets: ["n1:7101", "n2:7101", "n3:7101"]
