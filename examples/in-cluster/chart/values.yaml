image:
  repository: ghcr.io/acme/checkout
  tag: 1.4.1
canary:
  image: ghcr.io/OWNER/canary-rollout:v1 # pin it by digest: docs/guides/in-cluster.md
  weights: 5, 10, 20, 50, 80
  interval: 60s
  prometheus: service://monitoring/prometheus:9090
  skipAnalysis: false # true only for Argo CD's first sync, or to fix a stuck update
