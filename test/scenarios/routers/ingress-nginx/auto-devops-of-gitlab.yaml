scenario: a GitLab Auto DevOps Deployment whose Ingress class is an annotation is promoted
source: https://gitlab.com/gitlab-org/charts/auto-deploy-app/-/merge_requests/45
with:
  image: ghcr.io/acme/web:2
  deployment: production
users: ingress/production-auto-deploy
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: production }
spec:
  replicas: 2
  strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 1, maxUnavailable: 1 } }
  progressDeadlineSeconds: 2147483647
  revisionHistoryLimit: 2147483647
  selector: { matchLabels: { app: production, release: production, tier: web, track: stable } }
  template:
    metadata: { labels: { app: production, release: production, tier: web, track: stable }, annotations: { app.gitlab.com/app: acme-web, app.gitlab.com/env: production, checksum/application-secrets: "" } }
    spec:
      containers: [{ name: production, image: "ghcr.io/acme/web:1", ports: [{ name: web, containerPort: 5000 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: production-auto-deploy }
spec: { selector: { app: production, tier: web }, ports: [{ name: http, port: 5000, targetPort: 5000 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: production-auto-deploy, annotations: { kubernetes.io/ingress.class: nginx, kubernetes.io/tls-acme: "true", nginx.ingress.kubernetes.io/modsecurity-snippet: "" } }
spec: { rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: production-auto-deploy, port: { number: 5000 } } } }] } }] }
