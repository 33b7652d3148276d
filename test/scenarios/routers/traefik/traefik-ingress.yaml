scenario: "an Ingress of class `traefik` is rejected, and the error suggests an IngressRoute or `route: replicas`"
source: k3s, which comes with Traefik
with:
  image: registry.example/blog:2
  deployment: blog
ends: rejected route-not-found
rules: [route-none-found]
shows: [Ingress blog, traefik, IngressRoute, "route: replicas"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: blog }
spec:
  replicas: 2
  selector: { matchLabels: { app: blog } }
  template:
    metadata: { labels: { app: blog } }
    spec:
      containers: [{ name: blog, image: "registry.example/blog:1", ports: [{ name: http, containerPort: 8080 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: blog }
spec: { selector: { app: blog }, ports: [{ port: 80, targetPort: http }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: blog }
spec: { ingressClassName: traefik, rules: [{ host: blog.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: blog, port: { number: 80 } } } }] } }] }
