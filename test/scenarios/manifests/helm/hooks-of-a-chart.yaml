scenario: "`helm template` output with comments, a migration hook and a test pod is promoted, and the report names the Job"
source: helm create web; helm template shop ./web > web.yaml
with:
  image: ghcr.io/acme/web:2
  manifest: web.yaml
  deployment: shop-web
files:
  web.yaml: |
    ---
    # Source: web/templates/serviceaccount.yaml
    apiVersion: v1
    kind: ServiceAccount
    metadata:
      name: shop-web
    automountServiceAccountToken: true
    ---
    # Source: web/templates/service.yaml
    apiVersion: v1
    kind: Service
    metadata: { name: shop-web }
    spec: { selector: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop }, ports: [{ name: http, port: 80, targetPort: http }] }
    ---
    # Source: web/templates/deployment.yaml
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: shop-web }
    spec:
      replicas: 2
      selector: { matchLabels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop } }
      template:
        metadata: { labels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop } }
        spec:
          containers:
            - { name: shop-web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
    ---
    # Source: web/templates/ingress.yaml
    ---
    # Source: web/templates/migrate.yaml
    apiVersion: batch/v1
    kind: Job
    metadata:
      name: shop-web-migrate
      annotations: { "helm.sh/hook": "pre-install,pre-upgrade", "helm.sh/hook-delete-policy": before-hook-creation }
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{ name: migrate, image: "ghcr.io/acme/web:1", args: [migrate] }]
    ---
    # Source: web/templates/tests/test-connection.yaml
    apiVersion: v1
    kind: Pod
    metadata:
      name: "shop-web-test-connection"
      annotations: { "helm.sh/hook": test }
    spec:
      containers: [{ name: wget, image: busybox, command: ["wget"], args: ["shop-web:80"] }]
      restartPolicy: Never
users: httproute/web
ends: promoted completed
rules: [manifest-uncompared-objects]
shows: [Job]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop-web }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop } }
  template:
    metadata: { labels: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop } }
    spec:
      containers:
        - { name: shop-web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: shop-web }
spec: { selector: { app.kubernetes.io/name: web, app.kubernetes.io/instance: shop }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: shop-web, port: 80 }] }] }
