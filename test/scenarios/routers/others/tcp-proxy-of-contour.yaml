scenario: "`command: plan` accepts an HTTPProxy with a TLS `tcpproxy`, and warns that it splits connections"
source: https://github.com/projectcontour/contour/issues/2188
base: [deployment]
with:
  command: plan
ends: planned planned
rules: [route-splits-connections]
shows: [httpproxy/web]
---
apiVersion: v1
kind: Service
metadata: { name: web, annotations: { projectcontour.io/upstream-protocol.tls: "443" } }
spec: { selector: { app: web }, ports: [{ name: https, port: 443, targetPort: http }] }
---
apiVersion: projectcontour.io/v1
kind: HTTPProxy
metadata: { name: web }
spec:
  virtualhost: { fqdn: shop.example, tls: { secretName: web-tls } }
  tcpproxy: { services: [{ name: web, port: 443, protocol: tls }] }
status:
  currentStatus: valid
  conditions:
    - type: Valid
      status: "True"
      reason: Valid
      message: Valid HTTPProxy
      observedGeneration: 1
