# What the chart renders: helm template shop chart. Install the chart, not this file.
apiVersion: v1
kind: ConfigMap
metadata: { name: checkout }
data:
  PAGE_SIZE: "20"
---
apiVersion: v1
kind: Service
metadata: { name: checkout }
spec:
  selector: { app: checkout }
  ports:
    - { name: http, port: 80, targetPort: http }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: checkout }
spec:
  replicas: 3
  selector:
    matchLabels: { app: checkout }
  template:
    metadata:
      labels: { app: checkout }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8080"
    spec:
      containers:
        - name: checkout
          image: "ghcr.io/acme/checkout:1.4.1"
          envFrom:
            - configMapRef: { name: checkout }
          ports:
            - { name: http, containerPort: 8080 }
          readinessProbe:
            httpGet: { path: /healthz, port: http }
          lifecycle:
            preStop:
              sleep: { seconds: 5 }
          resources:
            requests: { cpu: 100m, memory: 128Mi }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: worker }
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
          image: "ghcr.io/acme/checkout:1.4.1"
          args: [work]
          envFrom:
            - configMapRef: { name: checkout }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: checkout }
spec:
  parentRefs:
    - name: web # your Gateway; add `namespace` if it is in another one
  hostnames: [checkout.example.com]
  rules:
    - backendRefs:
        - { name: checkout, port: 80 }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: migrate
          image: "ghcr.io/acme/checkout:1.4.1"
          args: [migrate]
