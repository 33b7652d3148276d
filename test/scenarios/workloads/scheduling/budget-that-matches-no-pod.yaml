scenario: a PodDisruptionBudget that matches no pod is not reported, and the release is promoted
source: https://github.com/bitnami/charts/issues/34544
base: [deployment, service, ingress]
ends: promoted completed
rules: [router-end-of-life]
hides: ['PodDisruptionBudget']
---
kind: Deployment
metadata:
  labels: { app: web, component: web, part-of: social }
spec:
  selector: { matchLabels: { component: web } }
  template:
    metadata: { labels: { component: web } }
    spec:
      containers:
        - name: app
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: web, component: web, part-of: social } }
