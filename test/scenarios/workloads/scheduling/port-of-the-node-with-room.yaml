scenario: a pod with a `hostPort` is promoted when there are enough nodes
source: https://github.com/kubernetes/kubernetes/issues/126879
base: [deployment, service, httproute]
ends: promoted completed
---
kind: Deployment
spec:
  replicas: 1
  template:
    spec:
      hostNetwork: true
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 9033, hostPort: 9033 }]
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
