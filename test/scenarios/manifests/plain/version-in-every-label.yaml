scenario: jsonnet manifests with a version label on every object are promoted
source: thanos-io/kube-thanos, examples/all/manifests/thanos-query-deployment.yaml
base: [auto-metrics]
with:
  manifest: thanos-query.yaml
files:
  thanos-query.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: thanos-query, labels: { app.kubernetes.io/version: v0.31.0 } }
    spec:
      replicas: 1
      selector: { matchLabels: { app.kubernetes.io/component: query-layer, app.kubernetes.io/instance: thanos-query, app.kubernetes.io/name: thanos-query } }
      template:
        metadata: { labels: { app.kubernetes.io/component: query-layer, app.kubernetes.io/instance: thanos-query, app.kubernetes.io/name: thanos-query, app.kubernetes.io/version: v0.31.0 } }
        spec:
          terminationGracePeriodSeconds: 120
          affinity:
            podAntiAffinity:
              preferredDuringSchedulingIgnoredDuringExecution:
                - weight: 100
                  podAffinityTerm:
                    topologyKey: kubernetes.io/hostname
                    labelSelector: { matchExpressions: [{ key: app.kubernetes.io/name, operator: In, values: [thanos-query] }] }
          containers:
            - name: thanos-query
              image: "quay.io/thanos/thanos:v0.31.0"
              ports: [{ name: grpc, containerPort: 10901 }, { name: http, containerPort: 9090 }]
              args:
                - query
                - |-
                  --tracing.config="config":
                    "sampler_param": 2
                  "type": "JAEGER"
    ---
    apiVersion: v1
    kind: Service
    metadata: { name: thanos-query, labels: { app.kubernetes.io/version: v0.31.0 } }
    spec: { selector: { app.kubernetes.io/component: query-layer, app.kubernetes.io/instance: thanos-query, app.kubernetes.io/name: thanos-query }, ports: [{ name: grpc, port: 10901 }, { name: http, port: 9090 }] }
users: httproute/thanos-query
ends: promoted completed
rules: [preset-auto-selected]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: thanos-query, labels: { app.kubernetes.io/version: v0.30.1 } }
spec:
  replicas: 1
  selector: { matchLabels: { app.kubernetes.io/component: query-layer, app.kubernetes.io/instance: thanos-query, app.kubernetes.io/name: thanos-query } }
  template:
    metadata: { labels: { app.kubernetes.io/component: query-layer, app.kubernetes.io/instance: thanos-query, app.kubernetes.io/name: thanos-query, app.kubernetes.io/version: v0.30.1 } }
    spec:
      terminationGracePeriodSeconds: 120
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: { matchExpressions: [{ key: app.kubernetes.io/name, operator: In, values: [thanos-query] }] }
      containers:
        - name: thanos-query
          image: "quay.io/thanos/thanos:v0.30.1"
          ports: [{ name: grpc, containerPort: 10901 }, { name: http, containerPort: 9090 }]
          args:
            - query
            - |-
              --tracing.config="config":
                "sampler_param": 2
              "type": "JAEGER"
---
apiVersion: v1
kind: Service
metadata: { name: thanos-query, labels: { app.kubernetes.io/version: v0.30.1 } }
spec: { selector: { app.kubernetes.io/component: query-layer, app.kubernetes.io/instance: thanos-query, app.kubernetes.io/name: thanos-query }, ports: [{ name: grpc, port: 10901 }, { name: http, port: 9090 }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: thanos-query }
spec:
  parentRefs: [{ name: web }]
  rules: [{ backendRefs: [{ name: thanos-query, port: 9090 }] }]
