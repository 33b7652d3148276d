scenario: passwords from a Secret and from a plain env value are not printed during a release
source: https://github.com/fluxcd/flagger/issues/780
base: [deployment]
ends: promoted completed
hides: ['hunter2-plain', 'hunter2-secret']
---
kind: Deployment
spec:
  template:
    spec:
      containers: [{ name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }], env: [{ name: DB_PASSWORD, valueFrom: { secretKeyRef: { name: web, key: password } } }, { name: API_KEY, value: hunter2-plain }] }]
---
apiVersion: v1
kind: Secret
metadata: { name: web }
stringData: { password: hunter2-secret }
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
