scenario: Istio's Bookinfo sample, with a version label and a VirtualService without subsets, is promoted
source: istio.io, Bookinfo
with:
  image: docker.io/istio/examples-bookinfo-productpage-v1:1.20.4
  deployment: productpage-v1
users: virtualservice/bookinfo
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: productpage-v1, labels: { app: productpage, version: v1 } }
spec:
  replicas: 1
  selector: { matchLabels: { app: productpage, version: v1 } }
  template:
    metadata:
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "9080", prometheus.io/path: /metrics }
      labels: { app: productpage, version: v1 }
    spec:
      serviceAccountName: bookinfo-productpage
      containers:
        - name: productpage
          image: docker.io/istio/examples-bookinfo-productpage-v1:1.20.3
          ports: [{ containerPort: 9080 }]
          volumeMounts: [{ name: tmp, mountPath: /tmp }]
      volumes: [{ name: tmp, emptyDir: {} }]
---
apiVersion: v1
kind: Service
metadata: { name: productpage, labels: { app: productpage, service: productpage } }
spec: { selector: { app: productpage }, ports: [{ port: 9080, name: http }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: bookinfo }
spec:
  hosts: ["*"]
  gateways: [bookinfo-gateway]
  http:
    - match: [{ uri: { exact: /productpage } }, { uri: { prefix: /static } }]
      route: [{ destination: { host: productpage, port: { number: 9080 } } }]
