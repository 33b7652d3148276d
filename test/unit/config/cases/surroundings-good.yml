inputs:
  image: "ghcr.io/acme/checkout:2"
  deployment: "checkout"
  allow: |
    NetworkPolicy/deny-all
    drift
  copy: networkpolicy, PodDisruptionBudget
  promote-at: "last-step"
  canary-deployment: "checkout-next"
