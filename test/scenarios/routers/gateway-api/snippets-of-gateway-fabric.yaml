scenario: a bad version is rolled back on an HTTPRoute with an NGINX Gateway Fabric SnippetsFilter
source: https://github.com/fluxcd/flagger/issues/1888
base: [deployment, service, httproute, auto-metrics]
with:
  image: ghcr.io/acme/web:2-bad50
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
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
kind: HTTPRoute
spec:
  rules:
    - filters: [{ type: ExtensionRef, extensionRef: { group: gateway.nginx.org, kind: SnippetsFilter, name: login } }]
      backendRefs: [{ name: web, port: 80 }]
