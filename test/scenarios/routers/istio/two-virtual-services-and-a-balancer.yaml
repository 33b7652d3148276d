scenario: two VirtualServices for a frontend that also has a LoadBalancer are rejected as ambiguous
source: https://github.com/istio/istio/issues/13267
with:
  image: ghcr.io/acme/frontend:2
  deployment: frontend
ends: rejected ambiguous-route
rules: [route-ambiguous]
shows: [virtualservice/frontend-ingress]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: frontend }
spec:
  replicas: 2
  selector: { matchLabels: { app: frontend } }
  template:
    metadata: { labels: { app: frontend } }
    spec:
      containers:
        - name: frontend
          image: "ghcr.io/acme/frontend:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: frontend }
spec: { selector: { app: frontend }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: frontend-external }
spec: { type: LoadBalancer, selector: { app: frontend }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: frontend }
spec:
  hosts: [frontend.shop.svc.cluster.local]
  http: [{ route: [{ destination: { host: frontend, port: { number: 80 } } }] }]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: frontend-ingress }
spec:
  hosts: ["*"]
  gateways: [frontend-gateway]
  http: [{ route: [{ destination: { host: frontend, port: { number: 80 } } }] }]
