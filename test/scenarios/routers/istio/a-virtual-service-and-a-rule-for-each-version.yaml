scenario: when each version has its own VirtualService and DestinationRule for one host, only the released one is split
source: https://github.com/istio/istio/issues/22997
with:
  image: registry.example/svc-a:v1-1.1
  deployment: svc-a-v1-1
ends: promoted completed
rules: [service-split-by-subset]
shows:
- virtualservice/svc-a-v1-1
hides:
- virtualservice/svc-a-v1-0
---
apiVersion: v1
kind: Service
metadata: {name: svc-a}
spec:
  selector: {app: svc-a}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: svc-a-v1-0}
spec:
  replicas: 2
  selector:
    matchLabels: {app: svc-a, version: v1-0}
  template:
    metadata:
      labels: {app: svc-a, version: v1-0}
    spec:
      containers:
      - name: svc-a
        image: registry.example/svc-a:v1-0
        ports:
        - {containerPort: 8080}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: svc-a-v1-0}
spec:
  hosts: [svc-a.example.com]
  gateways: [public, mesh]
  http:
  - match:
    - uri: {prefix: /v1-0}
    route:
    - destination: {host: svc-a, subset: v1-0}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: svc-a-v1-0}
spec:
  host: svc-a
  subsets:
  - name: v1-0
    labels: {version: v1-0}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: svc-a-v1-1}
spec:
  replicas: 2
  selector:
    matchLabels: {app: svc-a, version: v1-1}
  template:
    metadata:
      labels: {app: svc-a, version: v1-1}
    spec:
      containers:
      - name: svc-a
        image: registry.example/svc-a:v1-1
        ports:
        - {containerPort: 8080}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: svc-a-v1-1}
spec:
  hosts: [svc-a.example.com]
  gateways: [public, mesh]
  http:
  - match:
    - uri: {prefix: /v1-1}
    route:
    - destination: {host: svc-a, subset: v1-1}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: svc-a-v1-1}
spec:
  host: svc-a
  subsets:
  - name: v1-1
    labels: {version: v1-1}
