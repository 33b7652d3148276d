scenario: a manifest that changes the `version` label of an Istio subset is rejected, and the error names the DestinationRule
source: https://memo.mx/posts/istio-virtualservices-production
base: [deployment-own-registry, service-numeric-target]
with:
  route: virtualservice/web
  manifest: k8s/web.yaml
ends: rejected policy-mismatch
files:
  k8s/web.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      replicas: 2
      selector:
        matchLabels: {app: web}
      template:
        metadata:
          labels: {app: web, version: v2}
        spec:
          containers:
          - name: web
            image: registry.example/web:2
            ports:
            - {containerPort: 8080}
rules: [istio-subset-labels]
shows: [DestinationRule, v1]
---
kind: Deployment
spec:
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
  hosts: [shop.example]
  gateways: [istio-system/public]
  http:
  - timeout: 3s
    retries: {attempts: 2, perTryTimeout: 1s, retryOn: '5xx,reset'}
    route:
    - destination: {host: web.shop.svc.cluster.local, subset: v1}
      weight: 100
    - destination: {host: web.shop.svc.cluster.local, subset: v2}
      weight: 0
---
apiVersion: networking.istio.io/v1beta1
kind: DestinationRule
metadata: {name: web}
spec:
  host: web.shop.svc.cluster.local
  subsets:
  - name: v1
    labels: {version: v1}
  - name: v2
    labels: {version: v2}
  trafficPolicy:
    tls: {mode: ISTIO_MUTUAL}
    outlierDetection: {consecutive5xxErrors: 5, interval: 5s}
