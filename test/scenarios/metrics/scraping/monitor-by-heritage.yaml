scenario: a Docker registry whose ServiceMonitor selects by the `heritage` label is promoted
source: twuni/docker-registry.helm, templates/deployment.yaml
base: [auto-metrics]
with:
  image: registry:3.0.1
  deployment: web
users: ingress/web
ends: promoted completed
rules: [helm-managed, preset-auto-selected, router-end-of-life]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data: {MODE: live}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app: web, release: shop, app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  minReadySeconds: 5
  selector:
    matchLabels: {app: web, release: shop}
  template:
    metadata:
      labels: {app: web, release: shop}
      annotations: {checksum/config: ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34}
    spec:
      containers:
      - name: web
        image: registry:3.0.0
        ports:
        - {containerPort: 5000}
        - {name: http-metrics, containerPort: 5001}
      volumes:
      - name: config
        configMap: {name: web}
      serviceAccountName: web
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app: web, release: shop, heritage: Helm, chart: web-3.0.0}
spec:
  selector: {app: web, release: shop}
  ports:
  - {name: http-5000, port: 5000, targetPort: 5000}
  - {name: http-metrics, port: 5001, targetPort: 5001}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  ingressClassName: nginx
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 5000}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: web}
spec:
  selector:
    matchLabels: {app: web, release: shop, heritage: Helm}
  endpoints:
  - {port: http-metrics}
