scenario: a manifest with an Argo Rollout instead of a Deployment is rejected, and the error names the kind
source: https://github.com/argoproj/argo-rollouts/issues/430
base: [deployment-own-registry, service, ingress, auto-metrics]
with:
  manifest: k8s/web.yaml
files:
  k8s/web.yaml: |
    apiVersion: argoproj.io/v1alpha1
    kind: Rollout
    metadata:
      name: web
    spec:
      replicas: 4
      strategy: { canary: { maxSurge: 25%, maxUnavailable: 0, stableService: web, canaryService: web-canary } }
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec:
          containers: [{ name: web, image: "registry.example/web:1", ports: [{ name: http, containerPort: 8080 }] }]
    ---
    apiVersion: v1
    kind: Service
    metadata:
      name: web
    spec:
      selector: { app: web }
      ports: [{ name: http, port: 80, targetPort: http }]
users: ingress/web
ends: rejected invalid-config
rules: [manifest-deployment-not-found]
shows: [k8s/web.yaml, Rollout]
---
kind: Deployment
spec:
  replicas: 4
---
kind: Ingress
spec:
  rules:
    - host: web.example
      http:
        paths:
          - { path: "/", pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
