scenario: an unchanged manifest with `latest` is compared by digest and ends as unchanged, even after `rollout restart`
source: 5afe/safe-client-gateway, .github/workflows/deploy-k8s.yml
with:
  deployment: web
  manifest: deployment.yaml
  namespace: shop
files:
  deployment.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      replicas: 2
      selector:
        matchLabels: {app: web}
      template:
        metadata:
          labels: {app: web}
        spec:
          containers:
          - name: web
            image: ghcr.io/acme/web:latest
            ports:
            - {name: http, containerPort: 8080}
            envFrom:
            - secretRef: {name: web}
            imagePullPolicy: Always
ends: unchanged already-running
shows: [latest, 'sha256:']
hides: [image-mutable-tag]
---
apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {key: made-up-4410}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
      annotations: {kubectl.kubernetes.io/restartedAt: '2026-01-05T10:00:00Z'}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:latest
        ports:
        - {name: http, containerPort: 8080}
        envFrom:
        - secretRef: {name: web}
        imagePullPolicy: Always
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web}
spec:
  parentRefs:
  - {name: web}
  rules:
  - backendRefs:
    - {name: web, port: 80}
