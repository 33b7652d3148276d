scenario: a ScaledObject that scales a Rollout of the same name is not that of the Deployment
source: https://github.com/kedacore/keda/issues/4344
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
hides: ['does not scale']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: { name: web }
spec:
  scaleTargetRef: { apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: web }
  minReplicaCount: 2
  maxReplicaCount: 200
  fallback: { failureThreshold: 3, replicas: 1 }
  triggers: [{ type: gcp-pubsub, metadata: { subscriptionName: archive } }]
