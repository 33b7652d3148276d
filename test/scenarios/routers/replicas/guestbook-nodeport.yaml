scenario: "the guestbook frontend behind a NodePort Service is promoted with `route: replicas`"
source: kubernetes.io, "Deploying PHP Guestbook application with Redis"
with:
  image: php-redis=us-docker.pkg.dev/google-samples/containers/gke/gb-frontend:v6
  deployment: frontend
  route: replicas
  weights: 25, 50
users: service/frontend
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: frontend }
spec:
  replicas: 3
  selector: { matchLabels: { app: guestbook, tier: frontend } }
  template:
    metadata: { labels: { app: guestbook, tier: frontend } }
    spec:
      containers:
        - name: php-redis
          image: us-docker.pkg.dev/google-samples/containers/gke/gb-frontend:v5
          env: [{ name: GET_HOSTS_FROM, value: dns }]
          ports: [{ containerPort: 80 }]
---
apiVersion: v1
kind: Service
metadata: { name: frontend, labels: { app: guestbook, tier: frontend } }
spec: { type: NodePort, selector: { app: guestbook, tier: frontend }, ports: [{ port: 80 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: redis-leader, labels: { app: redis, role: leader, tier: backend } }
spec:
  replicas: 1
  selector: { matchLabels: { app: redis } }
  template:
    metadata: { labels: { app: redis, role: leader, tier: backend } }
    spec: { containers: [{ name: leader, image: "docker.io/redis:6.0.5", ports: [{ containerPort: 6379 }] }] }
---
apiVersion: v1
kind: Service
metadata: { name: redis-leader }
spec: { selector: { app: redis, role: leader, tier: backend }, ports: [{ port: 6379, targetPort: 6379 }] }
