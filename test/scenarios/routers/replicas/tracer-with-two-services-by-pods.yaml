scenario: "a single-pod tracer with no declared ports, behind two Services, is promoted with `route: replicas`"
source: https://github.com/istio/istio/blob/HEAD/samples/addons/extras/zipkin.yaml
with:
  image: openzipkin/zipkin-slim:2.24.0
  deployment: zipkin
  route: replicas
ends: promoted completed
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: zipkin}
spec:
  selector:
    matchLabels: {app: zipkin}
  template:
    metadata:
      labels: {app: zipkin}
      annotations: {sidecar.istio.io/inject: 'false'}
    spec:
      containers:
      - name: zipkin
        image: openzipkin/zipkin-slim:2.23.0
        readinessProbe:
          httpGet: {path: /health, port: 9411}
          initialDelaySeconds: 5
---
apiVersion: v1
kind: Service
metadata: {name: tracing}
spec:
  selector: {app: zipkin}
  ports:
  - {name: http-query, port: 80, targetPort: 9411}
---
apiVersion: v1
kind: Service
metadata: {name: zipkin}
spec:
  selector: {app: zipkin}
  ports:
  - {name: http-query, port: 9411, targetPort: 9411}
