scenario: "the Recreate strategy is rejected with `route: replicas`, even with `allow: Recreate`"
source: jupyterhub/zero-to-jupyterhub-k8s, jupyterhub/templates/proxy/deployment.yaml
base: [auto-metrics]
with:
  image: registry.example/web:2
  deployment: proxy
  namespace: shop
  service: proxy-public
  route: replicas
  allow: Recreate
users: service/proxy-public
ends: rejected unsafe-strategy
rules: [strategy-recreate, allow-unused, helm-managed, preset-auto-selected]
shows: [Recreate]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: proxy
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: notebooks, component: proxy, release: shop}
  template:
    metadata:
      labels: {app: notebooks, component: proxy, release: shop}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8000}
        - {name: api, containerPort: 8001}
---
apiVersion: v1
kind: Service
metadata: {name: proxy-public}
spec:
  selector: {component: proxy, release: shop}
  ports:
  - {name: http, port: 80, targetPort: http}
  type: LoadBalancer
---
apiVersion: v1
kind: Service
metadata: {name: proxy-api}
spec:
  selector: {component: proxy, release: shop}
  ports:
  - {port: 8001, targetPort: api}
