scenario: a Deployment of a HelmRelease is refused with the way that goes with Flux
source: https://fluxcd.io/flux/components/helm/helmreleases/
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: httproute/web
ends: rejected owned-by-controller
shows: ['Flux HelmRelease shop/web', 'until: promotion']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, labels: { app.kubernetes.io/managed-by: Helm, helm.toolkit.fluxcd.io/name: web, helm.toolkit.fluxcd.io/namespace: shop }, annotations: { meta.helm.sh/release-name: web, meta.helm.sh/release-namespace: shop } }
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
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
