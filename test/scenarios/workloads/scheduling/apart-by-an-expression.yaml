scenario: three pods with required anti-affinity on four nodes are promoted, because the canary may share stable's nodes
source: https://github.com/fluxcd/flagger/issues/648
with:
  image: ghcr.io/acme/web:2
  deployment: web
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 3
  selector: { matchLabels: { app.kubernetes.io/name: web } }
  template:
    metadata: { labels: { app.kubernetes.io/name: web } }
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector: { matchExpressions: [{ key: app.kubernetes.io/name, operator: In, values: [web] }] }
              topologyKey: kubernetes.io/hostname
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app.kubernetes.io/name: web }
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
---
apiVersion: v1
kind: Node
metadata: { name: node-4, labels: { kubernetes.io/hostname: node-4 } }
status: { conditions: [{ type: Ready, status: "True" }] }
