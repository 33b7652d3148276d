inputs: { image: "ghcr.io/acme/checkout:$TAG", namespace: "${NAMESPACE}", interval: "30s, 2m, 5m" }
