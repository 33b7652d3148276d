scenario: a kubeconfig that Windows PowerShell wrote in UTF-16, in base64, is read, and told the context that it has
source: https://github.com/bitnami/sealed-secrets/issues/1410
with:
  image: ghcr.io/acme/web:2
  deployment: web
  metrics: |
    - preset: auto
  kubeconfig: "//5hAHAAaQBWAGUAcgBzAGkAbwBuADoAIAB2ADEADQAKAGsAaQBuAGQAOgAgAEMAbwBuAGYAaQBnAA0ACgBjAGwAdQBzAHQAZQByAHMAOgANAAoALQAgAG4AYQBtAGUAOgAgAHMAdABhAGcAaQBuAGcADQAKACAAIABjAGwAdQBzAHQAZQByADoAIAB7AH0ADQAKAGMAbwBuAHQAZQB4AHQAcwA6AA0ACgAtACAAbgBhAG0AZQA6ACAAcwB0AGEAZwBpAG4AZwANAAoAIAAgAGMAbwBuAHQAZQB4AHQAOgAgAHsAYwBsAHUAcwB0AGUAcgA6ACAAcwB0AGEAZwBpAG4AZwB9AA0ACgA="
  context: prod
users: httproute/web
ends: rejected cluster-unreachable
shows: ["staging"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: ghcr.io/acme/web:1
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
