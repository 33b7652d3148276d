scenario: basic credentials that `echo` encoded with a newline are rejected, and the error names `prometheus-headers`
source: https://github.com/robusta-dev/krr/issues/335
base: [deployment-own-registry, service-unnamed-port, httproute, auto-metrics]
with:
  prometheus: "{{store}}"
  prometheus-headers: |
    Authorization: Basic cmVsZWFzZS1yZWFkZXI6cGx1bS10cmVlLTQ0NzEK
users: httproute/web
ends: rejected metrics-unreachable
login: "Basic cmVsZWFzZS1yZWFkZXI6cGx1bS10cmVlLTQ0NzE="
rules: [metrics-provider-unreachable]
shows: [prometheus-headers]
hides: [cmVsZWFzZS1yZWFkZXI6cGx1bS10cmVlLTQ0NzEK, plum-tree-4471]
