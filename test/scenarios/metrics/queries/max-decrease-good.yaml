scenario: "a good version is promoted by a success rate with `max-decrease: 10%`"
source: docs/guides/thresholds.md#business-metrics
base: [deployment, service, httproute]
with:
  metrics: |
    - name: conversion
      query: sum(rate(http_requests_total{pod=~"{{pods}}", code="200"}[{{window}}])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
      max-decrease: 10%
users: httproute/web
ends: promoted completed
