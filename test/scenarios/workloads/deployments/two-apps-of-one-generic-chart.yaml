scenario: when two apps share a chart and its name label, one is promoted and the other is left alone
source: gimlet-io/onechart, charts/onechart
base: [auto-metrics]
with:
  image: ghcr.io/acme/web:2
  deployment: web
users: ingress/web
ends: promoted completed
rules: [helm-managed, preset-auto-selected, router-end-of-life]
hides: [blog]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app.kubernetes.io/name: anychart, app.kubernetes.io/instance: web, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {gimlet.io/git-sha: 4f2a9c1, gimlet.io/git-repository: acme/web, meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 3
  selector:
    matchLabels: {app.kubernetes.io/name: anychart, app.kubernetes.io/instance: web}
  template:
    metadata:
      labels: {app.kubernetes.io/name: anychart, app.kubernetes.io/instance: web}
      annotations: {checksum/config: 4f2a9c1d, gimlet.io/git-sha: 4f2a9c1, gimlet.io/git-repository: acme/web}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:1
        ports:
        - {name: http, containerPort: 80}
        readinessProbe:
          httpGet: {path: /ready, port: 80}
          initialDelaySeconds: 0
        resources:
          requests: {cpu: 200m, memory: 200Mi}
          limits: {cpu: 200m, memory: 200Mi}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app.kubernetes.io/name: anychart, app.kubernetes.io/instance: web, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {gimlet.io/git-sha: 4f2a9c1, gimlet.io/git-repository: acme/web, meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  selector: {app.kubernetes.io/name: anychart, app.kubernetes.io/instance: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations: {gimlet.io/git-sha: 4f2a9c1, gimlet.io/git-repository: acme/web, meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
  labels: {app.kubernetes.io/managed-by: Helm}
spec:
  ingressClassName: nginx
  tls:
  - hosts: [web.example]
    secretName: web-tls
  rules:
  - host: web.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: web
            port: {number: 80}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: web}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: anychart, app.kubernetes.io/instance: web}
  namespaceSelector:
    matchNames: [shop]
  endpoints:
  - port: http
    interval: 60s
    params:
      format: [prometheus]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec:
  minAvailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: anychart, app.kubernetes.io/instance: web}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: blog
  labels: {app.kubernetes.io/name: anychart, app.kubernetes.io/instance: blog, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {gimlet.io/git-sha: 4f2a9c1, gimlet.io/git-repository: acme/blog, meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: anychart, app.kubernetes.io/instance: blog}
  template:
    metadata:
      labels: {app.kubernetes.io/name: anychart, app.kubernetes.io/instance: blog}
      annotations: {checksum/config: 4f2a9c1d, gimlet.io/git-sha: 4f2a9c1, gimlet.io/git-repository: acme/blog}
    spec:
      containers:
      - name: blog
        image: ghcr.io/acme/blog:1
        ports:
        - {name: http, containerPort: 80}
        readinessProbe:
          httpGet: {path: /ready, port: 80}
          initialDelaySeconds: 0
        resources:
          requests: {cpu: 200m, memory: 200Mi}
          limits: {cpu: 200m, memory: 200Mi}
---
apiVersion: v1
kind: Service
metadata:
  name: blog
  labels: {app.kubernetes.io/name: anychart, app.kubernetes.io/instance: blog, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: 1.0.0,
    app.kubernetes.io/managed-by: Helm}
  annotations: {gimlet.io/git-sha: 4f2a9c1, gimlet.io/git-repository: acme/blog, meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  selector: {app.kubernetes.io/name: anychart, app.kubernetes.io/instance: blog}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: blog
  annotations: {gimlet.io/git-sha: 4f2a9c1, gimlet.io/git-repository: acme/blog, meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
  labels: {app.kubernetes.io/managed-by: Helm}
spec:
  ingressClassName: nginx
  tls:
  - hosts: [blog.example]
    secretName: blog-tls
  rules:
  - host: blog.example
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: blog
            port: {number: 80}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: blog}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: anychart, app.kubernetes.io/instance: blog}
  namespaceSelector:
    matchNames: [shop]
  endpoints:
  - port: http
    interval: 60s
    params:
      format: [prometheus]
