on: push
env: { REGISTRY: registry.example }
jobs:
  try:
    steps:
      - uses: Azure/k8s-deploy@v5
        with:
          manifests: ./k8s/
          images: ${{ env.REGISTRY }}/till:${{ github.sha }}
          strategy: canary
          percentage: 25
          timeout: 3
  ask:
    needs: try
    environment: production
    steps: [{ run: "true" }]
  end:
    needs: [ask]
    steps:
      - uses: Azure/k8s-deploy@v5
        with: { manifests: ./k8s/, strategy: canary, action: promote }
      - uses: Azure/k8s-deploy@v5
        if: failure()
        with: { manifests: ./k8s/, strategy: canary, action: reject }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: till, namespace: shop }
spec:
  selector: { matchLabels: { app: till } }
  template:
    metadata: { labels: { app: till } }
    spec: { containers: [{ name: app, image: "registry.example/till:1" }] }
