inputs: { deployment: k8s/deployment.yaml, route: traefik, service: checkout.other, namespace: shop, command: dry-run }
