import { WATCHDOG_FIELD_MANAGER } from '../../base/kube/field-managers.ts';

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

log() { printf '%s\\n' "$*"; }

# Reads the monotonic time in seconds, or the wall clock if CLOCK is unreadable. No other machine's clock is used.
read_clock() {
  if { read -r since_boot _ < "$CLOCK"; } 2>/dev/null; then now=\${since_boot%%.*}; else now=$(date +%s); fi
}

printf 'no\\n' > "$HOME/sees"
case $KUBERNETES_SERVICE_HOST in *:*) host=[$KUBERNETES_SERVICE_HOST] ;; *) host=$KUBERNETES_SERVICE_HOST ;; esac
export KUBECONFIG="$HOME/kubeconfig"
printf '%s\\n' 'apiVersion: v1' 'kind: Config' 'current-context: pod' \\
  'contexts: [{ name: pod, context: { cluster: pod, user: pod } }]' \\
  "clusters: [{ name: pod, cluster: { server: 'https://$host:$KUBERNETES_SERVICE_PORT', certificate-authority: '$ACCOUNT/ca.crt' } }]" \\
  "users: [{ name: pod, user: { tokenFile: '$ACCOUNT/token' } }]" > "$KUBECONFIG" || exit 1

kube() { kube_in "$NAMESPACE" "$@"; }
kube_in() { namespace=$1; shift; kubectl --namespace "$namespace" --request-timeout=10s "$@"; }

# Reads the fields of the Lease that change when a live run renews it. The result is empty if the Lease does not exist.
read_lease() {
  lease=$(kube get leases.v1.coordination.k8s.io "$STORE" --ignore-not-found \\
    -o 'jsonpath={.metadata.uid} {.spec.renewTime} {.spec.holderIdentity}') || return 1
  holder=\${lease#* } holder=\${holder#* }
  if [ -n "$holder" ]; then last_hold=; fi
}

# Sends one rollback patch. Returns 0 if it succeeded, or if the object no longer has this rollout's rollback token.
# Returns 1 if the patch was rejected while the token may still be there, and 2 if the token could not be read.
roll_back_object() {
  case $2 in */*) object_namespace=\${2%%/*} ;; *) object_namespace=$NAMESPACE ;; esac
  if patch_output=$(kube_in "$object_namespace" patch "$1" "\${2#*/}" --type=json --field-manager=${WATCHDOG_FIELD_MANAGER} -p "$4" 2>&1); then
    log "Shifted traffic back to stable: $1 $2"
    return 0
  fi
  if ! token=$(kube_in "$object_namespace" get "$1" "\${2#*/}" --ignore-not-found -o "jsonpath=$3" 2>&1); then
    log "$1 $2: $patch_output; $token"
    case $token in *'(Forbidden)'*) return 1 ;; *) return 2 ;; esac
  fi
  if [ "$token" != "$ROLLOUT" ]; then
    log "Skipped, rollback is no longer available: $1 $2"
    return 0
  fi
  log "Patch rejected: $1 $2: $patch_output"
  return 1
}

# Sends every rollback patch, and returns 0 if nothing is left to do. From the third round with a rejected patch on,
# it also points the canary Service at the stable pods as a last resort.
roll_back_traffic() {
  unreachable=0 rejected=0
  while [ $# -ge 4 ]; do
    roll_back_object "$1" "$2" "$3" "$4"
    case $? in 1) rejected=1 ;; 2) unreachable=1 ;; esac
    shift 4
  done
  if [ "$rejected" -eq 0 ]; then return "$unreachable"; fi
  rejections=$((rejections + 1))
  if [ "$rejections" -lt 3 ] || [ -z "$LAST_NAME" ]; then return 1; fi
  log "Could not restore the weights. Pointing Service $LAST_NAME at the stable pods"
  roll_back_object services "$LAST_NAME" "$LAST_MARK" "$LAST_PATCH"
}

# Returns 0 while a paused or halted rollout may stay as it is. Call it only if the Lease has no holder.
is_within_hold() {
  case $hold in
    '') return 1 ;;
    *[!0-9]*) return 0 ;;
  esac
  if [ "$hold" != "$last_hold" ]; then last_hold=$hold hold_start=$now; fi
  [ $((now - hold_start)) -lt "$hold" ]
}

# Returns traffic to stable once the Lease has not been renewed for AFTER seconds. Exits if the rollout has ended.
roll_back_if_orphaned() {
  # If the Lease was renewed since the last poll, the state ConfigMap need not be read.
  if [ "$unrenewed_seconds" -eq 0 ] && [ -n "$holder" ]; then return; fi
  state=$(kube get configmaps "$STORE" --ignore-not-found -o 'jsonpath={.metadata.uid} {.data.hold}') || return
  if [ "\${state%% *}" != "$STATE" ]; then
    log 'The rollout has ended'
    exit 0
  fi
  hold=\${state#* }
  if [ -z "$holder" ] && is_within_hold; then return; fi
  if [ "$unrenewed_seconds" -lt "$AFTER" ] || [ "$rolled_back" = yes ]; then return; fi
  log "The Lease was last renewed $unrenewed_seconds seconds ago. Shifting traffic back to stable"
  if roll_back_traffic "$@"; then rolled_back=yes; elif [ "$rejections" -lt 6 ]; then pause=1; fi
}

last_lease=unknown unrenewed_seconds=0 last_poll= rolled_back=no rejections=0 last_hold= hold_start=0
while :; do
  read_clock
  pause=$EVERY
  if read_lease; then
    printf 'yes\\n' > "$HOME/sees"
    if [ "$lease" != "$last_lease" ]; then
      last_lease=$lease unrenewed_seconds=0 rolled_back=no rejections=0
    elif [ -n "$last_poll" ]; then
      # Time counts only while the API server responds, because no run can renew the Lease during an outage.
      elapsed=$((now - last_poll))
      if [ "$elapsed" -gt 15 ]; then elapsed=15; fi
      unrenewed_seconds=$((unrenewed_seconds + elapsed))
    fi
    last_poll=$now
    roll_back_if_orphaned "$@"
  else
    printf 'no\\n' > "$HOME/sees"
    last_poll=
  fi
  sleep "$pause"
done
`;

/** The readiness probe's script. It succeeds if the watchdog's last poll could read the Lease. */
export const READINESS_PROBE_SCRIPT = 'read -r sees < "$HOME/sees" && [ "$sees" = yes ]';
