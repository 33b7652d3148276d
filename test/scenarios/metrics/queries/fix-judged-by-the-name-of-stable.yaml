scenario: a fix for a failing stable is promoted by a 5-minute query by `{{deployment}}`, ignoring the old version's errors
source: an alert's query, with its fixed window, as the limit of a release during an incident
base: [deployment, service-numeric-target, httproute]
with:
  interval: 1m
  metrics: |
    - name: errors
      query: |
        sum(rate(http_requests_total{workload="{{deployment}}", code=~"5.."}[5m]))
        / sum(rate(http_requests_total{workload="{{deployment}}"}[5m]))
      max: 0.05
users: httproute/web
relabel:
  - { source_labels: [pod], regex: "(.+)-[^-]+-[^-]+", target_label: workload }
ends: promoted completed
rules: [query-stable-beyond-threshold]
hides: [was not analysed]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: web
          image: "ghcr.io/acme/web:1-bad50"
          ports: [{ name: http, containerPort: 8080 }]
