scenario: a Service that selects a component label that no pod has is rejected, and the error names the label
source: https://github.com/devops-ia/helm-opencti/issues/258
with:
  image: registry.example/web:2
  deployment: shop-web
  namespace: shop
  route: nginx/shop-web
ends: rejected service-not-found
rules: [service-none-found]
shows: [shop-web, web.component]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-web
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, web.component: frontend}
  template:
    metadata:
      labels: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, web.component: frontend}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: shop-web}
spec:
  selector: {app.kubernetes.io/name: web, app.kubernetes.io/instance: shop, web.component: server}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop-web}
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
            name: shop-web
            port: {number: 80}
