// Detects GitOps tools and operators that may revert the rollout's changes, and builds snippets that make them ignore
// those fields.

import type { FieldPath } from '../../kube/objects/field-managers.ts';
import { escapePointerSegment, splitJsonPointer } from '../../kube/objects/json-patch.ts';
import {
  formatObjectRef,
  getApiGroup,
  getCachedObject,
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  toCacheKey,
} from '../../kube/objects/objects.ts';
import {
  describeManagingTool,
  findManagingTool,
  listRouteOwners,
  type ManagingTool,
} from '../../kube/objects/owner.ts';
import type { Target } from '../../model/plan.ts';
import { getWorkloadKind } from '../../model/workload-kind.ts';
import { isStableUpdatedInPlace } from '../../rollout/machine/phases/in-place.ts';
import { formatDuration } from '../../util/format.ts';
import { asArray, asRecord, asString } from '../../util/shape.ts';
import { getDeploymentRef } from '../../workloads/deployment/canary/version-objects.ts';
import { toSanitizedLine } from '../../workloads/deployment/read/shape.ts';
import { type CheckContext, defineRule, type ReportFinding } from '../define-rule.ts';

/**
 * A segment of a router's field path, from which the GitOps ignore snippets are built. Its text comes from object names
 * and labels that Kubernetes has validated.
 */

type FieldPathToken = { readonly kind: 'field' | 'entries' | 'entry'; readonly text: string };

/**
 * Splits a path such as `spec.rules[0].backendRefs[checkout].weight` into tokens. Brackets select all list entries
 * (`[0]`, `[]`), the entry with that name, or the entry with another field value (`route[destination.host=checkout]`).
 */
const tokenizeFieldPath = (field: string): readonly FieldPathToken[] =>
  [...field.matchAll(/([^.[\]]+)|\[([^\]]*)\]/g)].map(([, name, entry = '']): FieldPathToken => {
    if (name !== undefined) return { kind: 'field', text: name };
    return /^\d*$/.test(entry) ? { kind: 'entries', text: entry } : { kind: 'entry', text: entry };
  });

const removeDuplicates = (texts: readonly string[]): readonly string[] => [...new Set(texts)];

/**
 * Builds one jq path that matches the field in every rule, such as `.spec.rules[]?.backendRefs[]? | select(.name ==
 * "checkout") | .weight`.
 */
const toJqPath = (field: string): string => {
  let path = '';
  for (const { kind, text } of tokenizeFieldPath(field)) {
    if (kind === 'entries') {
      path += '[]?';
    } else if (kind === 'entry') {
      const [member = '', value] = text.split('=');
      const [name, expected] = value === undefined ? ['name', member] : [member, value];
      path += `[]? | select(.${name} == ${JSON.stringify(expected)})`;
    } else {
      path += path.endsWith(')') ? ` | .${text}` : `.${text}`;
    }
  }
  return path;
};

/** A JSON Pointer cannot select a list entry by name, so the pointer ends at the list that contains the entry. */
const toJsonPointer = (field: string): string => {
  const tokens = tokenizeFieldPath(field);
  const end = tokens.findIndex(({ kind, text }) => kind === 'entry' || (kind === 'entries' && text === ''));
  return tokens
    .slice(0, end === -1 ? tokens.length : end)
    .map(({ text }) => `/${escapePointerSegment(text)}`)
    .join('');
};

/**
 * Builds the YAML that makes a GitOps tool ignore `fields`, given as router field paths or JSON Pointers. Returns null
 * if there are no fields, or for plain Helm, which never reverts by itself.
 */
export const buildGitOpsIgnoreSnippet = (
  owner: ManagingTool,
  ref: ObjectRef,
  fields: readonly string[],
): string | null => {
  if (fields.length === 0) return null;
  switch (owner.tool) {
    case 'argo-cd':
      return joinLines([...ARGO_CD_NOTE, ...buildArgoCdIgnoreSnippet(owner, ref, fields)]);
    case 'kustomization':
      return joinLines([
        ...KUSTOMIZATION_NOTE,
        ...buildKustomizationIgnoreSnippet(owner, ref, toUniqueJsonPointers(fields)),
      ]);
    case 'helm-release':
      return joinLines(buildHelmReleaseIgnoreSnippet(owner, ref, toUniqueJsonPointers(fields)));
    case 'config-sync':
      return joinLines(CONFIG_SYNC_SNIPPET);
    case 'helm':
      return null;
  }
};

