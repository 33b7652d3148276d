# The pod life cycle that kwok simulates instead of a kubelet.
#
#   scheduled -> pod-start    has an IP, ContainerCreating
#             -> pod-ready    Running and Ready after farm/start-delay (default 500ms), or
#                pod-unready  Running, not Ready while farm/ready is "false" or an image tag contains
#                             "never", a readiness probe that fails; annotate a live pod to flip it, or
#                pod-crash    CrashLoopBackOff when an image tag contains "crash"
#   deleted   -> pod-delete   Terminating for farm/stop-delay (default 5s), then gone, so that
#                             endpoints have time to propagate as with a real grace period
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-start
spec:
  resourceRef: { apiGroup: v1, kind: Pod }
  selector:
    matchExpressions:
      - { key: ".metadata.deletionTimestamp", operator: DoesNotExist }
      - { key: ".status.podIP", operator: DoesNotExist }
  next:
    statusTemplate: |
      {{ $now := Now }}
      phase: Pending
      startTime: {{ $now | Quote }}
      conditions:
      - { type: Initialized, status: "True", lastTransitionTime: {{ $now | Quote }} }
      - { type: Ready, status: "False", reason: ContainersNotReady, lastTransitionTime: {{ $now | Quote }} }
      - { type: ContainersReady, status: "False", reason: ContainersNotReady, lastTransitionTime: {{ $now | Quote }} }
      containerStatuses:
      {{ range .spec.containers }}
      - image: {{ .image | Quote }}
        name: {{ .name | Quote }}
        ready: false
        started: false
        restartCount: 0
        state: { waiting: { reason: ContainerCreating } }
      {{ end }}
      {{ with NodeIPsWith .spec.nodeName }}
      hostIP: {{ index . 0 | Quote }}
      {{ end }}
      {{ with PodIPsWith .spec.nodeName ( or .spec.hostNetwork false ) ( or .metadata.uid "" ) ( or .metadata.name "" ) ( or .metadata.namespace "" ) }}
      podIP: {{ index . 0 | Quote }}
      podIPs:
      - ip: {{ index . 0 | Quote }}
      {{ end }}
---
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-ready
spec:
  resourceRef: { apiGroup: v1, kind: Pod }
  selector:
    matchExpressions:
      - { key: ".metadata.deletionTimestamp", operator: DoesNotExist }
      - { key: ".status.podIP", operator: Exists }
      - { key: ".status.phase", operator: In, values: [Pending, Running] }
      - { key: '.status.conditions.[] | select(.type == "Ready") | .status', operator: NotIn, values: ["True"] }
      - { key: '.metadata.annotations["farm/ready"]', operator: NotIn, values: ["false"] }
      - { key: 'any(.spec.containers[].image; test(":[^/]*(crash|never)"))', operator: NotIn, values: ["true"] }
  delay:
    durationMilliseconds: 500
    durationFrom: { expressionFrom: '.metadata.annotations["farm/start-delay"]' }
  next:
    statusTemplate: |
      {{ $now := Now }}
      phase: Running
      conditions:
      - { type: Ready, status: "True", reason: null, lastTransitionTime: {{ $now | Quote }} }
      - { type: ContainersReady, status: "True", reason: null, lastTransitionTime: {{ $now | Quote }} }
      {{ range .spec.readinessGates }}
      - { type: {{ .conditionType | Quote }}, status: "True", lastTransitionTime: {{ $now | Quote }} }
      {{ end }}
      containerStatuses:
      {{ range .spec.containers }}
      - image: {{ .image | Quote }}
        name: {{ .name | Quote }}
        imageID: {{ printf "resolved://%s" .image | Quote }}
        ready: true
        started: true
        restartCount: 0
        state: { running: { startedAt: {{ $now | Quote }} } }
      {{ end }}
