scenario: a manifest that says default, for a Deployment of another namespace, is told which line to change
source: hasura/graphql-engine, install-manifests/kubernetes/deployment.yaml
with:
  manifest: deployment.yaml
  namespace: shop
  route: replicas
files:
  deployment.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: hasura, namespace: default }
    spec:
      replicas: 1
      selector: { matchLabels: { app: hasura } }
      template:
        metadata: { labels: { app: hasura }, creationTimestamp: null }
        spec:
          containers:
            - name: hasura
              image: "hasura/graphql-engine:v2.48.16"
              ports: [{ name: http, containerPort: 8080 }]
              env: [{ name: HASURA_GRAPHQL_ENABLE_CONSOLE, value: "true" }]
              readinessProbe: { httpGet: { path: /healthz, port: http } }
              resources: {}
ends: rejected invalid-config
shows: ["default", "namespace"]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: hasura }
spec:
  replicas: 1
  selector: { matchLabels: { app: hasura } }
  template:
    metadata: { labels: { app: hasura } }
    spec:
      containers:
        - name: hasura
          image: "hasura/graphql-engine:v2.48.15"
          ports: [{ name: http, containerPort: 8080 }]
          env: [{ name: HASURA_GRAPHQL_ENABLE_CONSOLE, value: "true" }]
          readinessProbe: { httpGet: { path: /healthz, port: http } }
          resources: {}
---
apiVersion: v1
kind: Service
metadata: { name: hasura }
spec: { type: LoadBalancer, selector: { app: hasura }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
