scenario: an MLflow server whose ServiceMonitor is in Prometheus's namespace is promoted
source: https://github.com/community-charts/helm-charts/blob/HEAD/charts/mlflow/templates/servicemonitor.yaml
base: [auto-metrics]
with:
  image: registry.example/mlflow:2.2
  deployment: mlflow
users: ingress/mlflow
ends: promoted completed
rules: [preset-auto-selected, router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: mlflow}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: mlflow, app.kubernetes.io/instance: mlflow}
  template:
    metadata:
      labels: {app.kubernetes.io/name: mlflow, app.kubernetes.io/instance: mlflow}
    spec:
      containers:
      - name: mlflow
        image: registry.example/mlflow:2.1
        ports:
        - {name: http, containerPort: 5000}
---
apiVersion: v1
kind: Service
metadata:
  name: mlflow
  labels: {app.kubernetes.io/name: mlflow, app.kubernetes.io/instance: mlflow}
spec:
  selector: {app.kubernetes.io/name: mlflow, app.kubernetes.io/instance: mlflow}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: mlflow}
spec:
  ingressClassName: nginx
  rules:
  - host: app.example.com
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: mlflow
            port: {number: 80}
---
apiVersion: v1
kind: Namespace
metadata: {name: monitoring}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: mlflow, namespace: monitoring}
spec:
  jobLabel: mlflow
  namespaceSelector:
    matchNames: [shop]
  selector:
    matchLabels: {app.kubernetes.io/name: mlflow, app.kubernetes.io/instance: mlflow}
  endpoints:
  - {targetPort: http, path: /metrics}
