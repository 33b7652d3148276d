scenario: "`command: plan` accepts an HTTPProxy with retries and timeouts"
source: https://github.com/fluxcd/flagger/pull/1223
base: [deployment-own-registry, service]
with:
  command: plan
ends: planned planned
shows:
- httpproxy/web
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