const joinLines = (texts: readonly string[]): string => texts.join('\n');
const isJsonPointer = (field: string): boolean => field.startsWith('/');
const toUniqueJsonPointers = (fields: readonly string[]): readonly string[] =>
  removeDuplicates(fields.map((field) => (isJsonPointer(field) ? field : toJsonPointer(field))));

const quoteYamlString = (text: string): string => `'${text.replaceAll("'", "''")}'`;

const formatOwnerMetadataYaml = ({ name, namespace }: ManagingTool): readonly string[] => {
  if (name === null) return [];
  const lines = ['metadata:', `  name: ${name}`];
  if (namespace !== null) lines.push(`  namespace: ${namespace}`);
  return lines;
};

/**
 * With RespectIgnoreDifferences, an Argo CD sync keeps a custom resource's whole list as it is in the cluster:
 * https://github.com/argoproj/argo-cd/issues/17694
 */
const ARGO_CD_NOTE = ['# While this is set, a sync does not update these lists. Remove it to change them in git.'];

/**
 * Builds Argo CD's `ignoreDifferences` setting. See https://argo-cd.readthedocs.io/en/stable/user-guide/diffing/ and
 * …/sync-options/#respect-ignore-difference-configs
 */
const buildArgoCdIgnoreSnippet = (
  owner: ManagingTool,
  ref: ObjectRef,
  fields: readonly string[],
): readonly string[] => {
  const jqPaths = removeDuplicates(fields.filter((field) => !isJsonPointer(field)).map(toJqPath));
  const pointers = fields.filter(isJsonPointer);
  const lines = [
    'apiVersion: argoproj.io/v1alpha1',
    'kind: Application',
    ...formatOwnerMetadataYaml(owner),
    'spec:',
    '  ignoreDifferences:',
    `    - group: ${getApiGroup(ref) === '' ? '""' : getApiGroup(ref)}`,
    `      kind: ${ref.kind}`,
    `      name: ${ref.name}`,
    `      namespace: ${ref.namespace}`,
  ];
  const formatListItem = (path: string): string => `        - ${quoteYamlString(path)}`;
  if (jqPaths.length > 0) lines.push('      jqPathExpressions:', ...jqPaths.map(formatListItem));
  if (pointers.length > 0) lines.push('      jsonPointers:', ...pointers.map(formatListItem));
  lines.push('  syncPolicy:', '    syncOptions:', '      - RespectIgnoreDifferences=true');
  return lines;
};

const formatFluxTargetYaml = (ref: ObjectRef, indent: string): readonly string[] => {
  const lines = ['target:'];
  if (getApiGroup(ref) !== '') lines.push(`  group: ${getApiGroup(ref)}`);
  lines.push(`  kind: ${ref.kind}`, `  name: ${ref.name}`, `  namespace: ${ref.namespace}`);
  return lines.map((line) => `${indent}${line}`);
};

const KUSTOMIZATION_NOTE = [
  '# Needs kustomize-controller 1.9 or later. On older versions, annotate the object in git with',
  '# kustomize.toolkit.fluxcd.io/ssa: IfNotPresent (Merge is not enough: these lists have one owner).',
];

/**
 * Builds ignore rules for a Flux Kustomization, which then keeps the values that another tool patched:
 * https://fluxcd.io/flux/components/kustomize/kustomizations/#ignore-rules
 */
const buildKustomizationIgnoreSnippet = (
  owner: ManagingTool,
  ref: ObjectRef,
  pointers: readonly string[],
): readonly string[] => [
  'apiVersion: kustomize.toolkit.fluxcd.io/v1',
  'kind: Kustomization',
  ...formatOwnerMetadataYaml(owner),
  'spec:',
  '  ignore:',
  '    - paths:',
  ...pointers.map((path) => `        - ${quoteYamlString(path)}`),
  ...formatFluxTargetYaml(ref, '      '),
];

/**
 * The annotation that makes Config Sync ignore changes to an object:
 * https://cloud.google.com/kubernetes-engine/config-sync/docs/how-to/ignore-object-mutations
 */
