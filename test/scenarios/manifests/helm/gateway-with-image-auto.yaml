scenario: "a manifest that raises the memory of an Istio gateway with `image: auto` is promoted"
source: istio/istio, manifests/charts/gateway/templates/deployment.yaml
with:
  manifest: rendered.yaml
  deployment: edge
  namespace: shop
  route: replicas
files:
  rendered.yaml: |
    ---
    # Source: web/templates/service.yaml
    apiVersion: v1
    kind: Service
    metadata:
      name: edge
    spec:
      selector:
        app: edge
        istio: edge
      ports:
      - name: http2
        port: 80
        targetPort: 80
      - name: status-port
        port: 15021
        targetPort: 15021
      type: LoadBalancer
    ---
    # Source: web/templates/deployment.yaml
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: edge
    spec:
      replicas: 2
      selector:
        matchLabels:
          app: edge
          istio: edge
      template:
        metadata:
          labels:
            app: edge
            istio: edge
            sidecar.istio.io/inject: 'true'
          annotations:
            inject.istio.io/templates: gateway
        spec:
          containers:
          - name: istio-proxy
            image: auto
            ports:
            - name: http-envoy-prom
              containerPort: 15090
            resources:
              limits:
                cpu: 2000m
                memory: 2048Mi
users: service/edge
ends: promoted completed
rules: [helm-managed]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: edge
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: shop, meta.helm.sh/release-namespace: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app: edge, istio: edge}
  template:
    metadata:
      labels: {app: edge, istio: edge, sidecar.istio.io/inject: 'true'}
      annotations: {inject.istio.io/templates: gateway}
    spec:
      containers:
      - name: istio-proxy
        image: auto
        ports:
        - {name: http-envoy-prom, containerPort: 15090}
        resources:
          limits: {cpu: 2000m, memory: 1Gi}
---
apiVersion: v1
kind: Service
metadata: {name: edge}
spec:
  selector: {app: edge, istio: edge}
  ports:
  - {name: http2, port: 80, targetPort: 80}
  - {name: status-port, port: 15021, targetPort: 15021}
  type: LoadBalancer
