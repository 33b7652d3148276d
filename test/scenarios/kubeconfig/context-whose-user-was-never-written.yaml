scenario: a kubeconfig with cluster and context, whose user gcloud never wrote, is told the user that it lacks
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
