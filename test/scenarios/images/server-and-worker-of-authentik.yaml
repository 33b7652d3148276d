scenario: a server that shares its image with a worker is promoted, and the report names the worker
source: https://github.com/goauthentik/helm/issues/7
with:
  image: ghcr.io/goauthentik/server:2026.8.2
  deployment: authentik-server
users: ingress/authentik-server
ends: promoted completed
rules: [image-worker-left-behind, router-end-of-life]
shows: [authentik-worker]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: authentik-server }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/name: authentik, app.kubernetes.io/instance: authentik, app.kubernetes.io/component: server } }
  template:
    metadata: { labels: { app.kubernetes.io/name: authentik, app.kubernetes.io/instance: authentik, app.kubernetes.io/component: server } }
    spec:
      containers: [{ name: authentik-server, image: "ghcr.io/goauthentik/server:2026.8.1", ports: [{ name: http, containerPort: 9000 }] }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: authentik-worker }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/name: authentik, app.kubernetes.io/instance: authentik, app.kubernetes.io/component: worker } }
  template:
    metadata: { labels: { app.kubernetes.io/name: authentik, app.kubernetes.io/instance: authentik, app.kubernetes.io/component: worker } }
    spec:
      containers: [{ name: authentik-worker, image: "ghcr.io/goauthentik/server:2026.8.1", ports: [{ name: http, containerPort: 9000 }, { name: metrics, containerPort: 9300 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: authentik-server }
spec: { selector: { app.kubernetes.io/name: authentik, app.kubernetes.io/instance: authentik, app.kubernetes.io/component: server }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: authentik-server }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: authentik-server, port: { number: 80 } } } }] } }] }
