scenario: a Deployment with kube-monkey labels is promoted
source: https://github.com/fluxcd/flagger/issues/329
base: [deployment, service, httproute, auto-metrics]
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
---
kind: Deployment
metadata:
  labels: { kube-monkey/enabled: enabled, kube-monkey/identifier: web, kube-monkey/mtbf: "2", kube-monkey/kill-mode: fixed }
spec:
  template:
    metadata: { labels: { kube-monkey/enabled: enabled, kube-monkey/identifier: web } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
