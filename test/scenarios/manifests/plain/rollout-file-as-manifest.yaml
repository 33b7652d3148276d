scenario: a manifest that still has a Rollout in place of the Deployment is refused with its kind
source: https://github.com/argoproj/argo-rollouts/issues/430
with:
  image: registry.example/web:2
  deployment: web
  manifest: k8s/web.yaml
  metrics: |
    - preset: auto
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
shows: ["k8s/web.yaml", "Rollout"]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 4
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
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
spec:
  ingressClassName: nginx
  rules:
    - host: web.example
      http:
        paths:
          - { path: "/", pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }
