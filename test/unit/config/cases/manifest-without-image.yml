bare: true
inputs:
  deployment: checkout
  config: .github/canary.yml
file: |
  manifest: k8s/all.json
workspace:
  k8s/all.json: |
    {"apiVersion": "v1", "kind": "List", "items": [{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "checkout", "namespace": "shop"},
      "spec": {"selector": {"matchLabels": {"app": "checkout"}}, "template": {"metadata": {"labels": {"app": "checkout"}},
        "spec": {"containers": [{"name": "app", "image": "registry.example/checkout:2"}, {"name": "proxy", "image": "registry.example/proxy:1"}]}}}}]}
