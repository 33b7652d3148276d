scenario: an app that an Ingress elsewhere reaches by an ExternalName is refused with the way that is left
source: https://github.com/kubernetes/kubernetes/issues/17088
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: service/web
ends: rejected route-not-found
shows: ['route: replicas']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: v1
kind: Service
metadata: { name: web, namespace: edge }
spec: { type: ExternalName, externalName: web.shop.svc.cluster.local }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, namespace: edge }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
