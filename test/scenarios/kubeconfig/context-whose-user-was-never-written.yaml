scenario: a kubeconfig whose context refers to a user that gcloud never wrote is rejected as incomplete
source: https://github.com/waprin/kubernetes_django_postgres_redis/issues/6
base: [deployment-own-registry, service, httproute]
with:
  namespace: shop
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: gke_acme_us-central1-b_guestbook
      cluster:
        server: '{{server}}'
        insecure-skip-tls-verify: true
    contexts:
    - name: gke_acme_us-central1-b_guestbook
      context:
        cluster: gke_acme_us-central1-b_guestbook
        user: gke_acme_us-central1-b_guestbook
    current-context: gke_acme_us-central1-b_guestbook
    users: []
ends: rejected cluster-unreachable
rules: [kubeconfig-incomplete]
