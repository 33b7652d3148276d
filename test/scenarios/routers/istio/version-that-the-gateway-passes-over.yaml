scenario: a version whose subset gets no traffic from the VirtualService is rejected, and the error names the subsets
source: https://github.com/istio/istio/issues/12960
with:
  image: ghcr.io/acme/hello-v1:2
  deployment: hello-v1
  route: virtualservice/hello
users: virtualservice/hello
ends: rejected route-not-found
rules: [istio-subset-unrouted, service-split-by-subset]
shows: [v2, "`subset: v1`"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: hello-v1 }
spec:
  replicas: 1
  selector: { matchLabels: { app: hello, version: v1 } }
  template:
    metadata: { labels: { app: hello, version: v1 } }
    spec:
      containers: [{ name: hello, image: ghcr.io/acme/hello-v1:1, ports: [{ containerPort: 5000 }] }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: hello-v2 }
spec:
  replicas: 1
  selector: { matchLabels: { app: hello, version: v2 } }
  template:
    metadata: { labels: { app: hello, version: v2 } }
    spec:
      containers: [{ name: hello, image: ghcr.io/acme/hello-v2:1, ports: [{ containerPort: 5000 }] }]
---
apiVersion: v1
kind: Service
metadata: { name: hello }
spec: { selector: { app: hello }, ports: [{ name: http, port: 5000, targetPort: 5000 }] }
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: hello }
spec:
  host: hello
  subsets: [{ name: v1, labels: { version: v1 } }, { name: v2, labels: { version: v2 } }]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: hello }
spec:
  hosts: ["*"]
  gateways: [hello-gateway]
  http:
    - match: [{ uri: { prefix: / } }]
      route: [{ destination: { host: hello, subset: v2, port: { number: 5000 } } }]
