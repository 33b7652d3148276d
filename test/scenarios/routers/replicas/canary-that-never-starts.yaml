scenario: a canary that never starts has no weight in the headline, and an unneeded `rounding` in `allow` gets no warning
source: the config that `migrate` writes for a Rollout without a router
base: [deployment, service]
with:
  image: registry.example/web:2-crash
  route: replicas
  weights: "50"
  allow: rounding
  ready-timeout: 20s
ends: rolled-back canary-not-ready
hides: [rolled back at]