---
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-unready
spec:
  resourceRef: { apiGroup: v1, kind: Pod }
  selector:
    matchExpressions:
      - { key: ".metadata.deletionTimestamp", operator: DoesNotExist }
      - { key: ".status.podIP", operator: Exists }
      - key: '(.metadata.annotations["farm/ready"] == "false") or any(.spec.containers[].image; test(":[^/]*never"))'
        operator: In
        values: ["true"]
      - key: '.status | (.phase == "Pending") or any(.conditions[]?; .type == "Ready" and .status == "True")'
        operator: In
        values: ["true"]
  delay:
    durationMilliseconds: 500
  next:
    statusTemplate: |
      {{ $now := Now }}
      phase: Running
      conditions:
      - { type: Ready, status: "False", reason: ContainersNotReady, lastTransitionTime: {{ $now | Quote }} }
      - { type: ContainersReady, status: "False", reason: ContainersNotReady, lastTransitionTime: {{ $now | Quote }} }
      containerStatuses:
      {{ range .spec.containers }}
      - image: {{ .image | Quote }}
        name: {{ .name | Quote }}
        imageID: {{ printf "resolved://%s" .image | Quote }}
        ready: false
        started: true
        restartCount: 0
        state: { running: { startedAt: {{ $now | Quote }} } }
      {{ end }}
---
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-crash
spec:
  resourceRef: { apiGroup: v1, kind: Pod }
  selector:
    matchExpressions:
      - { key: ".metadata.deletionTimestamp", operator: DoesNotExist }
      - { key: ".status.podIP", operator: Exists }
      - { key: ".status.containerStatuses.[].state.waiting.reason", operator: In, values: [ContainerCreating] }
      - { key: 'any(.spec.containers[].image; test(":[^/]*crash"))', operator: In, values: ["true"] }
  delay:
    durationMilliseconds: 500
    durationFrom: { expressionFrom: '.metadata.annotations["farm/start-delay"]' }
  next:
    statusTemplate: |
      containerStatuses:
      {{ range .spec.containers }}
      - image: {{ .image | Quote }}
        name: {{ .name | Quote }}
        ready: false
        started: false
        restartCount: 3
        state: { waiting: { reason: CrashLoopBackOff, message: "back-off 40s restarting failed container" } }
        lastState: { terminated: { exitCode: 1, reason: Error, message: "postgres://shop:plantedwalrusteapot@db/shop" } }
      {{ end }}
---
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-complete
spec:
  resourceRef: { apiGroup: v1, kind: Pod }
  selector:
    matchExpressions:
      - { key: ".metadata.deletionTimestamp", operator: DoesNotExist }
      - { key: ".status.phase", operator: In, values: [Running] }
      - { key: ".metadata.ownerReferences.[].kind", operator: In, values: [Job] }
      # A watchdog runs until it is removed. The action refuses to shift traffic behind one that has ended.
      # The suite `deploy-tools` runs the command of a canary hook, and ends its pod.
      - { key: ".spec.serviceAccountName", operator: NotIn, values: [watchdog, canary-rollout] }
  next:
    statusTemplate: |
      {{ $now := Now }}
      phase: Succeeded
      containerStatuses:
      {{ range .spec.containers }}
      - image: {{ .image | Quote }}
        name: {{ .name | Quote }}
        ready: false
        started: false
        restartCount: 0
        state: { terminated: { exitCode: 0, reason: Completed, startedAt: {{ $now | Quote }}, finishedAt: {{ $now | Quote }} } }
      {{ end }}
---
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-delete
spec:
  resourceRef: { apiGroup: v1, kind: Pod }
  selector:
    matchExpressions:
      - { key: ".metadata.deletionTimestamp", operator: Exists }
      - { key: ".metadata.finalizers", operator: DoesNotExist }
  delay:
    durationMilliseconds: 5000
    durationFrom: { expressionFrom: '.metadata.annotations["farm/stop-delay"]' }
  next:
    delete: true
---
# The kubelet gives a deleted pod a final phase, for which the Job controller waits before it removes its finalizer.
# https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#pod-phase
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-stop
spec:
  resourceRef: { apiGroup: v1, kind: Pod }
  selector:
    matchExpressions:
      - { key: ".metadata.deletionTimestamp", operator: Exists }
      - { key: ".metadata.finalizers", operator: Exists }
      - { key: ".status.phase", operator: In, values: [Pending, Running] }
  delay:
    durationMilliseconds: 5000
    durationFrom: { expressionFrom: '.metadata.annotations["farm/stop-delay"]' }
  next:
    statusTemplate: |
      phase: Failed