const CONFIG_SYNC_SNIPPET = [
  '# Add this to the object in git. While it is set, changes in git are not applied to the object.',
  'metadata:',
  '  annotations:',
  '    client.lifecycle.config.k8s.io/mutation: ignore',
];

/**
 * Builds drift detection ignore rules for a Flux HelmRelease:
 * https://fluxcd.io/flux/components/helm/helmreleases/#ignore-rules
 */
const buildHelmReleaseIgnoreSnippet = (
  owner: ManagingTool,
  ref: ObjectRef,
  pointers: readonly string[],
): readonly string[] => [
  'apiVersion: helm.toolkit.fluxcd.io/v2',
  'kind: HelmRelease',
  ...formatOwnerMetadataYaml(owner),
  'spec:',
  '  driftDetection:',
  '    ignore:',
  '      - paths:',
  ...pointers.map((path) => `          - ${quoteYamlString(path)}`),
  ...formatFluxTargetYaml(ref, '        '),
];

const IMAGE_TRIGGERS_ANNOTATION = 'image.openshift.io/triggers';

const KEEL_POLICY_KEY = 'keel.sh/policy';

/**
 * Matches the policies under which Keel updates images. Any other value disables updates (github.com/keel-hq/keel,
 * internal/policy/policy.go).
 */
const KEEL_UPDATE_POLICY = /^(all|major|minor|patch|force)$|^(glob|regexp):/;

/**
 * A Keel policy is only a warning, because the Deployment does not show whether Keel is running or whether the next tag
 * matches the policy.
 */
const checkKeelPolicy = ({ cache, target }: CheckContext, report: ReportFinding): void => {
  const ref = getDeploymentRef(target, 'stable');
  const metadata = getCachedObject(cache, ref)?.metadata;
  const policy = metadata?.annotations?.[KEEL_POLICY_KEY] ?? metadata?.labels?.[KEEL_POLICY_KEY];
  if (policy === undefined || !KEEL_UPDATE_POLICY.test(policy)) return;
  report('keel-policy', {
    where: formatObjectRef(ref),
    message: `${formatObjectRef(ref)} has \`${KEEL_POLICY_KEY}: ${toSanitizedLine(policy)}\`. Keel may deploy an image to stable as soon as it is pushed, without canary steps, even after a rollback.`,
    advice: `Remove ${KEEL_POLICY_KEY} from the Deployment, so that only releases change the image.`,
  });
};

interface ImageTrigger {
  readonly stream: string;
  /**
   * The field that the trigger writes, such as `spec.template.spec.containers[?(@.name=="web")].image`. The brackets
   * may hold an index instead.
   */
  readonly field: string;
}

/**
 * Parses the unpaused OpenShift image triggers, in the format that `oc new-app` and `oc set triggers` write
 * (github.com/openshift/library-go, pkg/image/trigger/types.go).
 */
const parseActiveImageTriggers = (text: string): readonly ImageTrigger[] => {
  try {
    return asArray(JSON.parse(text))
      .map(asRecord)
      .filter(({ paused }) => String(paused) !== 'true')
      .map(({ from, fieldPath }) => ({
        stream: asString(asRecord(from)['name']) ?? '?',
        field: asString(fieldPath) ?? '',
      }));
  } catch {
    return [];
  }
};

