scenario: kube-prometheus's Grafana, with its NetworkPolicy and ServiceMonitor, is promoted behind ingress-nginx
source: prometheus-operator/kube-prometheus, manifests/grafana-networkPolicy.yaml
base: [auto-metrics]
with:
  image: grafana/grafana:9.2.4
  deployment: grafana
users: ingress/grafana
ends: promoted completed
rules: [preset-auto-selected, router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: grafana }
spec:
  replicas: 1
  selector: { matchLabels: { app.kubernetes.io/component: grafana, app.kubernetes.io/name: grafana, app.kubernetes.io/part-of: kube-prometheus } }
  template:
    metadata: { labels: { app.kubernetes.io/component: grafana, app.kubernetes.io/name: grafana, app.kubernetes.io/part-of: kube-prometheus, app.kubernetes.io/version: 9.2.3 } }
    spec:
      containers:
        - name: grafana
          image: "grafana/grafana:9.2.3"
          ports: [{ name: http, containerPort: 3000 }]
---
apiVersion: v1
kind: Service
metadata: { name: grafana, labels: { app.kubernetes.io/component: grafana, app.kubernetes.io/name: grafana, app.kubernetes.io/part-of: kube-prometheus } }
spec: { selector: { app.kubernetes.io/component: grafana, app.kubernetes.io/name: grafana, app.kubernetes.io/part-of: kube-prometheus }, ports: [{ name: http, port: 3000, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: grafana }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: grafana, port: { name: http } } } }] }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: grafana }
spec:
  podSelector: { matchLabels: { app.kubernetes.io/component: grafana, app.kubernetes.io/name: grafana, app.kubernetes.io/part-of: kube-prometheus } }
  policyTypes: [Egress, Ingress]
  egress: [{}]
  ingress:
    - from: [{ podSelector: { matchLabels: { app.kubernetes.io/name: prometheus } } }, { namespaceSelector: {} }]
      ports: [{ port: 3000, protocol: TCP }]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: { name: grafana }
spec:
  selector: { matchLabels: { app.kubernetes.io/name: grafana } }
  endpoints: [{ port: http, interval: 15s }]
