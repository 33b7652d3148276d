// The pre-flight rules for API access, RBAC permissions, route discovery, the dry run, pod templates and `checks`.
import { defineErrorRule, defineNoteRule, defineWarningRule, type FindingDefinition } from './rule.ts';

export const CLUSTER_CATALOG = {
  'allow-unused': defineWarningRule(
    'invalid-config',
    'An entry of `allow` is not a rule id, and matches no finding in this run. Fix the typo or remove the entry.',
  ),
  'api-unreachable': defineErrorRule(
    'cluster-unreachable',
    "The API server did not answer, throttled the request or rejected the credentials. Check `server` in the kubeconfig, the runner's network and the credentials.",
  ),
  'api-forbidden': defineErrorRule(
    'forbidden',
    'RBAC denied a request. Grant the permission that the message names; `command: plan` prints the whole Role.',
  ),
  'api-rejected': defineErrorRule(
    'refused-by-cluster',
    'The API server rejected a request or its dry run: validation, a quota, a LimitRange, Pod Security or an admission policy. Fix the cause that its message names.',
  ),
  'admission-rewrites-template': defineErrorRule(
    'refused-by-cluster',
    'An admission webhook changes the update of stable, and changes its own result again, so the new version would never be observed. Release an image or template that the webhook leaves as it is.',
  ),
  'admission-rewrites-route': defineErrorRule(
    'route-unsupported',
    "A cluster default or a webhook changes the canary's route object, such as its class. Add the same field to your own route.",
  ),
  'kubeconfig-missing': defineErrorRule(
    'cluster-unreachable',
    'No kubeconfig was found in the input, `$KUBECONFIG`, `~/.kube/config` or the pod. Pass its content or path as `kubeconfig`, and check that the secret is not empty.',
  ),
  'kubeconfig-unreadable': defineErrorRule(
    'cluster-unreachable',
    'The kubeconfig cannot be read or parsed, often because it was truncated or mangled. Store it from the file: `gh secret set KUBECONFIG < FILE`.',
  ),
  'kubeconfig-wrong-content': defineErrorRule(
    'cluster-unreachable',
    'The text is YAML, but not a usable kubeconfig. Pass the output of `kubectl config view --raw --flatten --minify`.',
  ),
  'kubeconfig-no-context': defineErrorRule(
    'cluster-unreachable',
    'The kubeconfig has no context, or no current one. Set `context`, or check that the file is complete.',
  ),
  'kubeconfig-unknown-context': defineErrorRule(
    'cluster-unreachable',
    'The kubeconfig does not have the requested context. Set `context` to one that the message lists.',
  ),
  'kubeconfig-incomplete': defineErrorRule(
    'cluster-unreachable',
    'The context names a cluster or user that the kubeconfig does not have. Pass the whole file.',
  ),
  'kubeconfig-server': defineErrorRule(
    'cluster-unreachable',
    "The cluster's `server` is empty or not an HTTP URL. Check the step that writes the kubeconfig.",
  ),
  'kubeconfig-plain-http': defineErrorRule(
    'cluster-unreachable',
    'The `server` uses plain HTTP to a remote host, which exposes the credentials. Use HTTPS.',
  ),
  'kubeconfig-credentials': defineErrorRule(
    'cluster-unreachable',
    'The credentials are redacted, an unexpanded variable, still in base64, or from the removed auth provider `gcp` or `azure`. Write the real value into the kubeconfig, or use a credential plugin.',
  ),
  'kubeconfig-no-user': defineWarningRule(
    'cluster-unreachable',
    'The context names no user, so no credentials are sent. Set its `user`.',
  ),
  'kubeconfig-duplicate-name': defineWarningRule(
    'cluster-unreachable',
    "Two different clusters or users share a name, and the first wins. Rename one, or pass only this cluster's file.",
  ),
  'kubeconfig-expiry': defineErrorRule(
    'credentials-expire',
    'The cluster credentials expire before the rollout can end (error) or may do so (warning). Use longer-lived credentials, an `exec` plugin or a `tokenFile`.',
  ),
  'provider-credentials-expiry': defineErrorRule(
    'credentials-expire',
    'The credentials of a metrics provider cannot be refreshed and may expire during the rollout. Use credentials that last longer or refresh.',
  ),
  'namespace-missing': defineErrorRule(
    'deployment-not-found',
    'The namespace does not exist. Check `namespace` and the kubeconfig, or create the namespace in an earlier step.',
  ),
  'stable-deleted': defineErrorRule(
    'deployment-not-found',
    'The Deployment was deleted during pre-flight. Restore it and run again.',
  ),
  'rbac-missing': defineErrorRule(
    'forbidden',
    'The credentials lack RBAC permissions that the rollout needs. Ask a cluster admin to apply the Role and RoleBinding in the report.',
  ),
  'rbac-autoscaler': defineErrorRule(
    'autoscaler',
    'An autoscaler targets stable, and the credentials cannot pin or copy it. Apply the Role in the report.',
  ),
  'rbac-anonymous': defineErrorRule(
    'forbidden',
    'The API server treats the credentials as `system:anonymous`. Use a token or certificate of this cluster.',
  ),
  'rbac-wrong-namespace': defineErrorRule(
    'forbidden',
    'The credentials have no permissions in this namespace, but have some in one with a similar name. Check `namespace` for a typo.',
  ),
  'rbac-unreadable': defineWarningRule(
    'policy-mismatch',
    'Some kinds could not be listed, so their checks were skipped. It is a note if RBAC denies them and none is a network policy. Grant `list` on them, as in the Role that `command: plan` prints.',
  ),
  'route-none-found': defineErrorRule(
    'route-not-found',
    'No supported route points to the Service; the reason code is `forbidden` if some kinds could not be listed. Set `route: KIND/NAME`, or `route: replicas` to split by pod count.',
  ),
  'route-ambiguous': defineErrorRule(
    'ambiguous-route',
    'Several routes point to the Service. List those to split in `route`; the report has a block to paste.',
  ),
  'route-missing': defineErrorRule(
    'route-not-found',
    "The route named in `route` does not exist in the Deployment's namespace. Fix the name, or omit `route`.",
  ),
  'route-without-service': defineErrorRule(
    'route-not-found',
    'No Service selects the pods, so no route can reach them. For queue workers, set `route: replicas`.',
  ),
  'route-mixed-routers': defineErrorRule(
    'route-unsupported',
    '`route` names objects of different routers. All routes of a rollout must belong to one router.',
  ),
  'route-kind-not-served': defineErrorRule(
    'route-not-found',
    'The cluster does not serve the kind named in `route` in a supported version. Check the kubeconfig, or omit `route`.',
  ),
  'route-kinds-unlisted': defineWarningRule(
    'forbidden',
    'Route discovery skipped kinds that the credentials cannot list. Set `route: KIND/NAME` to skip discovery.',
  ),
  'route-group-unsupported': defineErrorRule(
    'route-not-found',
    'The named route exists only in an unsupported API group. See the message for an alternative.',
  ),
  'route-mesh-unsupported': defineErrorRule(
    'route-unsupported',
    'The cluster has the CRDs of an unsupported mesh that also reads this kind of route. Use the alternative in the message, or delete the CRDs if the mesh is gone.',
  ),
  'route-write-impossible': defineErrorRule(
    'route-unsupported',
    'The rollout cannot plan a change to an object in its current state. Fix the object that the message names.',
  ),
  'weight-granularity': defineWarningRule(
    'route-unsupported',
    "The route's controller is not known to support weights this fine, so they are rounded. Use coarser weights, or allow the value in the message to keep them; the id only hides the warning.",
  ),
  'mirror-unsupported': defineErrorRule(
    'route-unsupported',
    'The router cannot mirror a share of the requests. Remove `mirror`, or use a router that the message lists.',
  ),
  'mirror-repeated-requests': defineErrorRule(
    'route-unsupported',
    'Mirrored requests run twice, including orders and payments. Set `allow: repeated-requests` only if they are idempotent or the canary writes elsewhere.',
  ),
  'preview-unsupported': defineErrorRule(
    'route-unsupported',
    'The router cannot match the header or cookie of `preview` or `match`. Use a router that the message lists, or `kubectl port-forward`.',
  ),
  'preview-counted': defineErrorRule(
    'route-unsupported',
    "Preview requests would reach the canary's pods and count in its metrics. Remove `preview`, or set `allow: counted-preview`.",
  ),
  'app-already-running': defineWarningRule(
    'invalid-config',
    'A first release creates a Deployment whose image already runs under a different name. To update that Deployment, use its name in the manifest.',
  ),
  'helm-release-name': defineErrorRule(
    'invalid-config',
    "The manifest was rendered with Helm's placeholder `release-name`, and the app already runs under another name. Render with `helm template RELEASE CHART`, or set `allow: release-name`.",
  ),
  'manifest-stale-config': defineWarningRule(
    'invalid-config',
    'The pods read a ConfigMap that differs between the manifest and the cluster, and it is not released. Use `apply` instead of `manifest`.',
  ),
  'manifest-unreleased-objects': defineWarningRule(
    'invalid-config',
    'Objects besides the Deployment differ from the cluster, and are not released. Use `apply` instead of `manifest` to release them too.',
  ),
  'manifest-uncompared-objects': defineWarningRule(
    'invalid-config',
    'The manifest has objects besides the Deployment, which were neither compared nor released. Use `apply` instead of `manifest` to release them too.',
  ),
  'container-memory-unit': defineNoteRule(
    'invalid-config',
    'A memory request or limit is in bytes or millibytes, such as `400m`. Use `400Mi`.',
  ),
  'probe-port-undeclared': defineNoteRule(
    'invalid-config',
    'A probe names a port that its container does not declare. Name the port in `ports`, or use its number.',
  ),
  'reference-missing': defineErrorRule(
    'invalid-config',
    'The new pods need a ConfigMap or Secret that does not exist. Create it first, or mark it `optional: true`.',
  ),
  'reference-key-missing': defineErrorRule(
    'invalid-config',
    'The new pods need a key that their ConfigMap lacks. Add the key or fix its name.',
  ),
  'reference-csi-secret': defineWarningRule(
    'invalid-config',
    'A Secret does not exist yet, but the Secrets Store CSI driver may create it. Check that it is in the `secretObjects` of the SecretProviderClass.',
  ),
  'reference-unchecked': defineWarningRule(
    'invalid-config',
    'ConfigMaps or Secrets of the pod template could not be read, so they may be missing. Grant `get` on them; only the names of Secrets are requested.',
  ),
  'check-no-port': defineErrorRule(
    'invalid-config',
    'An HTTP check has no port, and neither a Service nor a container declares one. Set `port` next to `path`.',
  ),
  'check-fails-on-stable': defineWarningRule(
    'check-failed',
    'An HTTP check fails on stable or could not be run there. Fix the check, unless only the new version is meant to pass it.',
  ),
  'check-job-placeholder': defineErrorRule(
    'invalid-config',
    'A check Job uses a placeholder that has no value in this release. Specify the address or image instead.',
  ),
  'check-job-namespace': defineErrorRule(
    'invalid-config',
    "A check Job names a namespace other than the Deployment's. Remove `metadata.namespace`.",
  ),
  'check-job-labels': defineErrorRule(
    'invalid-config',
    "The pods of a check Job match the app's selector and could receive user traffic. Change their labels.",
  ),
  'workflow-no-token': defineErrorRule(
    'invalid-config',
    "`checks` names a workflow, and `github-token` is empty. Omit the input to use the job's token.",
  ),
  'workflow-permission': defineErrorRule(
    'forbidden',
    "The job's token cannot dispatch workflows. Add `actions: write` to the job's `permissions`.",
  ),
  'workflow-missing': defineErrorRule(
    'invalid-config',
    'A workflow in `checks` is not on the default branch. Merge it first, or fix its name.',
  ),
  'workflow-disabled': defineErrorRule(
    'invalid-config',
    "A workflow in `checks` is disabled. Enable it on the repository's Actions tab.",
  ),
  'workflow-ref-unknown': defineErrorRule(
    'invalid-config',
    'GitHub did not report which branch a workflow in `checks` would run on. Run again.',
  ),
  'workflow-unchecked': defineWarningRule(
    'invalid-config',
    'A workflow in `checks` could not be read, so it may fail to start. Give the job `contents: read`.',
  ),
  'workflow-no-dispatch': defineErrorRule(
    'invalid-config',
    'A workflow in `checks` has no `workflow_dispatch` trigger. Add it under `on:`.',
  ),
  'workflow-required-inputs': defineErrorRule(
    'invalid-config',
    'A workflow in `checks` requires inputs that the rollout does not send. Give them a `default`, or make them optional.',
  ),
  'workflow-no-inputs': defineWarningRule(
    'invalid-config',
    'A workflow in `checks` declares none of the inputs that identify the canary. Declare those that it needs.',
  ),
  'workflow-run-name': defineWarningRule(
    'invalid-config',
    'GitHub Enterprise Server up to 3.19 does not return the id of a dispatched run. Declare the input `check-id` and use it in `run-name`.',
  ),
} satisfies Record<string, FindingDefinition>;
