scenario: a server scraped through a second Service is promoted with a copy of that Service, and the report names its worker
source: goauthentik/helm, charts/authentik
base: [auto-metrics]
with:
  image: ghcr.io/acme/web:2
  deployment: web-server
  route: nginx/web-server
users: ingress/web-server
ends: promoted completed
rules: [helm-managed, image-worker-left-behind, preset-auto-selected, router-end-of-life]
shows: [Service shop/web-server-metrics-canary, web-worker]
hides: [PodMonitor]
---
apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {key: made-up-4410}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web-server
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  revisionHistoryLimit: 3
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: server}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: server, helm.sh/chart: web-1.4.0,
        app.kubernetes.io/version: 1.0.0, app.kubernetes.io/managed-by: Helm, app.kubernetes.io/part-of: web}
      annotations: {checksum/config: 4f2a9c1d}
    spec:
      containers:
      - name: server
        image: ghcr.io/acme/web:1
        ports:
        - {name: http, containerPort: 9000}
        - {name: https, containerPort: 9443}
        - {name: metrics, containerPort: 9300}
        readinessProbe:
          httpGet: {path: /ready, port: 9000}
          initialDelaySeconds: 5
        args: [server]
        envFrom:
        - secretRef: {name: web}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              labelSelector:
                matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: server}
              topologyKey: kubernetes.io/hostname
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web-worker
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: worker}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: worker, helm.sh/chart: web-1.4.0,
        app.kubernetes.io/version: 1.0.0, app.kubernetes.io/managed-by: Helm, app.kubernetes.io/part-of: web}
    spec:
      containers:
      - name: worker
        image: ghcr.io/acme/web:1
        ports:
        - {name: http, containerPort: 9000}
        - {name: metrics, containerPort: 9300}
        args: [worker]
---
apiVersion: v1
kind: Service
metadata:
  name: web-server
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: server, helm.sh/chart: web-1.4.0,
    app.kubernetes.io/version: 1.0.0, app.kubernetes.io/managed-by: Helm, app.kubernetes.io/part-of: web}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: server}
  ports:
  - {name: http, port: 80, targetPort: 9000}
  - {name: https, port: 443, targetPort: 9443}
---
apiVersion: v1
kind: Service
metadata:
  name: web-server-metrics
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: server-metrics, helm.sh/chart: web-1.4.0,
    app.kubernetes.io/version: 1.0.0, app.kubernetes.io/managed-by: Helm, app.kubernetes.io/part-of: web}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: server}
  ports:
  - {name: metrics, port: 9300, targetPort: metrics}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web-server}
spec:
  minAvailable: 0
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: server}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web-server
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  ingressClassName: nginx
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web-server
            port: {number: 80}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: web-server}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: server-metrics}
  namespaceSelector:
    matchNames: [shop]
  endpoints:
  - {port: metrics}
