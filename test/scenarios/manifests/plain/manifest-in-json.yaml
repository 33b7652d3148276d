scenario: the output of `kubectl get -o json` is accepted as a manifest
source: kubectl get deployment web -o json > web.json
base: [deployment, service, httproute]
with:
  manifest: web.json
files:
  web.json: |
    {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {
            "annotations": { "deployment.kubernetes.io/revision": "3" },
            "creationTimestamp": "2026-01-05T10:00:00Z",
            "generation": 3,
            "name": "web",
            "namespace": "shop",
            "resourceVersion": "811",
            "uid": "5b0c8f0e-0a52-4a0e-9a3c-0a7f1d9d7d11"
        },
        "spec": {
            "replicas": 2,
            "selector": { "matchLabels": { "app": "web" } },
            "template": {
                "metadata": { "creationTimestamp": null, "labels": { "app": "web" } },
                "spec": { "containers": [{ "name": "web", "image": "ghcr.io/acme/web:1", "ports": [{ "name": "http", "containerPort": 8080 }], "env": [{ "name": "LOG", "value": "info" }] }] }
            }
        },
        "status": { "readyReplicas": 2 }
    }
users: httproute/web
ends: promoted completed
rules: [manifest-unreleased-fields]
