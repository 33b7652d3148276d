scenario: a VirtualService that uses a subset that no DestinationRule defines gets a warning
source: https://github.com/istio/istio/issues/6335
with:
  image: ghcr.io/acme/details-v1:2
  deployment: details-v1
ends: promoted completed
rules: [istio-fault-injection, istio-undefined-subset]
shows: ["DestinationRule"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: details-v1 }
spec:
  replicas: 1
  selector: { matchLabels: { app: details, version: v1 } }
  template:
    metadata: { labels: { app: details, version: v1 } }
    spec:
      containers:
        - name: details
          image: "ghcr.io/acme/details-v1:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: details }
spec: { selector: { app: details }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: details-test-delay }
spec:
  hosts: [details]
  http:
    - fault: { delay: { fixedDelay: 2s, percent: 100 } }
      route: [{ destination: { host: details, subset: v1 } }]
