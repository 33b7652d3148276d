scenario: an Ingress without a class, which Traefik serves on k3s, is refused with what works there
source: k3s, which comes with Traefik
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: service/web
ends: rejected route-not-found
shows: ['served by Traefik', 'IngressRoute', 'route: replicas']
hides: ['`nginx/web`']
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
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, managedFields: [{ manager: traefik, operation: Update, apiVersion: networking.k8s.io/v1, fieldsType: FieldsV1, subresource: status, fieldsV1: { "f:status": { "f:loadBalancer": { "f:ingress": {} } } } }] }
spec: { rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
