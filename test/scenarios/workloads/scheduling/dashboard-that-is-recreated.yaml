scenario: a single-pod Kibana chart with the Recreate strategy is rejected, and the error suggests RollingUpdate
source: elastic/helm-charts, kibana/templates/deployment.yaml
with:
  image: docker.elastic.co/kibana/kibana:8.5.2
  deployment: logs-kibana
users: ingress/logs-kibana
ends: rejected unsafe-strategy
rules: [strategy-recreate, helm-managed, router-end-of-life]
shows: [RollingUpdate, "503"]
hides: ["allow: Recreate"]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: logs-kibana
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: logs, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 1
  strategy: { type: Recreate }
  selector: { matchLabels: { app: kibana, release: logs } }
  template:
    metadata: { labels: { app: kibana, release: logs } }
    spec:
      serviceAccount: kibana
      containers:
        - name: kibana
          image: docker.elastic.co/kibana/kibana:8.5.1
          ports: [{ containerPort: 5601 }]
          readinessProbe: { exec: { command: [sh, -c, 'curl --fail "localhost:5601${path}"'] } }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: kibana }
---
apiVersion: v1
kind: Service
metadata: { name: logs-kibana }
spec:
  selector: { app: kibana, release: logs }
  ports: [{ name: http, port: 5601, targetPort: 5601 }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: logs-kibana }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: logs-kibana, port: { number: 5601 } } }
