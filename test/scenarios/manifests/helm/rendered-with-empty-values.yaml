scenario: a chart with empty values, re-rendered with the same image, ends as unchanged
source: prometheus-community/helm-charts, charts/prometheus-pushgateway/templates/deployment.yaml
with:
  manifest: rendered.yaml
  route: replicas
files:
  rendered.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: pushgateway }
    spec:
      replicas: 1
      selector: { matchLabels: { app: prometheus-pushgateway, release: shop } }
      template:
        metadata: { labels: { app: prometheus-pushgateway, release: shop }, annotations: {} }
        spec:
          volumes: [{ name: storage-volume, emptyDir: {} }]
          containers:
            - name: pushgateway
              image: "prom/pushgateway:v1.9.0"
              ports: [{ name: metrics, containerPort: 9091, protocol: TCP }]
              readinessProbe: { httpGet: { path: /-/ready, port: 9091 }, initialDelaySeconds: 10, timeoutSeconds: 10 }
              resources: {}
              volumeMounts: [{ name: storage-volume, mountPath: /data, subPath: "" }]
ends: unchanged already-running
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: pushgateway }
spec:
  replicas: 1
  selector: { matchLabels: { app: prometheus-pushgateway, release: shop } }
  template:
    metadata: { labels: { app: prometheus-pushgateway, release: shop }, annotations: {} }
    spec:
      volumes: [{ name: storage-volume, emptyDir: {} }]
      containers:
        - name: pushgateway
          image: "prom/pushgateway:v1.9.0"
          ports: [{ name: metrics, containerPort: 9091, protocol: TCP }]
          readinessProbe: { httpGet: { path: /-/ready, port: 9091 }, initialDelaySeconds: 10, timeoutSeconds: 10 }
          resources: {}
          volumeMounts: [{ name: storage-volume, mountPath: /data, subPath: "" }]
---
apiVersion: v1
kind: Service
metadata: { name: pushgateway }
spec: { selector: { app: prometheus-pushgateway, release: shop }, ports: [{ name: http, port: 9091 }] }
