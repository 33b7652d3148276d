scenario: of two Deployments in a manifest, none is taken unasked, and both are named
source: https://github.com/Azure/k8s-deploy/issues/3
with:
  manifest: vote.yaml
  image: acme.azurecr.io/vote-front:3f2a9c1
  route: replicas
files:
  vote.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: vote-back }
    spec:
      replicas: 1
      selector: { matchLabels: { app: vote-back } }
      template:
        metadata: { labels: { app: vote-back } }
        spec:
          containers:
            - name: vote-back
              image: "redis:6"
              ports: [{ name: redis, containerPort: 6379 }]
    ---
    apiVersion: v1
    kind: Service
    metadata: { name: vote-back }
    spec: { selector: { app: vote-back }, ports: [{ port: 6379 }] }
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: vote-front }
    spec:
      replicas: 1
      selector: { matchLabels: { app: vote-front } }
      template:
        metadata: { labels: { app: vote-front } }
        spec:
          containers:
            - name: vote-front
              image: "acme.azurecr.io/vote-front:v1"
              ports: [{ containerPort: 80 }]
              env: [{ name: REDIS, value: vote-back }]
    ---
    apiVersion: v1
    kind: Service
    metadata: { name: vote-front }
    spec: { type: LoadBalancer, selector: { app: vote-front }, ports: [{ port: 80 }] }
users: service/vote-front
ends: rejected invalid-config
shows: ["vote-front", "deployment"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: vote-back }
spec:
  replicas: 1
  selector: { matchLabels: { app: vote-back } }
  template:
    metadata: { labels: { app: vote-back } }
    spec:
      containers:
        - name: vote-back
          image: "redis:6"
          ports: [{ name: redis, containerPort: 6379 }]
---
apiVersion: v1
kind: Service
metadata: { name: vote-back }
spec: { selector: { app: vote-back }, ports: [{ port: 6379 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: vote-front }
spec:
  replicas: 1
  selector: { matchLabels: { app: vote-front } }
  template:
    metadata: { labels: { app: vote-front } }
    spec:
      containers:
        - name: vote-front
          image: "acme.azurecr.io/vote-front:v1"
          ports: [{ containerPort: 80 }]
          env: [{ name: REDIS, value: vote-back }]
---
apiVersion: v1
kind: Service
metadata: { name: vote-front }
spec: { type: LoadBalancer, selector: { app: vote-front }, ports: [{ port: 80 }] }
