scenario: an Ingress of Azure's Application Gateway is refused with what works there
source: AKS, with its add-on for Application Gateway
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: service/web
ends: rejected route-not-found
shows: ['azure-application-gateway', 'HTTPRoute', 'route: replicas']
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
metadata: { name: web, annotations: { appgw.ingress.kubernetes.io/backend-path-prefix: / } }
spec: { ingressClassName: azure-application-gateway, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
