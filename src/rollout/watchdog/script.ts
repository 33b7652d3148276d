/**
 * The script that the watchdog Job runs. It needs only a POSIX shell and kubectl. Values from cluster objects arrive in
 * variables and arguments, and are used only inside double quotes, so none is executed as code.
 *
 * There are four arguments for each object that returns traffic: its resource, its name (`NAMESPACE/NAME` in another
 * namespace), the JSONPath of its rollback token, and the JSON Patch.
 *
 * Environment variables:
 * - NAMESPACE: the rollout's namespace.
 * - STORE: the name of the Lease and of the state ConfigMap.
 * - STATE: the uid of the state ConfigMap.
 * - ROLLOUT: the value of the rollback tokens.
 * - AFTER, EVERY: the seconds without a Lease renewal before traffic is returned, and between two polls.
 * - LAST_NAME, LAST_MARK, LAST_PATCH: the last resort. They are empty if there is none.
 * - CLOCK: a file that starts with the seconds since some fixed time.
 * - HOME: a writable folder for kubectl's cache and for the file `sees`, which the readiness probe reads.
 * - ACCOUNT: the folder in which the kubelet mounts the ServiceAccount's token and CA.
 * - KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT: set by the kubelet.
 *
 * The script writes its own kubeconfig. kubectl uses the in-cluster configuration only if no flag changes its defaults.
 * `--request-timeout` does, so kubectl would dial localhost:8080 (k8s.io/client-go v0.34.3,
 * tools/clientcmd/merged_client_builder.go, `ClientConfig`). `tokenFile` is read on every call, so a rotated token is
 * picked up.
 *
 * Kubernetes expands `$(NAME)` and `$$` in commands. The script therefore contains no `$$`, and no variable has the
 * name of a command.
 */
export const WATCHDOG_SCRIPT = `set -u
trap 'exit 143' TERM INT

say() { printf '%s\\n' "$*"; }

# Seconds that no clock correction changes. Nobody else's clock is ever looked at.
tick() {
  if { read -r up _ < "$CLOCK"; } 2>/dev/null; then clock=\${up%%.*}; else clock=$(date +%s); fi
}

printf 'no\\n' > "$HOME/sees"
case $KUBERNETES_SERVICE_HOST in *:*) host=[$KUBERNETES_SERVICE_HOST] ;; *) host=$KUBERNETES_SERVICE_HOST ;; esac
export KUBECONFIG="$HOME/kubeconfig"
printf '%s\\n' 'apiVersion: v1' 'kind: Config' 'current-context: pod' \\
  'contexts: [{ name: pod, context: { cluster: pod, user: pod } }]' \\
  "clusters: [{ name: pod, cluster: { server: 'https://$host:$KUBERNETES_SERVICE_PORT', certificate-authority: '$ACCOUNT/ca.crt' } }]" \\
  "users: [{ name: pod, user: { tokenFile: '$ACCOUNT/token' } }]" > "$KUBECONFIG" || exit 1

kube() { kube_in "$NAMESPACE" "$@"; }
kube_in() { where=$1; shift; kubectl --namespace "$where" --request-timeout=10s "$@"; }

# What only a living holder changes. Empty: there is no Lease.
look() {
  lease=$(kube get leases.v1.coordination.k8s.io "$STORE" --ignore-not-found \\
    -o 'jsonpath={.metadata.uid} {.spec.renewTime} {.spec.holderIdentity}') || return 1
  holder=\${lease#* } holder=\${holder#* }
  if [ -n "$holder" ]; then held=; fi
}

# 0: returned, or closed for good; 1: refused with its mark still on it; 2: no answer.
back() {
  case $2 in */*) home=\${2%%/*} ;; *) home=$NAMESPACE ;; esac
  if said=$(kube_in "$home" patch "$1" "\${2#*/}" --type=json --field-manager=canary-rollout-watchdog -p "$4" 2>&1); then
    say "Shifted traffic back to stable: $1 $2"
    return 0
  fi
  if ! mark=$(kube_in "$home" get "$1" "\${2#*/}" --ignore-not-found -o "jsonpath=$3" 2>&1); then
    say "$1 $2: $said; $mark"
    case $mark in *'(Forbidden)'*) return 1 ;; *) return 2 ;; esac
  fi
  if [ "$mark" != "$ROLLOUT" ]; then
    say "Skipped, rollback is no longer available: $1 $2"
    return 0
  fi
  say "Patch rejected: $1 $2: $said"
  return 1
}

# 0: nothing is left to do.
act() {
  missing=0 refused=0
  while [ $# -ge 4 ]; do
    back "$1" "$2" "$3" "$4"
    case $? in 1) refused=1 ;; 2) missing=1 ;; esac
    shift 4
  done
  if [ "$refused" -eq 0 ]; then return "$missing"; fi
  tries=$((tries + 1))
  if [ "$tries" -lt 3 ] || [ -z "$LAST_NAME" ]; then return 1; fi
  say "Could not restore the weights. Pointing Service $LAST_NAME at the stable pods"
  back services "$LAST_NAME" "$LAST_MARK" "$LAST_PATCH"
}

# Nobody holds the Lease: 0 while the rollout may be left alone.
on_purpose() {
  case $hold in
    '') return 1 ;;
    *[!0-9]*) return 0 ;;
  esac
  if [ "$hold" != "$held" ]; then held=$hold since=$clock; fi
  [ $((clock - since)) -lt "$hold" ]
}

judge() {
  # A Lease that was renewed since the last look needs no second question.
  if [ "$silent" -eq 0 ] && [ -n "$holder" ]; then return; fi
  state=$(kube get configmaps "$STORE" --ignore-not-found -o 'jsonpath={.metadata.uid} {.data.hold}') || return
  if [ "\${state%% *}" != "$STATE" ]; then
    say 'The rollout has ended'
    exit 0
  fi
  hold=\${state#* }
  if [ -z "$holder" ] && on_purpose; then return; fi
  if [ "$silent" -lt "$AFTER" ] || [ "$acted" = yes ]; then return; fi
  say "The Lease was last renewed $silent seconds ago. Shifting traffic back to stable"
  if act "$@"; then acted=yes; elif [ "$tries" -lt 6 ]; then pause=1; fi
}

known=unknown silent=0 before= acted=no tries=0 held= since=0
while :; do
  tick
  pause=$EVERY
  if look; then
    printf 'yes\\n' > "$HOME/sees"
    if [ "$lease" != "$known" ]; then
      known=$lease silent=0 acted=no tries=0
    elif [ -n "$before" ]; then
      # Only time in which the API server answered counts: without it nobody can renew anything.
      passed=$((clock - before))
      if [ "$passed" -gt 15 ]; then passed=15; fi
      silent=$((silent + passed))
    fi
    before=$clock
    judge "$@"
  else
    printf 'no\\n' > "$HOME/sees"
    before=
  fi
  sleep "$pause"
done
`;

/** The readiness probe's script. It succeeds if the watchdog's last poll could read the Lease. */
export const READINESS_PROBE_SCRIPT = 'read -r sees < "$HOME/sees" && [ "$sees" = yes ]';
