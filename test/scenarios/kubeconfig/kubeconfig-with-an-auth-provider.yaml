scenario: a kubeconfig with the login that gcloud wrote before kubectl 1.26 is told the program that took its place
source: https://github.com/rajatjindal/kubectl-modify-secret/issues/7
with:
  image: ghcr.io/acme/web:2
  deployment: web
  kubeconfig: |
    apiVersion: v1
    kind: Config
    current-context: gke_acme_europe-west3_shop
    clusters: [{ name: gke_acme_europe-west3_shop, cluster: { server: "{{server}}" } }]
    contexts: [{ name: gke_acme_europe-west3_shop, context: { cluster: gke_acme_europe-west3_shop, user: gke_acme_europe-west3_shop } }]
    users:
    - name: gke_acme_europe-west3_shop
      user:
        auth-provider:
          name: gcp
          config: { cmd-args: config config-helper --format=json, cmd-path: /Users/me/google-cloud-sdk/bin/gcloud, expiry-key: "{.credential.token_expiry}", token-key: "{.credential.access_token}" }
ends: rejected cluster-unreachable
shows: ['gke-gcloud-auth-plugin']
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - { name: web, image: "ghcr.io/acme/web:1", ports: [{ name: http, containerPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web }
spec: { parentRefs: [{ name: web }], rules: [{ backendRefs: [{ name: web, port: 80 }] }] }
