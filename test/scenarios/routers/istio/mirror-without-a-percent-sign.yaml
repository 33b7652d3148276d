scenario: "`mirror: 50` without a percent sign is accepted for a VirtualService that routes to a subset"
source: https://github.com/servicemesher/istio-handbook/pull/214
base: [deployment-own-registry, service-numeric-target]
with:
  route: virtualservice/web
  mirror: '50'
  allow: repeated-requests
ends: promoted completed
rules: [mirror-repeated-requests]
---
kind: Deployment
spec:
  selector:
    matchLabels: { version: v1 }
  template:
    metadata:
      labels: { version: v1 }
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {containerPort: 8080}
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata: {name: web}
spec:
  hosts: [web]
  gateways: [mesh]
  http:
  - route:
    - destination: {host: web, subset: v1}
      weight: 100
---
apiVersion: networking.istio.io/v1beta1
kind: DestinationRule
metadata: {name: web}
spec:
  host: web
  subsets:
  - name: v1
    labels: {version: v1}
  - name: v2
    labels: {version: v2}
