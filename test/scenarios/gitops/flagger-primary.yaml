scenario: Flagger's primary Deployment is rejected, and the error names the Canary that owns it
source: https://github.com/fluxcd/flagger/issues/243
with:
  image: ghcr.io/acme/podinfo:2
  deployment: podinfo-primary
users: httproute/podinfo
ends: rejected owned-by-controller
rules: [controller-owns-stable]
shows: [Canary podinfo]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: podinfo }
spec:
  replicas: 0
  selector: { matchLabels: { app: podinfo } }
  template:
    metadata: { labels: { app: podinfo } }
    spec:
      containers: [{ name: podinfo, image: "ghcr.io/acme/podinfo:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: podinfo-primary, ownerReferences: [{ apiVersion: flagger.app/v1beta1, kind: Canary, name: podinfo, uid: 7d1f3a52-0000-4000-8000-000000000002, controller: true, blockOwnerDeletion: true }] }
spec:
  replicas: 2
  selector: { matchLabels: { app: podinfo-primary } }
  template:
    metadata: { labels: { app: podinfo-primary } }
    spec:
      containers: [{ name: podinfo, image: "ghcr.io/acme/podinfo:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: podinfo, ownerReferences: [{ apiVersion: flagger.app/v1beta1, kind: Canary, name: podinfo, uid: 7d1f3a52-0000-4000-8000-000000000002, controller: true, blockOwnerDeletion: true }] }
spec: { selector: { app: podinfo-primary }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: v1
kind: Service
metadata: { name: podinfo-canary, ownerReferences: [{ apiVersion: flagger.app/v1beta1, kind: Canary, name: podinfo, uid: 7d1f3a52-0000-4000-8000-000000000002, controller: true, blockOwnerDeletion: true }] }
spec: { selector: { app: podinfo }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: v1
kind: Service
metadata: { name: podinfo-primary, ownerReferences: [{ apiVersion: flagger.app/v1beta1, kind: Canary, name: podinfo, uid: 7d1f3a52-0000-4000-8000-000000000002, controller: true, blockOwnerDeletion: true }] }
spec: { selector: { app: podinfo-primary }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: podinfo }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: podinfo-primary, port: 80, weight: 100 }, { name: podinfo-canary, port: 80, weight: 0 }]
