scenario: a release through an ingress-nginx Ingress with a gRPC backend is promoted
source: https://github.com/kubernetes-sigs/ingress2gateway/pull/286
base: [deployment]
users: ingress/web
ends: promoted completed
rules: [router-end-of-life]
---
kind: Deployment
spec:
  template:
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: grpc, containerPort: 50051 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: grpc }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web, annotations: { nginx.ingress.kubernetes.io/backend-protocol: GRPC, nginx.ingress.kubernetes.io/ssl-redirect: "true" } }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
