import { defineErrorRule, defineNoteRule, defineWarningRule, type FindingDefinition } from './rule.ts';

export const WORKLOAD_CATALOG = {
  // The following rules check the stable Deployment.
  'deployment-missing': defineErrorRule(
    'deployment-not-found',
    'The Deployment or Knative Service does not exist. Check `deployment` and `namespace`.',
  ),
  'not-a-first-release': defineErrorRule(
    'deployment-not-found',
    'With `until: verdict`, the Deployment does not exist, but its app does. Correct `deployment` or `namespace`.',
  ),
  'analysis-required': defineErrorRule(
    'invalid-config',
    '`require-analysis` is set, but the Deployment is missing, or no metric could stop its canary.',
  ),
  'version-already-failed': defineErrorRule(
    'already-failed',
    'A hook with `until: verdict` was repeated for a version that failed or was aborted. Release a fix, or revert the commit.',
  ),
  'workload-kind-unsupported': defineErrorRule(
    'deployment-not-found',
    'The name belongs to a workload that is not a Deployment, such as a StatefulSet. The message says how to release it.',
  ),
  'stable-terminating': defineErrorRule('stable-not-healthy', 'Stable is being deleted. Recreate it first.'),
  'stable-paused': defineErrorRule('stable-not-healthy', 'Stable is paused. Run `kubectl rollout resume`.'),
  'stable-zero-replicas': defineErrorRule(
    'stable-not-healthy',
    'Stable has no pods to compare the canary with. Scale it up first.',
  ),
  'stable-not-ready': defineErrorRule(
    'stable-not-healthy',
    'A pod of stable is failing, or more than a quarter of its pods are not ready. Resolve the cause that the message names.',
  ),
  'stable-rolling-out': defineErrorRule(
    'stable-not-healthy',
    'Stable is in the middle of a rolling update. Wait for it, or undo it.',
  ),
  'stable-unreachable': defineErrorRule(
    'service-not-found',
    "No request reaches stable's pods. Correct the backend, port or selector that the message names.",
  ),
  'strategy-recreate': defineErrorRule(
    'unsafe-strategy',
    'With `Recreate`, promotion stops every stable pod before a new one starts. Use `RollingUpdate`.',
  ),
  'strategy-max-unavailable': defineErrorRule(
    'unsafe-strategy',
    '`maxUnavailable` lets promotion stop every stable pod. Set it to 0, and `maxSurge` to 1.',
  ),
  'strategy-canary-serves-alone': defineWarningRule(
    'unsafe-strategy',
    'During promotion, only the canary may have ready pods. Set `maxUnavailable` to 0.',
  ),
  'min-ready-exceeds-timeout': defineErrorRule(
    'unsafe-strategy',
    '`minReadySeconds` is at least `ready-timeout`, so no pod can be available in time. Raise `ready-timeout`.',
  ),
  'min-ready-near-timeout': defineNoteRule(
    'unsafe-strategy',
    '`minReadySeconds` takes more than half of `ready-timeout`. Raise `ready-timeout`.',
  ),
  'progress-deadline-short': defineNoteRule(
    'unsafe-strategy',
    '`progressDeadlineSeconds` ends the wait for pods before `ready-timeout` does. Raise it.',
  ),
  'revision-history-zero': defineWarningRule(
    'unsafe-strategy',
    'With `revisionHistoryLimit: 0`, `command: rollback` finds no revision. Set it to 1 or more.',
  ),
  'knative-revision-name': defineErrorRule(
    'route-unsupported',
    "The name of the next Knative revision cannot be predicted. Let Knative name revisions, and keep the Service's name within 46 characters.",
  ),
  'knative-older-revision': defineWarningRule(
    'stable-not-healthy',
    'An older Knative revision serves traffic. The changes of the latest revision are released too.',
  ),
  // The following rules check the new version of the workload.
  'image-container-missing': defineErrorRule(
    'invalid-config',
    '`image` names a container that does not exist. Use a listed name.',
  ),
  'image-container-ambiguous': defineErrorRule(
    'invalid-config',
    'Several containers could get the image. Use `container=image`.',
  ),
  'image-container-repeated': defineErrorRule('invalid-config', 'One container is given two images. Remove one.'),
  'image-repository-unknown': defineErrorRule(
    'invalid-config',
    'No container runs the repository of one of the images. Use `container=image`.',
  ),
  'image-container-left-behind': defineWarningRule(
    'invalid-config',
    'Another container runs the same repository and gets a different image. Name each container in `image`.',
  ),
  'image-worker-left-behind': defineWarningRule(
    'invalid-config',
    "A worker Deployment runs stable's image and is not updated. Update it after the promotion.",
  ),
  'image-mutable-tag': defineWarningRule(
    'invalid-config',
    'A tag such as `latest` can move to another build. Use a unique tag or a digest.',
  ),
  'image-tag-unresolved': defineErrorRule(
    'refused-by-cluster',
    'Stable already uses this mutable tag, and a node could not resolve it to a digest. Fix the pull, or pass the digest.',
  ),
  'image-stable-not-pinned': defineErrorRule(
    'stable-not-healthy',
    'The tag has moved, and stable cannot be pinned to the digest it runs. Its new pods would skip the analysis. Set that digest in the Deployment.',
  ),
  'image-stable-mutable-tag': defineWarningRule(
    'invalid-config',
    'Stable uses a mutable tag of the released repository. If that tag has moved too, its new pods skip the analysis. Pin stable to a digest.',
  ),
  'image-without-registry': defineWarningRule(
    'invalid-config',
    'The image names no registry, so it is pulled from Docker Hub. Use the name that it was pushed under.',
  ),
  'manifest-namespace-mismatch': defineErrorRule(
    'invalid-config',
    'The manifest is for another namespace. Change `namespace` or the file.',
  ),
  'manifest-selector-changed': defineErrorRule(
    'invalid-config',
    "The manifest changes the Deployment's immutable selector. Keep the selector, or use another name.",
  ),
  'manifest-zero-replicas': defineErrorRule(
    'invalid-config',
    'The manifest of a new Deployment has `replicas: 0`. Set it to 1 or more.',
  ),
  'manifest-misplaced-field': defineWarningRule(
    'invalid-config',
    "A pod or container field is directly under the workload's `spec`. Fix its indentation.",
  ),
  'manifest-unreleased-fields': defineWarningRule(
    'stable-changed',
    'The manifest changes fields outside the pod template, which are not released. Apply them after the promotion.',
  ),
  'manifest-drops-fields': defineWarningRule(
    'stable-changed',
    'The manifest omits fields that the pods have now. Add them if the new version needs them.',
  ),
  'template-labels-changed': defineErrorRule(
    'unsafe-labels',
    'The new pod template changes a label that a selector depends on. Keep the label as it is in the cluster.',
  ),
  'rollback-no-revision': defineErrorRule(
    'nothing-to-roll-back',
    'No earlier ReplicaSet has a different pod template. Release the earlier image with `command: run`.',
  ),
  'rollback-changes-config': defineWarningRule(
    'stable-changed',
    'The previous revision differs in more than images. The rollback restores those fields too.',
  ),
  // The following rules check Services, labels and object names.
  'service-missing': defineErrorRule('service-not-found', 'The named Service does not exist. Check `service`.'),
  'service-selector-mismatch': defineErrorRule(
    'service-not-found',
    "The named Service does not select stable's pods. Fix its selector, or name another.",
  ),
  'service-none-found': defineErrorRule(
    'service-not-found',
    "No Service selects stable's pods. Fix the selector, or use `route: replicas` for queue workers.",
  ),
  'service-selects-no-pods': defineWarningRule(
    'service-not-found',
    "The Service with stable's name selects no pods. Fix its selector.",
  ),
  'service-ambiguous': defineErrorRule(
    'ambiguous-service',
    "Several Services select stable's pods. Name one with `service`.",
  ),
  'service-shared': defineErrorRule(
    'ambiguous-service',
    'The Service also selects pods of other workloads. Route to a Service that selects only stable.',
  ),
  'service-split-by-subset': defineWarningRule(
    'ambiguous-service',
    "The Service also selects other pods, so only stable's subset is split. Select metrics by `{{pods}}` or `{{deployment}}`.",
  ),
  'service-port-lost': defineErrorRule(
    'invalid-config',
    'The new version does not declare a port that a Service targets. Use a port name that both versions have.',
  ),
  'labels-inseparable': defineErrorRule(
    'unsafe-labels',
    "No label value keeps the canary's pods out of a selector. Select pods by the value of a label.",
  ),
  'canary-selector-overlap': defineErrorRule(
    'unsafe-labels',
    "The canary's selector would match other pods. Remove or relabel them.",
  ),
  'canary-name-taken': defineErrorRule(
    'object-exists',
    'Another object has a name that the canary needs. Rename or remove it.',
  ),
  'canary-name-terminating': defineErrorRule(
    'object-exists',
    'An object with a name that the canary needs is being deleted. Run again when it is gone.',
  ),
  'canary-leftover': defineErrorRule(
    'object-exists',
    'Another rollout created an object with a name that the canary needs. Remove it once that rollout has ended.',
  ),
  'preview-name-taken': defineErrorRule(
    'object-exists',
    'Another object has a name that `preview` needs. Rename or remove it.',
  ),
  'preview-pod-selected': defineErrorRule(
    'unsafe-labels',
    'A Service or Deployment would select the preview pod. Narrow its selector, or remove `preview`.',
  ),
  'copies-too-large': defineErrorRule(
    'policy-mismatch',
    'The policies copied for the canary do not fit in the saved state. Copy fewer kinds.',
  ),
  'state-too-large': defineErrorRule(
    'invalid-config',
    "The plan does not fit in the rollout's ConfigMap. Release fewer Deployments or objects in one step, or move large values from the pod template into a ConfigMap.",
  ),
  'pdb-blocks-eviction': defineWarningRule(
    'policy-mismatch',
    "The canary's PodDisruptionBudget allows no eviction. Node drains wait until the rollout ends.",
  ),
  'nginx-canary-elsewhere': defineErrorRule(
    'route-unsupported',
    'Another namespace has a canary Ingress for the same host and path. Remove it: ingress-nginx uses only one.',
  ),
  // The following rules check pods and cluster capacity.
  'readiness-probe-missing': defineWarningRule(
    'unsafe-strategy',
    'Without a probe, new pods get traffic before the app listens. Add a `readinessProbe`.',
  ),
  'readiness-gate': defineErrorRule(
    'unsafe-strategy',
    "A readiness gate waits for stable's AWS target group, so the canary never gets ready. Let the controller inject the gates.",
  ),
  'pvc-missing': defineErrorRule(
    'unsafe-strategy',
    'The new pods mount a PersistentVolumeClaim that does not exist. Create it first.',
  ),
  'pvc-read-write-once': defineErrorRule(
    'unsafe-strategy',
    'Only one node can mount the volume, and both versions would write to it. Use `ReadWriteMany`.',
  ),
  'pvc-read-write-once-pod': defineErrorRule(
    'unsafe-strategy',
    'Only one pod can mount the volume, so the canary cannot start. Use `ReadWriteMany`.',
  ),
  'host-port': defineErrorRule(
    'unsafe-strategy',
    'Each pod needs its own node for a host port, and there may be too few. Remove the host port, or add nodes.',
  ),
  'pod-anti-affinity': defineWarningRule(
    'unsafe-strategy',
    'A required `podAntiAffinity` needs more nodes than there are. Make it preferred, or add nodes.',
  ),
  'quota-exceeded': defineErrorRule(
    'policy-mismatch',
    "A ResourceQuota is too small for the rollout's peak. Raise it, or use `promote-at: last-step`.",
  ),
  'node-capacity': defineWarningRule(
    'policy-mismatch',
    "The nodes lack capacity for the rollout's peak. Add nodes, unless an autoscaler does.",
  ),
  'node-capacity-unchecked': defineNoteRule(
    'policy-mismatch',
    'Node capacity was not checked. Grant `list` on nodes and pods in a ClusterRole.',
  ),
  'sidecar-injected': defineNoteRule(
    'policy-mismatch',
    "A sidecar is injected into the canary's pods and counts towards their readiness. Only `plan` reports it.",
  ),
  'sidecar-stable-only': defineWarningRule(
    'policy-mismatch',
    "Stable's pods have an injected sidecar that the canary would lack. Check how the injector selects pods.",
  ),
  'sidecar-canary-only': defineWarningRule(
    'policy-mismatch',
    "The canary would get a sidecar that stable's pods lack. Restart stable if its pods predate the injector.",
  ),
  'admission-changes-canary': defineNoteRule(
    'policy-mismatch',
    "A mutating webhook changes only the canary's pods. The analysis measures the changed pods.",
  ),
  // The following rules check autoscalers.
  'autoscaler-multiple': defineErrorRule('autoscaler', 'Several autoscalers target stable. Keep one.'),
  'autoscaler-on-canary': defineErrorRule(
    'autoscaler',
    'An autoscaler targets the canary, which the rollout sizes. Remove it during the release.',
  ),
  'autoscaler-frozen': defineWarningRule(
    'autoscaler',
    'Stable does not scale during the rollout. Release under steady load.',
  ),
  'hpa-scaling-down': defineErrorRule(
    'autoscaler',
    'Stable has more pods than `maxReplicas`. Wait for the scale-down, or raise the maximum.',
  ),
  'hpa-scaling-up': defineErrorRule(
    'autoscaler',
    'Stable has fewer pods than `minReplicas`, and the pod count sets the weight. Wait for the scale-up.',
  ),
  'hpa-owned': defineErrorRule(
    'autoscaler',
    'A controller owns the HPA and would undo the pinned `minReplicas`. Set the minimum through that owner.',
  ),
  'hpa-shared-metrics': defineWarningRule(
    'autoscaler',
    "The canary's HPA scales on Object or External metrics, which count both versions. The canary may grow as large as stable.",
  ),
  'keda-paused-replicas': defineErrorRule(
    'autoscaler',
    'KEDA is about to scale stable to `paused-replicas`. Wait, or remove the annotation.',
  ),
  'vpa-on-stable': defineWarningRule(
    'autoscaler',
    "A VerticalPodAutoscaler resizes only stable's pods. Set `updateMode: Off` during the release.",
  ),
  // The following rules check an existing Deployment that the user names in `canary-deployment`.
  'pair-missing': defineErrorRule(
    'deployment-not-found',
    '`canary-deployment` does not exist. Fix the name, or remove the input.',
  ),
  'pair-is-stable': defineErrorRule('invalid-config', '`canary-deployment` names stable. Name the other Deployment.'),
  'pair-made-by-rollout': defineErrorRule(
    'object-exists',
    '`canary-deployment` names a canary that a rollout created. Remove the input.',
  ),
  'pair-in-use': defineErrorRule(
    'lock-held',
    'A rollout of another Deployment uses `canary-deployment`. Wait until it ends.',
  ),
  'pair-not-healthy': defineErrorRule(
    'canary-not-ready',
    '`canary-deployment` is paused, being deleted or rolling out. Resume it, or wait.',
  ),
  'pair-pods-not-ready': defineWarningRule(
    'invalid-config',
    '`canary-deployment` has pods that are not ready. They may still be unready when it is restored.',
  ),
  'pair-already-released': defineErrorRule(
    'canary-not-ready',
    '`canary-deployment` already serves the new version. Scale it to 0 first.',
  ),
  'pair-already-routed': defineErrorRule(
    'route-unsupported',
    'The route already sends requests to `canary-deployment`. Set that weight to 0.',
  ),
  'pair-container-missing': defineErrorRule(
    'invalid-config',
    '`canary-deployment` lacks the released container. Use the same container names as stable.',
  ),
  'pair-rollback-template': defineErrorRule(
    'invalid-config',
    'The previous revision differs in more than images, and `canary-deployment` only gets images. Remove the input.',
  ),
  'pair-template-differs': defineWarningRule(
    'invalid-config',
    '`canary-deployment` is configured differently from stable. The analysis compares both configurations.',
  ),
  'pair-same-labels': defineErrorRule(
    'unsafe-labels',
    "No label distinguishes the pods of `canary-deployment` from stable's. Add one, such as `track: canary`.",
  ),
  'pair-service-shared': defineErrorRule(
    'ambiguous-service',
    'A Service selects both versions, so requests bypass the route. Narrow its selector, or use `route: replicas`.',
  ),
  'pair-service-mismatch': defineErrorRule(
    'ambiguous-service',
    'With `route: replicas`, the Service must select `canary-deployment` too. Name one that does.',
  ),
  'pair-direct-service': defineWarningRule(
    'invalid-config',
    'A Service selects only `canary-deployment`. Its callers get the new version regardless of the weight.',
  ),
  'pair-capacity': defineErrorRule(
    'route-unsupported',
    'The old pods of `canary-deployment` leave the Service at the start. Scale it down first, or run more stable pods.',
  ),
  // The following rules check for controllers and GitOps tools that own the workload.
  'controller-owns-stable': defineErrorRule(
    'owned-by-controller',
    'A controller owns stable and would undo the promotion. Release through the owner.',
  ),
  'controller-owns-canary': defineErrorRule(
    'owned-by-controller',
    'A controller owns `canary-deployment`. Name a Deployment without an owner.',
  ),
  'owner-reference': defineErrorRule(
    'owned-by-controller',
    "An object has an owner reference, so an operator may undo the rollout's changes. Use `until: verdict`, and update the owner.",
  ),
  'gitops-owns-stable': defineErrorRule(
    'owned-by-controller',
    'Argo CD, Flux or Config Sync would undo the promotion. Use `until: verdict`, and commit the new version.',
  ),
  'gitops-owns-canary': defineErrorRule(
    'owned-by-controller',
    'A GitOps controller may reset `canary-deployment`. Make it ignore the image and replicas.',
  ),
  'gitops-owns-route': defineWarningRule(
    'owned-by-controller',
    "A GitOps controller may reset the route's weights. Add the ignore rules from the message. The action cannot see them, so then set `allow: gitops-owns-route`.",
  ),
  'gitops-owns-autoscaler': defineWarningRule(
    'owned-by-controller',
    'A GitOps controller may reset the pinned autoscaler. Add the ignore rules from the message.',
  ),
  'helm-managed': defineWarningRule(
    'owned-by-controller',
    'The next `helm upgrade` undoes the promotion. Release the chart with the `helm` input.',
  ),
  'flux-v1-managed': defineNoteRule(
    'owned-by-controller',
    'If Flux 1 still runs, it undoes the promotion. Use `until: verdict`, or remove its annotation.',
  ),
  'keel-policy': defineNoteRule(
    'owned-by-controller',
    'Keel may update stable without a canary. Remove `keel.sh/policy`.',
  ),
  'openshift-image-trigger': defineErrorRule(
    'owned-by-controller',
    'An OpenShift image trigger undoes the promotion. Run `oc set triggers --manual`.',
  ),
} satisfies Record<string, FindingDefinition>;
