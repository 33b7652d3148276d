scenario: a bad version is rolled back behind a VirtualService that names its gateway by FQDN
source: https://github.com/fluxcd/flagger/issues/50
base: [auto-metrics]
with:
  image: registry.example/podinfo:2-bad50
  deployment: podinfo
  route: virtualservice/podinfo
users: virtualservice/podinfo
ends: rolled-back metric-failed
rules: [preset-auto-selected]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: podinfo}
spec:
  replicas: 2
  selector:
    matchLabels: {app: podinfo}
  template:
    metadata:
      labels: {app: podinfo}
    spec:
      containers:
      - name: podinfo
        image: registry.example/podinfo:1
        ports:
        - {containerPort: 9898}
---
apiVersion: v1
kind: Service
metadata: {name: podinfo}
spec:
  selector: {app: podinfo}
  ports:
  - {name: http, port: 9898, targetPort: 9898}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: podinfo}
spec:
  gateways: [public-gateway.istio-system.svc.cluster.local, mesh]
  hosts: [app.example.com, podinfo]
  http:
  - match:
    - uri: {prefix: /}
    rewrite: {uri: /}
    route:
    - destination:
        host: podinfo
        port: {number: 9898}
      weight: 100
