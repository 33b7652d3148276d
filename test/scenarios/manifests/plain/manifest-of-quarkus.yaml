scenario: a Quarkus manifest with version labels and a build timestamp is promoted without `image`
source: https://github.com/quarkusio/quarkus/pull/7501
base: [auto-metrics]
with:
  manifest: target/kubernetes/kubernetes.yml
files:
  target/kubernetes/kubernetes.yml: |
    ---
    apiVersion: v1
    kind: Service
    metadata: { name: web }
    spec:
      selector: { app.kubernetes.io/name: web }
      ports: [{ name: http, port: 80, targetPort: http }]
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app.kubernetes.io/name: web } }
      template:
        metadata:
          labels: { app.kubernetes.io/name: web, app.kubernetes.io/version: 2.0.0-SNAPSHOT, app.kubernetes.io/managed-by: quarkus }
          annotations:
            app.quarkus.io/build-timestamp: 2026-03-02 - 10:15:00 +0000
        spec:
          containers:
            - name: web
              image: ghcr.io/acme/web:2.0.0-SNAPSHOT
              ports: [{ name: http, containerPort: 8080 }]
              imagePullPolicy: Always
              env:
                - { name: KUBERNETES_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/name: web } }
  template:
    metadata:
      labels: { app.kubernetes.io/name: web, app.kubernetes.io/version: "1" }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app.kubernetes.io/name: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
