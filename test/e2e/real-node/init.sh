#!/usr/bin/env bash
# Runs as the node's PID 1. node.sh starts it in new Linux namespaces.
set -euo pipefail
[ $$ = 1 ] || { echo "init.sh is started by node.sh" >&2; exit 1; }
. "$(dirname "$0")/env.sh"
cd "$STATE"
export KUBECONFIG=$STATE/admin.conf
start() { "${@:2}" >"$STATE/log/$1.log" 2>&1 & }
await() { for _ in {1..300}; do "${@:2}" >/dev/null 2>&1 && { echo "$SECONDS s: $1"; return; }; sleep 1; done; echo "timed out waiting for the $1"; exit 1; }

# --- mounts: these keep the node from writing to the host by accident ---
hostname node
mount -t sysfs -o ro sysfs /sys
mount -t tmpfs tmpfs /sys/fs/cgroup
while IFS=: read -r _ controllers _; do # Mounts only existing cgroup hierarchies. A new one would be created host-wide.
  [ -n "$controllers" ] || continue
  dir=/sys/fs/cgroup/${controllers#name=}
  mkdir "$dir"
  case $controllers in name=*) controllers=none,$controllers ;; esac
  mount -t cgroup -o "$controllers" cgroup "$dir"
done </proc/self/cgroup
mount -t tmpfs tmpfs /run
mount --bind lib /var/lib
mount --bind log /var/log
mount --bind /proc/sys /proc/sys && mount --bind /proc/sys/net /proc/sys/net && mount -o remount,bind,ro /proc/sys
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do # The kubelet writes these sysctls unless they have these values.
  file=/run/sysctl.$(basename "${setting%=*}")
  echo "${setting#*=}" >"$file" && mount --bind "$file" "/proc/sys/${setting%=*}"
done
mount --make-rshared / # The kubelet needs shared mounts. This affects only this mount namespace.
for dir in /sys/fs/cgroup/*/; do echo 1 >"$dir/cgroup.clone_children"; mkdir "$dir/pods"; done
# By default, all pods together would get the same CPU share as one API server thread.
for file in /sys/fs/cgroup/*/pods/cpu.shares; do echo 8192 >"$file"; done

# --- network: isolated from the host and the internet ---
ip link set lo up
# The node address must not be on loopback. Without a default route, the Service CIDR needs its own route.
ip link add node0 type bridge && ip address add "$NODE_IP/24" dev node0 && ip link set node0 up
ip route add "$SERVICE_NET" dev node0
echo 1 >/proc/sys/net/ipv4/ip_forward
echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables
mkdir cni
cat >cni/10-pods.conflist <<END
{ "cniVersion": "1.0.0", "name": "pods", "plugins": [{ "type": "bridge", "bridge": "cni0", "isDefaultGateway": true, "hairpinMode": true,
  "ipam": { "type": "host-local", "ranges": [[{ "subnet": "$POD_NET" }]] } }] }
END

# --- certificates: one CA, and one admin certificate for all components ---
key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30)
openssl req -x509 "${key[@]}" -subj /CN=ca -keyout ca.key -out ca.crt 2>/dev/null
openssl req -x509 "${key[@]}" -subj /O=system:masters/CN=admin -CA ca.crt -CAkey ca.key -keyout node.key -out node.crt \
  -addext basicConstraints=CA:FALSE -addext "subjectAltName=IP:127.0.0.1,IP:$NODE_IP,IP:10.96.0.1,DNS:kubernetes.default.svc" 2>/dev/null
openssl genrsa -out accounts.key 2048 2>/dev/null
cat >admin.conf <<END
apiVersion: v1
kind: Config
clusters: [{ name: node, cluster: { server: "https://$NODE_IP:6443", certificate-authority-data: $(base64 -w0 ca.crt) } }]
users: [{ name: admin, user: { client-certificate: $STATE/node.crt, client-key: $STATE/node.key } }]
contexts: [{ name: node, context: { cluster: node, user: admin } }]
current-context: node
END

# --- registry and containerd ---
# containerd pulls over plain HTTP only from localhost.
cat >registry.yaml <<END
version: 0.1
log: { level: warn }
storage: { filesystem: { rootdirectory: $STATE/registry } }
http: { addr: "127.0.0.1:5000" }
END
start registry docker-registry serve registry.yaml
cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "$REGISTRY/pause:1"
  restrict_oom_score_adj = true # An OOM score below containerd's own would need CAP_SYS_RESOURCE.
  disable_apparmor = true
  cni = { bin_dir = "$CACHE/debian/usr/lib/cni", conf_dir = "$STATE/cni" }
  # The node has no internet, so its own registry serves podinfo under the public image name.
  registry = { mirrors = { "ghcr.io" = { endpoint = ["http://$REGISTRY"] } } }
END
start containerd containerd --config containerd.toml

# --- control plane ---
start etcd etcd --data-dir /run/etcd --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379
start apiserver kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "$NODE_IP" --service-cluster-ip-range "$SERVICE_NET" \
  --tls-cert-file node.crt --tls-private-key-file node.key --client-ca-file ca.crt --authorization-mode RBAC \
  --service-account-issuer https://kubernetes.default.svc --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
  --kubelet-client-certificate node.crt --kubelet-client-key node.key --kubelet-preferred-address-types InternalIP
await registry curl -sf "http://$REGISTRY/v2/"
await "API server" kubectl get --raw /readyz
start controller-manager kube-controller-manager --kubeconfig admin.conf --leader-elect=false --secure-port 0 --root-ca-file ca.crt \
  --service-account-private-key-file accounts.key --use-service-account-credentials --flex-volume-plugin-dir "$STATE/volume-plugins"
start scheduler kube-scheduler --kubeconfig admin.conf --leader-elect=false --secure-port 0

# --- the node ---
cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
authentication: { x509: { clientCAFile: $STATE/ca.crt } }
failCgroupV1: false
failSwapOn: false
cgroupDriver: cgroupfs
cgroupRoot: /pods
oomScoreAdj: 0
clusterDNS: [$NODE_IP]
clusterDomain: cluster.local
resolvConf: ""
volumePluginDir: $STATE/volume-plugins
evictionHard: { memory.available: 100Mi }
imageGCHighThresholdPercent: 100
END
start kubelet kubelet --config kubelet.yaml --kubeconfig admin.conf --node-ip "$NODE_IP"
# --conntrack-max-per-core 0 leaves the conntrack limit alone, because it is host-wide.
start kube-proxy kube-proxy --kubeconfig admin.conf --proxy-mode iptables --cluster-cidr "$POD_NET" --conntrack-max-per-core 0 --oom-score-adj 0
printf '.:53 {\n bind %s\n kubernetes cluster.local {\n  kubeconfig %s node\n }\n}\n' "$NODE_IP" "$KUBECONFIG" >Corefile
start coredns coredns -conf Corefile
await node kubectl wait --for condition=Ready node/node
touch ready
while :; do sleep 3600 & wait $!; done # Keeps PID 1 alive, so that it reaps orphaned processes.
