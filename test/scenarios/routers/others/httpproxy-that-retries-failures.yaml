scenario: an HTTPProxy with retries and timeouts is planned
source: https://github.com/fluxcd/flagger/pull/1223
with:
  image: registry.example/web:2
  deployment: web
  command: plan
ends: planned planned
shows:
- httpproxy/web
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: registry.example/web:1
        ports:
        - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports:
  - {name: http, port: 80, targetPort: http}
---
apiVersion: projectcontour.io/v1
kind: HTTPProxy
metadata: {name: web}
spec:
  routes:
  - conditions:
    - {prefix: /}
    timeoutPolicy: {response: 15s, idle: 5m}
    retryPolicy:
      count: 3
      perTryTimeout: 5s
      retryOn: [5xx]
    services:
    - {name: web, port: 80}
status:
  currentStatus: valid
  description: Valid HTTPProxy
  conditions:
  - {type: Valid, status: 'True', reason: Valid, message: Valid HTTPProxy, observedGeneration: 1}
---
apiVersion: projectcontour.io/v1
kind: HTTPProxy
metadata: {name: root}
spec:
  virtualhost: {fqdn: shop.example}
  includes:
  - name: web
    namespace: shop
    conditions:
    - {prefix: /}
status:
  currentStatus: valid
  description: Valid HTTPProxy
  conditions:
  - {type: Valid, status: 'True', reason: Valid, message: Valid HTTPProxy, observedGeneration: 1}
