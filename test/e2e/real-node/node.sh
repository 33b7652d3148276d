#!/usr/bin/env bash
# node.sh COMMAND...: starts one Kubernetes node in its own namespaces and cgroups, runs the command in the node's network
# namespace with KUBECONFIG set, and removes the node. Needs root and `build.sh runtime`.
# With NODE_LOGS set, the components' logs are copied to that folder.
set -euo pipefail
. "$(dirname "$0")/env.sh"
(($#)) || { echo "usage: node.sh COMMAND..." >&2; exit 2; }
[ "$(id -u)" = 0 ] || { echo "the node needs root" >&2; exit 1; }
[ -d /sys/fs/cgroup/memory ] || {
  echo "the node needs cgroup v1. On cgroup v2, use kind: see test/e2e/real-node/README.md" >&2
  exit 1
}

STATE=$(mktemp -d -t canary-rollout-node-XXXXXX)
cgroups=() unshare_pid='' command_pid=''

# Creates the node's cgroups below the caller's, so that the caller's limits still apply.
make_cgroups() {
  local controllers path dir file
  while IFS=: read -r _ controllers path; do
    [ -n "$controllers" ] || [ -d /sys/fs/cgroup/unified ] || continue
    dir=${controllers#name=}
    dir=/sys/fs/cgroup/${dir:-unified}${path%/}/real-node-$$
    mkdir "$dir"
    cgroups+=("$dir")
    case ,$controllers, in
      *,cpuset,*) for file in cpuset.cpus cpuset.mems; do cat "$dir/../$file" >"$dir/$file"; done ;; # A new cpuset is empty.
      *,cpu,*) echo 4096 >"$dir/cpu.shares" ;; # By default, the whole node would get the CPU share of one process.
    esac
  done </proc/self/cgroup
}

# Killing the node's PID 1 removes all its processes, mounts and network links. `unshare` returns when they are gone.
stop() {
  local init dir
  trap '' INT TERM
  [ -z "$command_pid" ] || kill "$command_pid" 2>/dev/null || true
  if [ -n "$unshare_pid" ] && init=$(pgrep -P "$unshare_pid"); then kill -KILL "$init"; fi
  wait 2>/dev/null
  for dir in "${cgroups[@]}"; do find "$dir" -depth -type d -delete; done
  [ -z "${NODE_LOGS:-}" ] || { mkdir -p "$NODE_LOGS" && cp "$STATE"/log/*.log "$NODE_LOGS/"; }
  rm -rf "$STATE"
}
trap stop EXIT
trap 'exit 130' INT TERM

mkdir "$STATE"/{log,lib}
make_cgroups
(
  for dir in "${cgroups[@]}"; do echo $BASHPID >"$dir/cgroup.procs"; done
  # With --pdeathsig, the node also stops if this script is killed.
  exec env -i PATH="$PATH" HOME="$STATE" STATE="$STATE" CANARY_STACK_BIN="$BIN" setsid setpriv --pdeathsig KILL \
    unshare --net --mount --pid --uts --ipc --cgroup --fork --kill-child --mount-proc "$HERE/init.sh"
) </dev/null >"$STATE/log/init.log" 2>&1 &
unshare_pid=$!

until [ -e "$STATE/ready" ]; do
  kill -0 "$unshare_pid" 2>/dev/null || { echo "the node did not start:" >&2; tail "$STATE/log/init.log" >&2; exit 1; }
  sleep 1
done
echo "node: up in $SECONDS s"

KUBECONFIG=$STATE/admin.conf nsenter --target "$(pgrep -P "$unshare_pid")" --net "$@" <&0 &
command_pid=$!
wait "$command_pid"
