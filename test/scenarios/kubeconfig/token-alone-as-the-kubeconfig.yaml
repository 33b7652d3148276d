scenario: a token in place of a kubeconfig is told what a kubeconfig is, and is not shown
source: https://github.com/deliverybot/helm/issues/5
base: [deployment, service-numeric-target, httproute]
with:
  kubeconfig: eyJhbGciOiJub25lIn0.eyJzdWIiOiJtYWRlLXVwIn0.bWFkZS11cA
env: { API_SERVER: "{{server}}" }
ends: rejected cluster-unreachable
rules: [kubeconfig-unreadable]
hides: [eyJzdWIiOiJtYWRlLXVwIn0]
