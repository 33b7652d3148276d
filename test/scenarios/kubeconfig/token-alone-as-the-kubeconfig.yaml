scenario: a bare token as `kubeconfig` is rejected without being printed
source: https://github.com/deliverybot/helm/issues/5
base: [deployment, service-numeric-target, httproute]
with:
  kubeconfig: eyJhbGciOiJub25lIn0.eyJzdWIiOiJtYWRlLXVwIn0.bWFkZS11cA
env: { API_SERVER: "{{server}}" }
ends: rejected cluster-unreachable
rules: [kubeconfig-unreadable]
hides: [eyJzdWIiOiJtYWRlLXVwIn0]
