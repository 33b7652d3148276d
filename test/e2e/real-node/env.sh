# Defines the node's folders and addresses. The other scripts source this file.
HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
BIN=${CANARY_STACK_BIN:-$HOME/.cache/canary-rollout-stack/bin} # Kubernetes, etcd and Traefik, shared with test/e2e/stack
CACHE=$BIN/real-node
NODE_IP=10.200.0.1 POD_NET=10.244.0.0/24 SERVICE_NET=10.96.0.0/16 REGISTRY=localhost:5000
export PATH=$CACHE/bin:$CACHE/debian/usr/bin:$CACHE/debian/usr/sbin:$BIN:$PATH
