scenario: a kubeconfig with cluster and context, whose user gcloud never wrote, is told the user that it lacks
source: https://github.com/waprin/kubernetes_django_postgres_redis/issues/6
with:
  image: registry.example/web:2
  deployment: web
  namespace: shop
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: gke_acme_us-central1-b_guestbook
      cluster:
        server: '{{server}}'
        insecure-skip-tls-verify: true
    contexts:
    - name: gke_acme_us-central1-b_guestbook
      context:
        cluster: gke_acme_us-central1-b_guestbook
        user: gke_acme_us-central1-b_guestbook
    current-context: gke_acme_us-central1-b_guestbook
    users: []
ends: rejected cluster-unreachable
shows:
- names the user
- which is not there
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web}
spec:
  parentRefs:
  - {name: web}
  rules:
  - backendRefs:
    - {name: web, port: 80}
