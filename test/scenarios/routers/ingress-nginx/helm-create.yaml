scenario: the `helm create` chart, with an nginx Ingress and a database in the same release, is promoted
source: helm create web; helm install shop ./web --set ingress.enabled=true
with:
  image: ghcr.io/acme/web:1.17.0
  deployment: shop-web
users: ingress/shop-web
ends: promoted completed
rules: [router-end-of-life]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-web
  labels: { helm.sh/chart: web-0.1.0, app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/version: 1.16.0, app.kubernetes.io/managed-by: Helm }
spec:
  replicas: 1
  selector: { matchLabels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop } }
  template:
    metadata:
      labels: { helm.sh/chart: web-0.1.0, app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, app.kubernetes.io/version: 1.16.0, app.kubernetes.io/managed-by: Helm }
    spec:
      serviceAccountName: shop-web
      containers:
        - name: web
          image: ghcr.io/acme/web:1.16.0
          imagePullPolicy: IfNotPresent
          ports: [{ name: http, containerPort: 80, protocol: TCP }]
          livenessProbe: { httpGet: { path: /, port: http } }
          readinessProbe: { httpGet: { path: /, port: http } }
---
apiVersion: v1
kind: Service
metadata: { name: shop-web }
spec:
  type: ClusterIP
  selector: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop }
  ports: [{ port: 80, targetPort: http, protocol: TCP, name: http }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: shop-postgresql }
spec:
  serviceName: shop-postgresql-hl
  replicas: 1
  selector: { matchLabels: { app.kubernetes.io/name: postgresql, app.kubernetes.io/instance: shop } }
  template:
    metadata: { labels: { app.kubernetes.io/name: postgresql, app.kubernetes.io/instance: shop } }
    spec: { containers: [{ name: postgresql, image: "postgres:17", ports: [{ name: tcp-postgresql, containerPort: 5432 }] }] }
---
apiVersion: v1
kind: Service
metadata: { name: shop-postgresql-hl }
spec: { clusterIP: None, selector: { app.kubernetes.io/name: postgresql, app.kubernetes.io/instance: shop }, ports: [{ port: 5432, targetPort: tcp-postgresql }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: shop-web }
spec:
  ingressClassName: nginx
  rules: [{ host: chart-example.local, http: { paths: [{ path: /, pathType: ImplementationSpecific, backend: { service: { name: shop-web, port: { number: 80 } } } }] } }]
