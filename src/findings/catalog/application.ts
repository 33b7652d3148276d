import { defineErrorRule, defineWarningRule, type FindingDefinition } from './rule.ts';

export const APPLICATION_CATALOG = {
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
    'A Secret that a rolled-back release left keeps its generated values, but the chart generates new ones for each upgrade. Keep them with `lookup`.',
  ),
  'helm-hook-changes-config': defineWarningRule(
    'invalid-config',
    'A pre-upgrade hook replaces a ConfigMap or Secret that stable reads, so stable gets the change untested. Give the hook an object of its own.',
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
  'application-other-namespace': defineErrorRule(
    'invalid-config',
    'An object in `apply` or `migrations` names another namespace than the release has. Remove it from the object, or remove the input `namespace`.',
  ),
  'application-left-over': defineWarningRule(
    'release-incomplete',
    'A release without a canary left something in place, such as new objects after a failed migration. The message says what, and how to remove it.',
  ),
  'prune-keeps-object': defineWarningRule(
    'invalid-config',
    '`prune` keeps an object that the files no longer have, because it may hold data or kubectl would not prune its kind. Delete it by hand if it is no longer needed.',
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
  'rollback-incomplete': defineWarningRule(
    'nothing-to-roll-back',
    'A rollback does not undo migrations, and keeps objects that may hold data. With `apply` it also keeps Secrets and new objects, and does not restore pruned objects. Undo these by hand if needed.',
  ),
} satisfies Record<string, FindingDefinition>;
