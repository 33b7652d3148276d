apiVersion: batch/v1
kind: Job
metadata:
  name: checkout-canary-watchdog
  namespace: shop
  labels:
    app.kubernetes.io/managed-by: canary-rollout
  annotations: {}
  ownerReferences:
    - apiVersion: v1
      kind: ConfigMap
      name: canary-rollout-checkout
      uid: state-uid
spec:
  backoffLimit: 100
  activeDeadlineSeconds: 10800
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels:
        app.kubernetes.io/managed-by: canary-rollout
        sidecar.istio.io/inject: "false"
        istio.io/dataplane-mode: none
        kuma.io/sidecar-injection: disabled
      annotations:
        sidecar.istio.io/inject: "false"
        linkerd.io/inject: disabled
        kuma.io/sidecar-injection: disabled
        consul.hashicorp.com/connect-inject: "false"
        openservicemesh.io/sidecar-injection: disabled
    spec:
      serviceAccountName: watchdog
      automountServiceAccountToken: true
      enableServiceLinks: false
      restartPolicy: OnFailure
      terminationGracePeriodSeconds: 10
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: watchdog
          image: example.com/tools@sha256:0123
          command:
            - sh
            - -c
            - |
              set -u
              trap 'exit 143' TERM INT

              say() { printf '%s\n' "$*"; }

              # Seconds that no clock correction changes. Nobody else's clock is ever looked at.
              tick() {
                if { read -r up _ < "$CLOCK"; } 2>/dev/null; then clock=${up%%.*}; else clock=$(date +%s); fi
              }

              printf 'no\n' > "$HOME/sees"
              case $KUBERNETES_SERVICE_HOST in *:*) host=[$KUBERNETES_SERVICE_HOST] ;; *) host=$KUBERNETES_SERVICE_HOST ;; esac
              export KUBECONFIG="$HOME/kubeconfig"
              printf '%s\n' 'apiVersion: v1' 'kind: Config' 'current-context: pod' \
                'contexts: [{ name: pod, context: { cluster: pod, user: pod } }]' \
                "clusters: [{ name: pod, cluster: { server: 'https://$host:$KUBERNETES_SERVICE_PORT', certificate-authority: '$ACCOUNT/ca.crt' } }]" \
                "users: [{ name: pod, user: { tokenFile: '$ACCOUNT/token' } }]" > "$KUBECONFIG" || exit 1

              kube() { kube_in "$NAMESPACE" "$@"; }
              kube_in() { where=$1; shift; kubectl --namespace "$where" --request-timeout=10s "$@"; }

              # What only a living holder changes. Empty: there is no Lease.
              look() {
                lease=$(kube get leases.v1.coordination.k8s.io "$STORE" --ignore-not-found \
                  -o 'jsonpath={.metadata.uid} {.spec.renewTime} {.spec.holderIdentity}') || return 1
                holder=${lease#* } holder=${holder#* }
                if [ -n "$holder" ]; then held=; fi
              }

              # 0: returned, or closed for good; 1: refused with its mark still on it; 2: no answer.
              back() {
                case $2 in */*) home=${2%%/*} ;; *) home=$NAMESPACE ;; esac
                if said=$(kube_in "$home" patch "$1" "${2#*/}" --type=json --field-manager=canary-rollout-watchdog -p "$4" 2>&1); then
                  say "Shifted traffic back to stable: $1 $2"
                  return 0
                fi
                if ! mark=$(kube_in "$home" get "$1" "${2#*/}" --ignore-not-found -o "jsonpath=$3" 2>&1); then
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
                if [ "${state%% *}" != "$STATE" ]; then
                  say 'The rollout has ended'
                  exit 0
                fi
                hold=${state#* }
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
                  printf 'yes\n' > "$HOME/sees"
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
                  printf 'no\n' > "$HOME/sees"
                  before=
                fi
                sleep "$pause"
              done
          args:
            - watchdog
            - httproutes.v1.gateway.networking.k8s.io
            - checkout
            - "{.metadata.annotations.canary-rollout\\.github\\.io/way-back-1dfc2ea56f}"
            - '[{"op":"test","path":"/metadata/annotations/canary-rollout.github.io~1way-back-1dfc2ea56f","value":"r1"},{"op":"test","path":"/spec/rules/0/backendRefs/0/name","value":"checkout"},{"op":"add","path":"/spec/rules/0/backendRefs/0/weight","value":100},{"op":"add","path":"/spec/rules/0/backendRefs/1/weight","value":0}]'
            - grpcroutes.v1.gateway.networking.k8s.io
            - checkout-grpc
            - "{.metadata.annotations.canary-rollout\\.github\\.io/way-back-1dfc2ea56f}"
            - '[{"op":"test","path":"/metadata/annotations/canary-rollout.github.io~1way-back-1dfc2ea56f","value":"r1"},{"op":"test","path":"/spec/rules/0/backendRefs/0/name","value":"checkout"},{"op":"add","path":"/spec/rules/0/backendRefs/0/weight","value":100},{"op":"add","path":"/spec/rules/0/backendRefs/1/weight","value":0}]'
          env:
            - name: NAMESPACE
              value: shop
            - name: STORE
              value: canary-rollout-checkout
            - name: STATE
              value: state-uid
            - name: ROLLOUT
              value: r1
            - name: AFTER
              value: "60"
            - name: EVERY
              value: "5"
            - name: LAST_NAME
              value: checkout-canary
            - name: LAST_MARK
              value: "{.metadata.annotations.canary-rollout\\.github\\.io/way-back-1dfc2ea56f}"
            - name: LAST_PATCH
              value: '[{"op":"test","path":"/metadata/annotations/canary-rollout.github.io~1way-back-1dfc2ea56f","value":"r1"},{"op":"add","path":"/spec/selector","value":{"app":"checkout"}}]'
            - name: CLOCK
              value: /proc/uptime
            - name: HOME
              value: /tmp
            - name: ACCOUNT
              value: /var/run/secrets/kubernetes.io/serviceaccount
          readinessProbe:
            exec:
              command:
                - sh
                - -c
                - read -r sees < "$HOME/sees" && [ "$sees" = yes ]
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 10m
              memory: 64Mi
            limits:
              cpu: 500m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          volumeMounts:
            - name: home
              mountPath: /tmp
      volumes:
        - name: home
          emptyDir:
            sizeLimit: 64Mi
