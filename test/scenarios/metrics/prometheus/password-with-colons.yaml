scenario: a password with colons, a pipe and brackets is sent to Prometheus unchanged
source: https://github.com/NETWAYS/check_prometheus/issues/130
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  prometheus: "{{store}}"
  prometheus-headers: |
    username: release-reader
    password: [k7:Vq|x}2#mT(9:zR
users: httproute/web
ends: promoted completed
rules: [preset-auto-selected]
login: "Basic cmVsZWFzZS1yZWFkZXI6W2s3OlZxfHh9MiNtVCg5OnpS"
hides: ["[k7:Vq|x}2#mT(9:zR"]
