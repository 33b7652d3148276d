#!/usr/bin/env bash
# kind.sh KUBECONFIG: creates the kind cluster `canary-e2e`, with a registry at localhost:5001 that its node pulls from.
# It follows https://kind.sigs.k8s.io/docs/user/local-registry/. Needs Docker and kind.
set -euo pipefail
kubeconfig=${1:?usage: kind.sh KUBECONFIG}
name=canary-e2e

docker run --detach --publish 127.0.0.1:5001:5000 --name "$name-registry" registry:2
kind create cluster --name "$name" --kubeconfig "$kubeconfig" --wait 5m --config - <<END
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
containerdConfigPatches:
  - |-
    [plugins."io.containerd.grpc.v1.cri".registry]
      config_path = "/etc/containerd/certs.d"
END
docker network connect kind "$name-registry"
hosts=/etc/containerd/certs.d/localhost:5001
for node in $(kind get nodes --name "$name"); do
  docker exec "$node" mkdir -p "$hosts"
  echo "[host.\"http://$name-registry:5000\"]" | docker exec --interactive "$node" cp /dev/stdin "$hosts/hosts.toml"
done
