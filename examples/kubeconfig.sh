#!/bin/sh
# Prints a kubeconfig for the ServiceAccount of rbac.yaml, in the cluster of your current kubectl context.
#
#   kubeconfig=$(sh examples/kubeconfig.sh shop) && gh secret set KUBECONFIG --body "$kubeconfig"
set -eu

namespace=${1:?usage: kubeconfig.sh NAMESPACE}
server=$(kubectl config view --minify -o jsonpath='{.clusters[0].cluster.server}')
ca=$(kubectl config view --minify --raw --flatten -o jsonpath='{.clusters[0].cluster.certificate-authority-data}')
# Kubernetes adds the token shortly after the Secret is created.
kubectl -n "$namespace" wait secret/canary-rollout --for=jsonpath='{.data.token}' --timeout=30s >&2
token=$(kubectl -n "$namespace" get secret canary-rollout -o go-template='{{ .data.token | base64decode }}')

# GitHub's runner masks each line of a secret wherever it appears, so the kubeconfig is a single line.
tr -d '\n' <<END
{ "apiVersion": "v1", "kind": "Config", "current-context": "canary-rollout",
  "clusters": [{ "name": "cluster", "cluster": { "server": "$server", "certificate-authority-data": "$ca" } }],
  "users": [{ "name": "canary-rollout", "user": { "token": "$token" } }],
  "contexts": [{ "name": "canary-rollout", "context": { "cluster": "cluster", "user": "canary-rollout", "namespace": "$namespace" } }] }
END
