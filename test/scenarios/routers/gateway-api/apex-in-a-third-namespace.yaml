scenario: a Linkerd HTTPRoute in its apex Service's namespace is rejected as not found when `route` omits the namespace
source: https://github.com/linkerd/linkerd2/issues/12830
with:
  image: registry.example/app:2
  deployment: app-1
  route: httproute/traffic-split
ends: rejected route-not-found
rules: [route-missing]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: app-1}
spec:
  replicas: 2
  selector:
    matchLabels: {app: app-1}
  template:
    metadata:
      labels: {app: app-1}
      annotations: {linkerd.io/inject: enabled}
    spec:
      containers:
      - name: app-1
        image: registry.example/app:1
        ports:
        - {containerPort: 80}
---
apiVersion: v1
kind: Service
metadata: {name: app-1}
spec:
  selector: {app: app-1}
  ports:
  - {name: http, port: 80, targetPort: 80}
---
apiVersion: v1
kind: Namespace
metadata: {name: apex}
---
apiVersion: v1
kind: Service
metadata: {name: traffic-split, namespace: apex}
spec:
  ports:
  - {name: external, port: 80}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: traffic-split, namespace: apex}
spec:
  parentRefs:
  - {group: '', kind: Service, name: traffic-split, port: 80}
  rules:
  - backendRefs:
    - {name: app-1, namespace: shop, port: 80, weight: 50}
    - {name: app-2, namespace: other, port: 80, weight: 50}
