scenario: an HTTPRoute with a header rule for a leftover canary Service is rejected, and the error names the rule
source: https://github.com/argoproj-labs/rollouts-plugin-trafficrouter-gatewayapi/pull/115
base: [deployment, service]
with:
  route: httproute/web
ends: rejected object-exists
rules: [canary-name-taken, route-canary-backend-exists]
shows: [web-canary, "rules[1]"]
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
apiVersion: v1
kind: Service
metadata: { name: web-canary }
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
    - backendRefs: [{ name: web, port: 80, weight: 100 }, { name: web-canary, port: 80, weight: 0 }]
    - matches: [{ headers: [{ name: x-canary, value: "yes" }] }]
      backendRefs: [{ name: web-canary, port: 80, weight: 1 }]
