#!/usr/bin/env bash
# Releases one Deployment of Google's microservices-demo, and then all that have its version tag. Prints the time, the
# CPU time and the API calls of each release. FILE is that project's release/kubernetes-manifests.yaml.
#
#   node test/e2e/stack/stack.ts -- bash test/bench/services.sh FILE
set -euo pipefail
cli=$PWD/bin/canary-rollout.cjs
manifests=$(realpath "$1")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

# The audit log has the reads of ServiceAccounts only.
kubectl create serviceaccount releaser >/dev/null
kubectl create clusterrolebinding releaser --clusterrole=cluster-admin --serviceaccount=default:releaser >/dev/null
kubectl config view --raw --flatten --minify -o json |
  jq --arg token "$(kubectl create token releaser)" '.users[0].user = {token: $token}' >kubeconfig

kubectl apply -f "$manifests" >/dev/null
kubectl rollout status deployment --timeout=5m >/dev/null

count_api_calls() {
  jq -r 'select(.user.username == "system:serviceaccount:default:releaser") | .auditID' "$AUDIT_LOG" | sort -u | wc -l
}

# The arguments are a regular expression for the names of the images to change, and their new tag.
measure_release() {
  sed -E "s#(image: .*/microservices-demo/$1):.*#\1:$2#" "$manifests" >release.yaml
  local names calls_before
  names=$(sed -nE "s#.*/microservices-demo/(.*):$2\$#\1#p" release.yaml | paste -sd,)
  calls_before=$(count_api_calls)
  echo "$names"
  TIMEFORMAT='  %0R s, CPU %1U s user and %1S s system'
  time KUBECONFIG=kubeconfig node "$cli" run "$names" -n default --apply release.yaml \
    --route replicas --weights 25,50 --interval 30s --yes -o json >result.json 2>log || { cat log; exit 1; }
  echo "  $(jq -r .status result.json), $(($(count_api_calls) - calls_before)) API calls"
}

measure_release checkoutservice second
measure_release '[a-z]+' third
