inputs:
  image: "ghcr.io/acme/checkout:2"
  deployment: "checkout"
  allow: |
    NetworkPolicy/
    Network Policy
  copy: NetworkPolicies, Secret
  promote-at: "50"
  canary-deployment: "Check out"
