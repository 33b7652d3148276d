scenario: a bad version of an authentication proxy with a metrics port is rolled back
source: oauth2-proxy/manifests, helm/oauth2-proxy/templates/deployment.yaml
base: [auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
  deployment: web
users: ingress/web
ends: rolled-back metric-failed
rules: [helm-managed, preset-auto-selected, router-end-of-life]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
---
apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {key: made-up-4410}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data: {MODE: live}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: v1,
        app.kubernetes.io/managed-by: Helm, app: web, app.kubernetes.io/component: authentication-proxy, app.kubernetes.io/part-of: web}
      annotations: {checksum/config: ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34ab12cd34}
    spec:
      containers:
      - name: web
        image: ghcr.io/acme/web:1
        ports:
        - {name: http, containerPort: 4180}
        - {name: metrics, containerPort: 44180}
        env:
        - name: CLIENT
          valueFrom:
            secretKeyRef: {name: web, key: key}
      volumes:
      - name: config
        configMap: {name: web}
      serviceAccountName: web
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, helm.sh/chart: web-1.4.0, app.kubernetes.io/version: v1,
    app.kubernetes.io/managed-by: Helm, app: web, app.kubernetes.io/component: authentication-proxy, app.kubernetes.io/part-of: web}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
  ports:
  - {name: http, port: 80, targetPort: http, appProtocol: http}
  - {name: metrics, port: 44180, targetPort: metrics, appProtocol: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  ingressClassName: nginx
  rules:
  - host: shop.example
    http:
      paths:
      - path: /
        pathType: ImplementationSpecific
        backend:
          service:
            name: web
            port: {number: 80}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec:
  minAvailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: web}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop}
  endpoints:
  - {port: metrics}
  jobLabel: web
  namespaceSelector:
    matchNames: [shop]
