scenario: a manifest with a placeholder image, a Service and a PodDisruptionBudget is promoted with the built image
source: https://github.com/jmhodges/howsmyssl/pull/1094
base: [deployment, service, httproute]
with:
  manifest: k8s/deployment.yaml
  image: ghcr.io/acme/web@sha256:2f1d5c0b7a3e9d8c6b4a2f1e0d9c8b7a6f5e4d3c2b1a09f8e7d6c5b4a3f2e1d0
files:
  k8s/deployment.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web, status: ok, version: "1" } }
      template:
        metadata: { labels: { app: web, status: ok, version: "1" } }
        spec: { containers: [{ name: web, image: __IMAGE__, ports: [{ name: http, containerPort: 8080 }] }] }
    ---
    apiVersion: v1
    kind: Service
    metadata: { name: web }
    spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
    ---
    apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: { name: web }
    spec: { maxUnavailable: 1, selector: { matchLabels: { app: web } } }
ends: promoted completed
rules: [manifest-uncompared-objects]
---
kind: Deployment
spec:
  selector: { matchLabels: { status: ok, version: "1" } }
  template:
    metadata: { labels: { status: ok, version: "1" } }
