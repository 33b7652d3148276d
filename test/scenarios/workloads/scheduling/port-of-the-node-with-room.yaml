scenario: a pod with a port of its node, and nodes enough
source: https://github.com/kubernetes/kubernetes/issues/126879
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 1
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      hostNetwork: true
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 9033, hostPort: 9033 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec:
  parentRefs: [{ name: web }]
  rules:
    - backendRefs: [{ name: web, port: 80 }]
---
apiVersion: v1
kind: Node
metadata: { name: node-1, labels: { kubernetes.io/hostname: node-1 } }
status: { conditions: [{ type: Ready, status: "True" }] }
---
apiVersion: v1
kind: Node
metadata: { name: node-2, labels: { kubernetes.io/hostname: node-2 } }
status: { conditions: [{ type: Ready, status: "True" }] }
---
apiVersion: v1
kind: Node
metadata: { name: node-3, labels: { kubernetes.io/hostname: node-3 } }
status: { conditions: [{ type: Ready, status: "True" }] }
