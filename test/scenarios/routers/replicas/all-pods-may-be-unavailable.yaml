scenario: "`maxUnavailable` equal to `replicas` is rejected when the canary has fewer pods than stable"
source: aws-containers/retail-store-sample-app, src/ui/chart/templates/deployment.yaml
base: [auto-metrics]
with:
  image: ghcr.io/acme/ui:2
  deployment: ui
  route: replicas
  weights: '25'
users: service/ui
ends: rejected unsafe-strategy
rules: [strategy-max-unavailable, helm-managed, preset-auto-selected]
shows: [maxUnavailable]
hides: ["allow: maxUnavailable"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: ui, labels: { app.kubernetes.io/managed-by: Helm }, annotations: { meta.helm.sh/release-name: ui, meta.helm.sh/release-namespace: shop } }
spec:
  replicas: 3
  strategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 3 } }
  selector: { matchLabels: { app.kubernetes.io/name: ui, app.kubernetes.io/instance: ui, app.kubernetes.io/component: service, app.kubernetes.io/owner: retail-store } }
  template:
    metadata: { labels: { app.kubernetes.io/name: ui, app.kubernetes.io/instance: ui, app.kubernetes.io/component: service, app.kubernetes.io/owner: retail-store } }
    spec:
      containers:
        - name: ui
          image: "ghcr.io/acme/ui:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: ui }
spec: { type: LoadBalancer, selector: { app.kubernetes.io/name: ui, app.kubernetes.io/instance: ui, app.kubernetes.io/component: service, app.kubernetes.io/owner: retail-store }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
