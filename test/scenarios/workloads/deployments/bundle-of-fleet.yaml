scenario: a Deployment that Rancher Fleet installed from a chart is promoted, with a warning about `helm upgrade`
source: Rancher, a chart by Continuous Delivery
base: [deployment, service]
users: ingress/web
ends: promoted completed
rules: [helm-managed, router-end-of-life]
shows: ['helm upgrade']
---
kind: Deployment
metadata: { labels: { app.kubernetes.io/managed-by: Helm, objectset.rio.cattle.io/hash: 5f3a }, annotations: { meta.helm.sh/release-name: shop-web, meta.helm.sh/release-namespace: shop, objectset.rio.cattle.io/id: default-shop-web } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { ingressClassName: nginx, rules: [{ host: web.example.com, http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] } }] }
