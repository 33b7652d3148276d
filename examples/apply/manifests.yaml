# The whole app. The workflow sets the image tag in this file, and applies it.
# The canary reads its own copy when this changes.
apiVersion: v1
kind: ConfigMap
metadata: { name: checkout, namespace: shop }
data:
  PAGE_SIZE: "20"
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: checkout, namespace: shop }
spec:
  replicas: 3
  selector:
    matchLabels: { app: checkout }
  template:
    metadata:
      labels: { app: checkout }
      # Prometheus scrapes the canary's pods too: they are a copy of this template.
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8080"
    spec:
      containers:
        - name: checkout
          image: ghcr.io/acme/checkout:1.4.1
          envFrom:
            - configMapRef: { name: checkout }
          ports:
            - { name: http, containerPort: 8080 }
          readinessProbe:
            httpGet: { path: /healthz, port: http }
          # A terminating pod keeps serving until the proxies have removed it. Needs Kubernetes 1.30.
          lifecycle:
            preStop:
              sleep: { seconds: 5 }
          resources:
            requests: { cpu: 100m, memory: 128Mi }
---
apiVersion: v1
kind: Service
metadata: { name: checkout, namespace: shop }
spec:
  selector: { app: checkout }
  ports:
    - { name: http, port: 80, targetPort: http }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: checkout, namespace: shop }
spec:
  parentRefs:
    - name: web # your Gateway; add `namespace` if it is in another one
  hostnames: [checkout.example.com]
  rules:
    # The action adds the canary as a second backend, and removes it at the end.
    - backendRefs:
        - { name: checkout, port: 80 }
---
# Updated after the canary has passed. It never gets a canary.
apiVersion: apps/v1
kind: Deployment
metadata: { name: worker, namespace: shop }
spec:
  replicas: 1
  selector:
    matchLabels: { app: worker }
  template:
    metadata:
      labels: { app: worker }
    spec:
      containers:
        - name: worker
          image: ghcr.io/acme/checkout:1.4.1
          args: [work]
          envFrom:
            - configMapRef: { name: checkout }
---
# Runs before the canary. Stable keeps serving, so the schema must work with both versions.
apiVersion: batch/v1
kind: Job
metadata: { name: migrate, namespace: shop }
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: migrate
          image: ghcr.io/acme/checkout:1.4.1
          args: [migrate]
