scenario: a bad version is rolled back through a Thanos that requires a token and a `namespace` parameter
source: https://github.com/snapp-incubator/thanos-federate-proxy/pull/8
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  image: registry.example/web:2-bad50
  prometheus: "{{store}}?namespace=shop"
  prometheus-headers: |
    Authorization: Bearer sha256~sandbox-reader-7c41d9e2
users: httproute/web
ends: rolled-back metric-failed
rules: [preset-auto-selected]
login: "Bearer sha256~sandbox-reader-7c41d9e2"
hides: [sandbox-reader-7c41d9e2]
