scenario: an AnalysisTemplate with a Job in it, named as the Job of a check, is refused with its kind
source: https://github.com/argoproj/argo-rollouts/issues/774
with:
  image: registry.example/web:2
  deployment: web
  strategy: blue-green
  keep-stable: 30s
  checks: |
    - job: k8s/smoke.yaml
      at: start
  metrics: |
    - preset: auto
files:
  k8s/smoke.yaml: |
    apiVersion: argoproj.io/v1alpha1
    kind: AnalysisTemplate
    metadata:
      name: smoke
    spec:
      metrics:
        - name: smoke
          provider:
            job:
              spec:
                backoffLimit: 0
                template:
                  spec:
                    restartPolicy: Never
                    containers: [{ name: smoke, image: "registry.example/smoke:1" }]
users: httproute/web
ends: rejected invalid-config
shows: ["k8s/smoke.yaml", "AnalysisTemplate"]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 2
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
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: web
spec:
  parentRefs: [{ name: web }]
  hostnames: [shop.example]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
