scenario: "a bad version is rolled back by a success rate with `max-decrease: 10%`"
source: docs/guides/thresholds.md#business-metrics
base: [deployment, service, httproute]
with:
  image: registry.example/web:2.0.0-bad50
  metrics: |
    - name: conversion
      query: sum(rate(http_requests_total{pod=~"{{pods}}", code="200"}[{{window}}])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max-decrease: 10%
users: httproute/web
ends: rolled-back metric-failed