/** An image trigger matters only if it may write to a container that this release updates. */
const isTriggerForReleasedContainer = ({ field }: ImageTrigger, { images, template }: Target): boolean => {
  const [, name] = /@\.name\s*==?\s*\\?["']([^"'\\]+)/.exec(field) ?? [];
  return template !== null || name === undefined || images.some(({ container }) => container === name);
};

/**
 * OpenShift's trigger controller restores the image stream's image whenever the Deployment changes, which immediately
 * undoes `kubectl set image` or a promotion: https://github.com/openshift/origin/issues/25662
 */
const checkOpenShiftImageTriggers = ({ cache, target }: CheckContext, report: ReportFinding): void => {
  const ref = getDeploymentRef(target, 'stable');
  const annotation = getCachedObject(cache, ref)?.metadata.annotations?.[IMAGE_TRIGGERS_ANNOTATION];
  if (annotation === undefined) return;
  const trigger = parseActiveImageTriggers(annotation).find((candidate) =>
    isTriggerForReleasedContainer(candidate, target),
  );
  if (trigger === undefined) return;
  report('openshift-image-trigger', {
    where: formatObjectRef(ref),
    message: `${formatObjectRef(ref)} has an OpenShift image trigger, which reverts any promoted image to ImageStreamTag ${toSanitizedLine(trigger.stream)}.`,
    advice: `Disable the trigger: \`oc -n ${target.namespace} set triggers deployment/${target.deployment} --manual\``,
  });
};

const POD_TEMPLATE_PATH: FieldPath = ['f:spec', 'f:template'];

/**
 * Lists the `managedFields` paths that promotion writes on stable: each container's image, or the whole pod template.
 */
const listPromotedFieldPaths = ({ images, template }: Target): readonly FieldPath[] => {
  if (template !== null) return [POD_TEMPLATE_PATH];
  return images.map(({ container }) => [
    ...POD_TEMPLATE_PATH,
    'f:spec',
    'f:containers',
    `k:${JSON.stringify({ name: container })}`,
    'f:image',
  ]);
};

/** Returns the released workload if it is also the route, as a Knative Service is. Returns undefined for a Deployment. */
const findSelfRoutingWorkloadRef = (target: Target): ObjectRef | undefined =>
  getWorkloadKind(target).updatesStable ? undefined : target.routes[0];

const findFieldOwner = (cache: ObjectCache, ref: ObjectRef, paths: readonly FieldPath[]): ManagingTool | null => {
  const object = getCachedObject(cache, ref);
  return object === null ? null : findManagingTool(object, paths);
};

// --- Ownership of the stable workload ---

/** Describes when each GitOps tool reverts a change. The object does not show the tool's exact settings. */
const REVERT_TIMING_BY_TOOL: Readonly<Record<Exclude<ManagingTool['tool'], 'helm'>, string>> = {
  'argo-cd': 'at its next sync, or within seconds if self-heal is enabled',
  kustomization: 'at its next reconciliation',
  'helm-release': 'at its next upgrade, or earlier if `driftDetection` is enabled',
  'config-sync': 'within seconds',
};

/**
 * The annotations that Flux 1 sets. The two `antecedent` keys come from its Helm operator:
 * https://github.com/fluxcd/flagger/issues/706
 */
const FLUX_V1_ANNOTATIONS = ['fluxcd.io/sync-checksum', 'flux.weave.works/antecedent', 'helm.fluxcd.io/antecedent'];

/**
 * Flux 1 re-applies every object from git at each sync, unless it has `fluxcd.io/ignore` (github.com/fluxcd/flux,
 * pkg/cluster/kubernetes/sync.go). This is only a warning, because the annotation remains after Flux 1 is uninstalled.
 */
const checkFluxV1Ownership = ({ cache }: CheckContext, report: ReportFinding, ref: ObjectRef): void => {
  const annotations = getCachedObject(cache, ref)?.metadata.annotations ?? {};
  const annotation = FLUX_V1_ANNOTATIONS.find((key) => annotations[key] !== undefined);
  if (annotation === undefined || annotations['fluxcd.io/ignore'] === 'true') return;
  const where = formatObjectRef(ref);
  const text = 'Flux 1 applied this object. If Flux 1 is still running, its next sync restores the old version.';
  const advice = `Set \`until: promotion\`, and commit the version to git once the canary has passed (docs/guides/gitops.md). If Flux 1 is no longer running, remove the annotation ${annotation}.`;
  report('flux-v1-managed', { where, message: `${where}: ${text}`, advice });
};

type OwnerReference = NonNullable<KubeObject['metadata']['ownerReferences']>[number];

/** An owner such as a ConfigMap, a ClusterRole or a SIG Apps Application usually exists only for garbage collection. */
const PASSIVE_OWNER_GROUPS = ['', 'rbac.authorization.k8s.io', 'app.k8s.io'];

const isGarbageCollectionOnlyOwner = (owner: OwnerReference): boolean =>
  PASSIVE_OWNER_GROUPS.includes(getApiGroup(owner));

/**
 * Reports owner references without `controller: true`, which operators often omit. Such an owner may exist only for
 * garbage collection, so `allow` can override the error. Owners with `controller: true` are rejected before the cluster
 * checks run.
 */
const checkOwnerReferences = ({ cache, spec, target }: CheckContext, report: ReportFinding): void => {
  // An object without `rejectionAdvice` only gets a warning.
  const checkOwnersOf = (ref: ObjectRef, effect: string, rejectionAdvice: string | null): void => {
    const where = formatObjectRef(ref);
    for (const owner of getCachedObject(cache, ref)?.metadata.ownerReferences ?? []) {
      if (owner.controller === true) continue;
      const name = toSanitizedLine(`${owner.kind} ${owner.name} (${owner.apiVersion})`);
      const message = `${where} is owned by ${name}. If an operator reconciles it, ${effect}.`;
      if (rejectionAdvice === null || isGarbageCollectionOnlyOwner(owner))
        report('owner-reference', { where, message, severity: 'warning' });
      else report('owner-reference', { where, message, advice: rejectionAdvice, allow: 'drift' });
    }
  };

  const workloadRef = findSelfRoutingWorkloadRef(target);
  if (spec.conduct.until?.kind !== 'promotion') {
    const advice =
      workloadRef === undefined
        ? 'Set `until: promotion`, and update the owner in a step that runs when the canary has passed (docs/guides/gitops.md).'
        : 'Release through the owning resource.';
    checkOwnersOf(workloadRef ?? getDeploymentRef(target, 'stable'), 'it will undo the promotion', advice);
  }
  if (getWorkloadKind(target).canary === 'borrowed')
    checkOwnersOf(
      getDeploymentRef(target, 'canary'),
      'it may reset the image and replicas while the canary has traffic',
      'Use a Deployment without an owner, or remove `canary-deployment`.',
    );
  if (workloadRef === undefined) {
    for (const ref of target.routes) checkOwnersOf(ref, 'it may reset the weights', null);
  }
};

const checkStableOwnership = (context: CheckContext, report: ReportFinding): void => {
  const { cache, spec, target, plan } = context;
  const workloadRef = findSelfRoutingWorkloadRef(target);
  const ref = workloadRef ?? getDeploymentRef(target, 'stable');
  const where = formatObjectRef(ref);
  const owner = findFieldOwner(cache, ref, listPromotedFieldPaths(target));
  if (owner?.tool === 'helm') {
    report('helm-managed', { where, message: `${where}: ${describeHelmOwnership(owner)}`, advice: HELM_ADVICE });
    return;
  }
  // With `until: promotion`, the GitOps tool itself updates stable.
  if (spec.conduct.until?.kind === 'promotion') return;
  if (owner === null) {
    checkFluxV1Ownership(context, report, ref);
    return;
  }
  const managedPart = target.template === null ? 'image' : 'pod template';
  const text = `its ${managedPart} is managed by ${describeManagingTool(owner)}, which would revert the promotion ${REVERT_TIMING_BY_TOOL[owner.tool]}.`;
  const canStopAtPromotion = workloadRef === undefined && (plan === null || !isStableUpdatedInPlace(plan));
  const advice = canStopAtPromotion
    ? 'Set `until: promotion` to end the job when the canary has passed. Then commit the new version to git, and finish with `command: resume` (docs/guides/gitops.md).'
    : 'Release through git instead of this step, and let the GitOps controller update stable.';
  report('gitops-owns-stable', { where, message: `${where}: ${text}`, advice, allow: 'drift' });
};

/**
 * Helm's three-way merge resets the image to the chart's value at each upgrade, even if the chart did not change:
 * https://helm.sh/docs/faq/changes_since_helm2/#improved-upgrade-strategy-3-way-strategic-merge-patches
 */
const describeHelmOwnership = (owner: ManagingTool): string =>
  `it is managed by ${describeManagingTool(owner)}. After a promotion, the next \`helm upgrade\` restores the old version.`;

/** The Helm warning is also shown after a rollback, so its advice does not name the new tag. */
const HELM_ADVICE =
  "Update the chart's values (often `image.tag`) in a step that runs only after a promotion (docs/guides/gitops.md).";

// --- Ownership of the canary, the routes and the autoscaler ---

const checkCanaryOwnership = ({ cache, target }: CheckContext, report: ReportFinding): void => {
  if (getWorkloadKind(target).canary !== 'borrowed') return;
  const ref = getDeploymentRef(target, 'canary');
  const owner = findFieldOwner(cache, ref, [...listPromotedFieldPaths(target), ['f:spec', 'f:replicas']]);
  if (owner === null || owner.tool === 'helm') return;
  const where = formatObjectRef(ref);
  const text = `the canary is managed by ${describeManagingTool(owner)}, which may revert its image and replicas while it has traffic.`;
  const advice = 'Configure it to ignore both fields (docs/guides/gitops.md).';
  report('gitops-owns-canary', { where, message: `${where}: ${text}`, advice, allow: 'drift' });
};

/** Describes how a GitOps tool may revert the rollout's changes to a route, and when the rollout would notice. */
const describeRouteRevertRisk = ({ target, plan }: CheckContext, owner: ManagingTool): string => {
  if (target.selectors !== undefined)
    return `its selector is managed by ${describeManagingTool(owner)}, which may switch it back to stable and so end the rollout. To prevent that, add:`;
  const settleTime = plan === null ? '' : ` for ${formatDuration(plan.timings.standMs)}`;
  const detectionText =
    plan?.abilities.unit === 'requests' && !plan.abilities.zeroWeightEntry
      ? 'The canary backend is only added at the first weight, so a revert cannot be detected earlier'
      : `Before any traffic shifts, the canary backend must stay in place${settleTime}`;
  const timingText =
    owner.tool === 'argo-cd' || owner.tool === 'config-sync'
      ? `${detectionText}. If it is reverted at any time, traffic returns to stable.`
      : `${detectionText}, but Flux reconciles less often than that. If Flux reverts the backend, traffic returns to stable.`;
  return `the route backends are managed by ${describeManagingTool(owner)}, which may revert the rollout's changes. ${timingText} To prevent reverts, add:`;
};

const checkRouteOwnership = (context: CheckContext, report: ReportFinding): void => {
  const { cache, target, fields } = context;
  for (const { route, owner } of listRouteOwners(cache, target.routes, fields)) {
    const snippet = buildGitOpsIgnoreSnippet(owner, route, fields[toCacheKey(route)] ?? []);
    if (snippet === null) continue;
    const where = formatObjectRef(route);
    const message = `${where}: ${describeRouteRevertRisk(context, owner)}`;
    report('gitops-owns-route', { where, message, advice: snippet });
  }
};

/** Converts the JSON Pointer `/spec/minReplicas` to the `managedFields` path `f:spec`, `f:minReplicas`. */
const toManagedFieldsPath = (pointer: string): FieldPath => splitJsonPointer(pointer).map((part) => `f:${part}`);

const checkAutoscalerOwnership = ({ cache, target: { autoscaler } }: CheckContext, report: ReportFinding): void => {
  if (autoscaler === null) return;
  const pointers = autoscaler.fields.map(({ path }) => path);
  const owner = findFieldOwner(cache, autoscaler.ref, pointers.map(toManagedFieldsPath));
  if (owner === null) return;
  const snippet = buildGitOpsIgnoreSnippet(owner, autoscaler.ref, pointers);
  if (snippet === null) return;
  const where = formatObjectRef(autoscaler.ref);
  const text = `the autoscaler fields that pin stable's size are managed by ${describeManagingTool(owner)}, which may revert them. Stable could then be too small for a rollback. To prevent reverts, add:`;
  report('gitops-owns-autoscaler', { where, message: `${where}: ${text}`, advice: snippet });
};

/**
 * Detects tools that may revert objects to their state in git or in a Helm chart. The objects do not show whether a
 * revert will actually happen.
 */
export const gitopsCheck = defineRule({
  name: 'gitops',
  appliesToAllWorkloads: true,
  check: (context, report) => {
    checkStableOwnership(context, report);
    checkOwnerReferences(context, report);
    checkOpenShiftImageTriggers(context, report);
    checkKeelPolicy(context, report);
    checkCanaryOwnership(context, report);
    checkRouteOwnership(context, report);
    checkAutoscalerOwnership(context, report);
  },
});
