scenario: a bad version is rolled back when its Istio route, DestinationRule and policy use older API versions
source: kubeflow/pipelines, manifests/kustomize/base/installs/multi-user/istio-authorization-config.yaml
base: [auto-metrics]
with:
  image: registry.example/web:2-bad50
  deployment: shop-web
  namespace: shop
  interval: 30s
users: virtualservice/shop-web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop-web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: shop-web, app.kubernetes.io/component: pipelines}
  template:
    metadata:
      labels: {app: shop-web, app.kubernetes.io/component: pipelines}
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
  selector: {app: shop-web, app.kubernetes.io/component: pipelines}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: security.istio.io/v1beta1
kind: AuthorizationPolicy
metadata: {name: shop-web}
spec:
  selector:
    matchLabels: {app: shop-web}
  rules:
  - from:
    - source:
        namespaces: [istio-system]
  - when:
    - key: request.headers[x-user]
      notValues: ['*']
---
apiVersion: networking.istio.io/v1alpha3
kind: DestinationRule
metadata: {name: shop-web}
spec:
  host: shop-web
  trafficPolicy:
    tls: {mode: ISTIO_MUTUAL}
---
apiVersion: networking.istio.io/v1alpha3
kind: VirtualService
metadata: {name: shop-web}
spec:
  gateways: [edge]
  hosts: ['*']
  http:
  - match:
    - uri: {prefix: /runs}
    timeout: 300s
    route:
    - destination:
        host: shop-web
        port: {number: 80}
