import { defineErrorRule, defineNoteRule, defineWarningRule, type FindingDefinition } from './rule.ts';

export const WHOLE_RELEASE_CATALOG = {
  'helm-arguments': defineErrorRule(
    'invalid-config',
    'The input `helm` is not one `helm upgrade` command. It runs without a shell and without standard input, so pipes, `$(…)` and `-f -` do not work. The cluster comes from `kubeconfig` and `context`, not from `HELM_KUBE*` variables.',
  ),
  'helm-failed': defineErrorRule(
    'invalid-config',
    'Helm could not fetch or render the chart, or read the release. Its error is in the job log only, because it may quote a secret.',
  ),
  'helm-release-pending': defineErrorRule(
    'lock-held',
    'Another Helm operation on the release is running or was interrupted. Wait for it, or delete the Secret or ConfigMap of the pending revision.',
  ),
  'helm-field-conflict': defineErrorRule(
    'refused-by-cluster',
    'Helm 4 would fail, because the chart changes a field that kubectl, an autoscaler or another client has set. Add `--force-conflicts`, or remove the field from the chart.',
  ),
  'helm-generated-value': defineWarningRule(
    'invalid-config',
    'The chart may generate new values for an existing Secret. Keep them with `lookup`, and give `helm template` the flag `--dry-run=server`.',
  ),
  'helm-hook-changes-config': defineWarningRule(
    'invalid-config',
    'A pre-upgrade hook replaces a ConfigMap or Secret that stable reads. It is immutable, or the new version does not read it, so it cannot be tested in a copy. Give the hook an object of its own.',
  ),
  'program-not-installed': defineErrorRule(
    'invalid-config',
    '`helm` needs Helm 3.13 or later on the runner, and a kustomization needs `kubectl` or `kustomize`. Install it in an earlier step.',
  ),
  'apply-unreadable': defineErrorRule(
    'invalid-config',
    'A path in `apply` or `migrations` is missing, too large or not Kubernetes YAML, or a kustomization does not build. Fix the file that the message names.',
  ),
  'application-deployment-missing': defineErrorRule(
    'invalid-config',
    'The chart or the manifests do not have the Deployment that `deployment` names, or have it in another namespace. Name the Deployment that gets the canary.',
  ),
  'service-without-canary': defineWarningRule(
    'invalid-config',
    'The release changes a Deployment that serves traffic, and `deployment` does not name it. It gets an ordinary rolling update. Add it to `deployment`.',
  ),
  'traffic-path-broken': defineErrorRule(
    'service-not-found',
    'A route or Service that reaches its pods today would not after the release. Correct the backend, port or selector that the message names.',
  ),
  'released-without-canary': defineErrorRule(
    'invalid-config',
    "The step for another Deployment has already released this one's version, without a canary. Name both Deployments in one step.",
  ),
  'config-reader-not-restarted': defineWarningRule(
    'invalid-config',
    'Another workload reads a ConfigMap or Secret that the release changes, and is not restarted. Release it too, or restart it.',
  ),
  'service-override-hidden': defineWarningRule(
    'invalid-config',
    "An input of a step with several Deployments overrides a key in the config file's `services`. Move the input to the top level of the file.",
  ),
  'deployments-share-service': defineErrorRule(
    'invalid-config',
    'Two Deployments in `deployment` are behind one Service, so their canaries cannot get separate weights. Name only one of them, or give each its own Service.',
  ),
  'rollback-released-apart': defineErrorRule(
    'nothing-to-roll-back',
    '`command: rollback` names several Deployments that were last released separately. Roll back one at a time.',
  ),
  'target-port-moves': defineWarningRule(
    'invalid-config',
    "The release changes the `targetPort` of stable's Service. Routed requests are safe, but other clients lose some while stable is updated. To avoid that, first release a named `targetPort`.",
  ),
  'target-port-shared': defineErrorRule(
    'invalid-config',
    'The release changes the `targetPort` of a Service that must reach both versions, as with `route: replicas`, `route: selector` or `promote-at: last-step`. First release a named `targetPort`, then change the number.',
  ),
  'service-address-removed': defineWarningRule(
    'invalid-config',
    "The release removes stable's Service or one of its ports, so requests fail until their route or client has switched. To lose none, add the new one first, and remove the old one in the next release.",
  ),
  'replicas-left-to-autoscaler': defineNoteRule(
    'autoscaler',
    '`replicas` in the chart or manifests would shrink a workload that an autoscaler has grown, so its current size is kept. Remove `replicas` from the files.',
  ),
  'rollback-resets-replicas': defineWarningRule(
    'autoscaler',
    "`helm rollback` shrinks an autoscaled workload to the earlier revision's `replicas` for a moment. To avoid that, release the earlier commit.",
  ),
  'rollback-build-unknown': defineErrorRule(
    'nothing-to-roll-back',
    'The app has a moving tag such as `latest`, and the build that it ran before is not on record. Release that build by its digest.',
  ),
  'policy-after-canary': defineWarningRule(
    'policy-mismatch',
    'A NetworkPolicy could block running pods, so the canary runs without it. If the new version needs it, release the policy first.',
  ),
  'prerequisite-after-canary': defineErrorRule(
    'invalid-config',
    'The canary or a new backend cannot start without a Secret or key that only the promotion would add. Add it in one release, and use it in the next.',
  ),
  'application-other-namespace': defineErrorRule(
    'invalid-config',
    'An object in `apply` or `migrations` names another namespace than the release has. Remove it from the object, or remove the input `namespace`.',
  ),
  'application-left-over': defineWarningRule(
    'release-incomplete',
    'A release without a canary left something in place, such as new objects after a failed migration. The message says what, and how to remove it.',
  ),
  'release-deletes-data': defineErrorRule(
    'invalid-config',
    'The release would delete a PersistentVolumeClaim, or an object that takes data with it. Keep the object, or name it in `allow`, as in `delete:PersistentVolumeClaim/uploads`. This rule id does not permit a deletion.',
  ),
  'prune-keeps-object': defineWarningRule(
    'invalid-config',
    '`prune` keeps an object that the files no longer have, because it may hold data or kubectl would not prune its kind. Delete it by hand if it is no longer needed.',
  ),
  'prune-keeps-previous-config': defineNoteRule(
    'invalid-config',
    '`prune` keeps a ConfigMap or Secret of the previous version, so that `command: rollback` can start its pods. The next release deletes it.',
  ),
  'apply-keeps-fields': defineWarningRule(
    'invalid-config',
    'An object was applied server-side by another field manager than `kubectl`, and keeps fields that the files do not have. If the files once had them, remove them by hand.',
  ),
  'job-after-canary': defineNoteRule(
    'invalid-config',
    'A Job runs only when the release is promoted. If it migrates a database, the canary meets the old schema. To run it first, make it a `pre-upgrade` hook, or with `apply` name it in `migrations`.',
  ),
  'job-hook-not-run': defineWarningRule(
    'invalid-config',
    'A Job in `apply` is a hook for an event such as `test`, `pre-delete` or `SyncFail`, so the action does not run it. Run it in a step of its own, or make it a `PostSync` hook.',
  ),
  'application-kind-unknown': defineErrorRule(
    'refused-by-cluster',
    'The cluster does not serve the kind of an object in the release. Install its CRD, or fix `apiVersion`.',
  ),
  'application-object-refused': defineErrorRule(
    'refused-by-cluster',
    'The API server refused the dry run of an object in the release. Fix the object. If it is a Job that must run again, name it in `migrations`.',
  ),
  'application-too-large': defineErrorRule(
    'invalid-config',
    'A release can change at most 2,000 objects. Release the rest in a separate step.',
  ),
  'follower-invalid': defineErrorRule(
    'invalid-config',
    'An entry of `followers` matches no Deployment, StatefulSet, DaemonSet or CronJob that runs the repository of `image`. Fix the name or the selector.',
  ),
  'migration-missing': defineErrorRule(
    'invalid-config',
    'An entry of `migrations` names a Job that the release does not have, or a file with other objects than Jobs. Write `job/NAME` or the path of a Job manifest.',
  ),
  'rollback-needs-helm': defineErrorRule(
    'invalid-config',
    'Helm made the last release, so only Helm can roll all of it back. Give `command: rollback` the same `helm` input.',
  ),
  'rollback-no-helm-revision': defineErrorRule(
    'nothing-to-roll-back',
    'The Helm release has no earlier successful revision. Release the earlier version with `command: run`.',
  ),
  'rollback-restores-nothing': defineErrorRule(
    'nothing-to-roll-back',
    'The last release changed only what a rollback does not undo, such as the size of a volume claim. Release the earlier commit with `command: run`.',
  ),
  'rollback-secret-unknown': defineErrorRule(
    'nothing-to-roll-back',
    'The last release changed or deleted a Secret that the earlier version reads, and its rollback record is gone. Release the earlier commit, or restore the Secret by hand and allow it.',
  ),
  'rollback-later-edit': defineWarningRule(
    'nothing-to-roll-back',
    'A field was edited after the last release. The message says whether the rollback keeps or overwrites that edit.',
  ),
  'rollback-incomplete': defineWarningRule(
    'nothing-to-roll-back',
    'A rollback does not undo migrations, and keeps data and objects that are in use. Undo these by hand if needed. If the earlier content of an object is not on record, the rollback ends as `halted`.',
  ),
} satisfies Record<string, FindingDefinition>;
