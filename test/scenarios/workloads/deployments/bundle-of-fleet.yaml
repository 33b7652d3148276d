scenario: a Deployment that Rancher's Fleet has made from a chart
source: Rancher, a chart by Continuous Delivery
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: ingress/web
ends: promoted completed
shows: ['helm upgrade']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, labels: { app.kubernetes.io/managed-by: Helm, objectset.rio.cattle.io/hash: 5f3a }, annotations: { meta.helm.sh/release-name: shop-web, meta.helm.sh/release-namespace: shop, objectset.rio.cattle.io/id: default-shop-web } }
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
metadata: { name: web }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
