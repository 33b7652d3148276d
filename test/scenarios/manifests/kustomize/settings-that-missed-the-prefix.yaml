scenario: a ConfigMap whose name kustomize did not prefix in the template is refused with the name that exists
source: https://github.com/kubernetes-sigs/kustomize/issues/924
with:
  manifest: k8s/web.yaml
  deployment: web
  metrics: |
    - preset: auto
files:
  k8s/web.yaml: |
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
              image: ghcr.io/acme/web:2
              ports: [{ name: http, containerPort: 8080 }]
              env:
                - name: GREETING
                  valueFrom: { configMapKeyRef: { name: texts, key: greeting } }
users: httproute/web
ends: rejected invalid-config
shows: ["texts", "prod-texts"]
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
---
apiVersion: v1
kind: ConfigMap
metadata: { name: prod-texts }
data: { greeting: hello }
