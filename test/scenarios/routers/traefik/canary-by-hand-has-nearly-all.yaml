scenario: an IngressRoute that already sends 99% to a hand-made canary is rejected, and the error shows that weight
source: https://github.com/traefik/traefik/pull/4960
base: [deployment, service]
ends: rejected object-exists
rules: [canary-name-taken, route-canary-backend-exists]
shows: [web-canary, "99"]
---
kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-canary }
spec:
  replicas: 2
  selector: { matchLabels: { app: web-canary } }
  template:
    metadata: { labels: { app: web-canary } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1.5
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web-canary }
spec:
  selector: { app: web-canary }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: web }
spec:
  entryPoints: [web]
  routes:
    - kind: Rule
      match: Host(`shop.example`)
      services: [{ name: web, port: 80, weight: 1 }, { name: web-canary, port: 80, weight: 99 }]
