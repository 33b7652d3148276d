scenario: a leftover Argo Rollouts Service with the canary's name is rejected, and the error shows how to delete it
source: https://github.com/argoproj/argo-rollouts/issues/3372
base: [auto-metrics]
with:
  image: nginx:1.25.2
  deployment: site
  service: site
  promote-at: last-step
  weights: 25, 75
users: ingress/site
ends: rejected object-exists
rules: [canary-name-taken]
shows: [delete service site-canary]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: site }
spec:
  replicas: 4
  strategy: { rollingUpdate: { maxUnavailable: 0 } }
  selector: { matchLabels: { app: site } }
  template:
    metadata: { labels: { app: site } }
    spec:
      containers:
        - name: site
          image: "nginx:1.25.1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: site }
spec: { selector: { app: site }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: site-canary }
spec: { selector: { app: site }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: site }
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: site, port: { number: 80 } } } }] }
