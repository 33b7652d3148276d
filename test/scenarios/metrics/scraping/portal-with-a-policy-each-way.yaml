scenario: a chart with separate ingress and egress NetworkPolicies and a monitor that selects by all labels is promoted
source: backstage/charts, charts/backstage
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: nginx/web
ends: promoted completed
rules: [helm-managed, router-end-of-life]
shows: [NetworkPolicy]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data: {MODE: live}
---
apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {key: made-up-4410}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: portal, helm.sh/chart: web-1.4.0,
    app.kubernetes.io/version: 1.0.0, app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: portal}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: portal, helm.sh/chart: web-1.4.0,
        app.kubernetes.io/version: 1.0.0, app.kubernetes.io/managed-by: Helm}
      annotations: {checksum/config: 4f2a9c1d}
    spec:
      containers:
      - name: backend
        image: ghcr.io/acme/web:1
        ports:
        - {name: backend, containerPort: 7007}
        readinessProbe:
          httpGet: {path: /ready, port: 7007}
          initialDelaySeconds: 0
        env:
        - name: TOKEN
          valueFrom:
            secretKeyRef: {name: web, key: key}
        command: [node, packages/backend]
      serviceAccountName: default
      volumes:
      - name: config
        configMap: {name: web}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: portal, helm.sh/chart: web-1.4.0,
    app.kubernetes.io/version: 1.0.0, app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  sessionAffinity: None
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: portal}
  ports:
  - {name: http-backend, port: 7007, targetPort: backend}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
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
            name: web
            port: {number: 7007}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web-egress}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: portal}
  policyTypes: [Egress]
  egress:
  - ports:
    - {port: 53, protocol: UDP}
    - {port: 53, protocol: TCP}
  - to:
    - namespaceSelector: {}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: portal}
  policyTypes: [Ingress]
  ingress:
  - from:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: ingress-nginx}
    ports:
    - {port: 7007}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: portal}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: web}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/component: portal, helm.sh/chart: web-1.4.0,
      app.kubernetes.io/version: 1.0.0, app.kubernetes.io/managed-by: Helm}
  namespaceSelector:
    matchNames: [shop]
  endpoints:
  - {port: http-backend, path: /metrics}
