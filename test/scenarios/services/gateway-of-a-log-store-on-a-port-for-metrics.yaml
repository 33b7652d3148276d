scenario: a log gateway whose only port has `metrics` in its name is promoted
source: https://github.com/grafana/loki/pull/14127
base: [auto-metrics]
with:
  image: docker.io/acme/proxy:1.29-alpine
  deployment: logs-gateway
users: ingress/web
ends: promoted completed
rules: [helm-managed, pod-anti-affinity, preset-auto-selected, router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: logs-gateway
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: prod, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: logs, app.kubernetes.io/instance: prod, app.kubernetes.io/component: gateway}
  template:
    metadata:
      labels: {app.kubernetes.io/name: logs, app.kubernetes.io/instance: prod, app.kubernetes.io/component: gateway}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector:
              matchLabels: {app.kubernetes.io/component: gateway}
            topologyKey: kubernetes.io/hostname
      containers:
      - name: proxy
        image: docker.io/acme/proxy:1.27-alpine
        ports:
        - {name: http-metrics, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata:
  name: logs-gateway
  labels: {app.kubernetes.io/name: logs, app.kubernetes.io/instance: prod, app.kubernetes.io/component: gateway, prometheus.io/service-monitor: 'false'}
spec:
  selector: {app.kubernetes.io/name: logs, app.kubernetes.io/instance: prod, app.kubernetes.io/component: gateway}
  ports:
  - {name: http-metrics, port: 80, targetPort: http-metrics}
---
apiVersion: v1
kind: Service
metadata: {name: logs-members}
spec:
  clusterIP: None
  selector: {app.kubernetes.io/name: logs, app.kubernetes.io/instance: prod, app.kubernetes.io/part-of: members}
  ports:
  - {name: tcp, port: 7946}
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
            name: logs-gateway
            port: {number: 80}
