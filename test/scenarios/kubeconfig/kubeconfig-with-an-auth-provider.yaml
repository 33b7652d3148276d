scenario: a kubeconfig with the removed gcp auth provider is rejected, and the error suggests gke-gcloud-auth-plugin
source: https://github.com/rajatjindal/kubectl-modify-secret/issues/7
base: [deployment, service, httproute]
with:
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
rules: [kubeconfig-credentials]
shows: [gke-gcloud-auth-plugin]
