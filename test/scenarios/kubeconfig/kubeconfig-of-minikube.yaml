scenario: a minikube kubeconfig that refers to files on a laptop is rejected, and the error suggests `--flatten`
source: https://github.com/kubernetes/minikube/issues/8995
base: [deployment, service, httproute]
with:
  kubeconfig: |
    apiVersion: v1
    kind: Config
    current-context: minikube
    contexts: [{ name: minikube, context: { cluster: minikube, user: minikube } }]
    clusters: [{ name: minikube, cluster: { server: "https://127.0.0.1:9", certificate-authority: /Users/me/.minikube/ca.crt } }]
    users: [{ name: minikube, user: { client-certificate: /Users/me/.minikube/client.crt, client-key: /Users/me/.minikube/client.key } }]
ends: rejected cluster-unreachable
rules: [api-unreachable]
shows: ["--flatten"]
