// Detects GitOps tools and operators that may revert the rollout's changes, and builds snippets that make them ignore
// those fields.
import { createFinding, type Finding } from '../../findings/finding.ts';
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
import type { ClusterCheck, RuleContext } from '../../ports/rule.ts';
import { isStableUpdatedInPlace } from '../../rollout/machine/phases/in-place.ts';
import { formatDuration } from '../../util/format.ts';
import { asArray, asRecord, asString } from '../../util/shape.ts';
import { getDeploymentRef } from '../../workloads/deployment/canary/version-objects.ts';
import { toSanitizedLine } from '../../workloads/deployment/read/shape.ts';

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
const toJqPath = (field: string): string =>
  tokenizeFieldPath(field).reduce((path, { kind, text }) => {
    if (kind === 'entries') return `${path}[]?`;
    if (kind === 'entry') {
      const [member = '', value] = text.split('=');
      const [name, expected] = value === undefined ? ['name', member] : [member, value];
      return `${path}[]? | select(.${name} == ${JSON.stringify(expected)})`;
    }
    return path.endsWith(')') ? `${path} | .${text}` : `${path}.${text}`;
  }, '');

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

const formatOwnerMetadataYaml = ({ name, namespace }: ManagingTool): readonly string[] => [
  ...(name === null ? [] : ['metadata:', `  name: ${name}`]),
  ...(name === null || namespace === null ? [] : [`  namespace: ${namespace}`]),
];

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
  return [
    'apiVersion: argoproj.io/v1alpha1',
    'kind: Application',
    ...formatOwnerMetadataYaml(owner),
    'spec:',
    '  ignoreDifferences:',
    `    - group: ${getApiGroup(ref) === '' ? '""' : getApiGroup(ref)}`,
    `      kind: ${ref.kind}`,
    `      name: ${ref.name}`,
    `      namespace: ${ref.namespace}`,
    ...(jqPaths.length === 0
      ? []
      : ['      jqPathExpressions:', ...jqPaths.map((path) => `        - ${quoteYamlString(path)}`)]),
    ...(pointers.length === 0
      ? []
      : ['      jsonPointers:', ...pointers.map((path) => `        - ${quoteYamlString(path)}`)]),
    '  syncPolicy:',
    '    syncOptions:',
    '      - RespectIgnoreDifferences=true',
  ];
};

const formatFluxTargetYaml = (ref: ObjectRef, indent: string): readonly string[] =>
  [
    'target:',
    ...(getApiGroup(ref) === '' ? [] : [`  group: ${getApiGroup(ref)}`]),
    `  kind: ${ref.kind}`,
    `  name: ${ref.name}`,
    `  namespace: ${ref.namespace}`,
  ].map((line) => `${indent}${line}`);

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
const checkKeelPolicy = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const ref = getDeploymentRef(target, 'stable');
  const metadata = getCachedObject(cache, ref)?.metadata;
  const policy = metadata?.annotations?.[KEEL_POLICY_KEY] ?? metadata?.labels?.[KEEL_POLICY_KEY];
  if (policy === undefined || !KEEL_UPDATE_POLICY.test(policy)) return [];
  const message = `${formatObjectRef(ref)} has \`${KEEL_POLICY_KEY}: ${toSanitizedLine(policy)}\`. Keel may deploy an image to stable as soon as it is pushed, without canary steps, even after a rollback.`;
  const advice = `Remove ${KEEL_POLICY_KEY} from the Deployment, so that only releases change the image.`;
  return [createFinding('keel-policy', formatObjectRef(ref), message, advice)];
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
const checkOpenShiftImageTriggers = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const ref = getDeploymentRef(target, 'stable');
  const text = getCachedObject(cache, ref)?.metadata.annotations?.[IMAGE_TRIGGERS_ANNOTATION];
  const trigger =
    text === undefined
      ? undefined
      : parseActiveImageTriggers(text).find((candidate) => isTriggerForReleasedContainer(candidate, target));
  if (trigger === undefined) return [];
  const message = `${formatObjectRef(ref)} has an OpenShift image trigger, which reverts any promoted image to ImageStreamTag ${toSanitizedLine(trigger.stream)}.`;
  const advice = `Disable the trigger: \`oc -n ${target.namespace} set triggers deployment/${target.deployment} --manual\``;
  return [createFinding('openshift-image-trigger', formatObjectRef(ref), message, advice)];
};

const POD_TEMPLATE_PATH: FieldPath = ['f:spec', 'f:template'];

/**
 * Lists the `managedFields` paths that promotion writes on stable: each container's image, or the whole pod template.
 */
const listPromotedFieldPaths = ({ images, template }: Target): readonly FieldPath[] =>
  template !== null
    ? [POD_TEMPLATE_PATH]
    : images.map(({ container }) => [
        ...POD_TEMPLATE_PATH,
        'f:spec',
        'f:containers',
        `k:${JSON.stringify({ name: container })}`,
        'f:image',
      ]);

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
const checkFluxV1Ownership = (cache: ObjectCache, ref: ObjectRef): readonly Finding[] => {
  const annotations = getCachedObject(cache, ref)?.metadata.annotations ?? {};
  const annotation = FLUX_V1_ANNOTATIONS.find((key) => annotations[key] !== undefined);
  if (annotation === undefined || annotations['fluxcd.io/ignore'] === 'true') return [];
  const text = 'Flux 1 applied this object. If Flux 1 is still running, its next sync restores the old version.';
  const advice = `Set \`until: promotion\`, and commit the version to git once the canary has passed (docs/guides/gitops.md). If Flux 1 is no longer running, remove the annotation ${annotation}.`;
  return [createFinding('flux-v1-managed', formatObjectRef(ref), `${formatObjectRef(ref)}: ${text}`, advice)];
};

type OwnerReference = NonNullable<KubeObject['metadata']['ownerReferences']>[number];

/** An owner such as a ConfigMap, a ClusterRole or a SIG Apps Application usually exists only for garbage collection. */
const PASSIVE_OWNER_GROUPS = ['', 'rbac.authorization.k8s.io', 'app.k8s.io'];

const isGarbageCollectionOnlyOwner = (owner: OwnerReference): boolean =>
  PASSIVE_OWNER_GROUPS.includes(getApiGroup(owner));

const buildOwnerReferenceFinding = (
  ref: ObjectRef,
  owner: OwnerReference,
  effect: string,
  rejectionAdvice: string | null,
): Finding => {
  const where = formatObjectRef(ref);
  const name = toSanitizedLine(`${owner.kind} ${owner.name} (${owner.apiVersion})`);
  const message = `${where} is owned by ${name}. If an operator reconciles it, ${effect}.`;
  return rejectionAdvice === null || isGarbageCollectionOnlyOwner(owner)
    ? createFinding('owner-reference', where, message, null, { severity: 'warning' })
    : createFinding('owner-reference', where, message, rejectionAdvice, { allow: 'drift' });
};

/**
 * Reports owner references without `controller: true`, which operators often omit. Such an owner may exist only for
 * garbage collection, so `allow` can override the error. Owners with `controller: true` are rejected before the cluster
 * checks run.
 */
const checkOwnerReferences = ({ spec, target }: RuleContext, cache: ObjectCache): readonly Finding[] => {
  const checkObject = (ref: ObjectRef, effect: string, rejectionAdvice: string | null): readonly Finding[] =>
    (getCachedObject(cache, ref)?.metadata.ownerReferences ?? [])
      .filter(({ controller }) => controller !== true)
      .map((owner) => buildOwnerReferenceFinding(ref, owner, effect, rejectionAdvice));
  const [workloadRef] = getWorkloadKind(target).updatesStable ? [] : target.routes;
  const advice =
    workloadRef === undefined
      ? 'Set `until: promotion`, and update the owner in a step that runs when the canary has passed (docs/guides/gitops.md).'
      : 'Release through the owning resource.';
  const stableFindings =
    spec.conduct.until?.kind === 'promotion'
      ? []
      : checkObject(workloadRef ?? getDeploymentRef(target, 'stable'), 'it will undo the promotion', advice);
  const canaryFindings =
    getWorkloadKind(target).canary !== 'borrowed'
      ? []
      : checkObject(
          getDeploymentRef(target, 'canary'),
          'it may reset the image and replicas while the canary has traffic',
          'Use a Deployment without an owner, or remove `canary-deployment`.',
        );
  const routes = workloadRef === undefined ? target.routes : [];
  return [
    ...stableFindings,
    ...canaryFindings,
    ...routes.flatMap((ref) => checkObject(ref, 'it may reset the weights', null)),
  ];
};

const checkStableOwnership = ({ spec, target, plan }: RuleContext, cache: ObjectCache): readonly Finding[] => {
  const [workloadRef] = getWorkloadKind(target).updatesStable ? [] : target.routes;
  const ref = workloadRef ?? getDeploymentRef(target, 'stable');
  const owner = findFieldOwner(cache, ref, listPromotedFieldPaths(target));
  if (owner === null) return spec.conduct.until?.kind === 'promotion' ? [] : checkFluxV1Ownership(cache, ref);
  if (owner.tool === 'helm')
    return [
      createFinding(
        'helm-managed',
        formatObjectRef(ref),
        `${formatObjectRef(ref)}: ${describeHelmOwnership(owner)}`,
        HELM_ADVICE,
      ),
    ];
  // With `until: promotion`, the GitOps tool itself updates stable.
  if (spec.conduct.until?.kind === 'promotion') return [];
  const managedPart = target.template === null ? 'image' : 'pod template';
  const text = `its ${managedPart} is managed by ${describeManagingTool(owner)}, which would revert the promotion ${REVERT_TIMING_BY_TOOL[owner.tool]}.`;
  const canStopAtPromotion = workloadRef === undefined && (plan === null || !isStableUpdatedInPlace(plan));
  const untilPromotionAdvice =
    'Set `until: promotion` to end the job when the canary has passed. Then commit the new version to git, and finish with `command: resume` (docs/guides/gitops.md).';
  const gitOnlyAdvice = 'Release through git instead of this step, and let the GitOps controller update stable.';
  return [
    createFinding(
      'gitops-owns-stable',
      formatObjectRef(ref),
      `${formatObjectRef(ref)}: ${text}`,
      canStopAtPromotion ? untilPromotionAdvice : gitOnlyAdvice,
      {
        allow: 'drift',
      },
    ),
  ];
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

const checkCanaryOwnership = ({ target }: RuleContext, cache: ObjectCache): readonly Finding[] => {
  if (getWorkloadKind(target).canary !== 'borrowed') return [];
  const ref = getDeploymentRef(target, 'canary');
  const owner = findFieldOwner(cache, ref, [...listPromotedFieldPaths(target), ['f:spec', 'f:replicas']]);
  if (owner === null || owner.tool === 'helm') return [];
  const text = `the canary is managed by ${describeManagingTool(owner)}, which may revert its image and replicas while it has traffic.`;
  return [
    createFinding(
      'gitops-owns-canary',
      formatObjectRef(ref),
      `${formatObjectRef(ref)}: ${text}`,
      'Configure it to ignore both fields (docs/guides/gitops.md).',
      {
        allow: 'drift',
      },
    ),
  ];
};

const checkRouteOwnership = ({ target, plan, fields }: RuleContext, cache: ObjectCache): readonly Finding[] =>
  listRouteOwners(cache, target.routes, fields).flatMap(({ route, owner }) => {
    const snippet = buildGitOpsIgnoreSnippet(owner, route, fields[toCacheKey(route)] ?? []);
    if (snippet === null) return [];
    const settleTime = plan === null ? '' : ` for ${formatDuration(plan.timings.standMs)}`;
    const detectionText =
      plan?.abilities.unit === 'requests' && !plan.abilities.zeroWeightEntry
        ? 'The canary backend is only added at the first weight, so a revert cannot be detected earlier'
        : `Before any traffic shifts, the canary backend must stay in place${settleTime}`;
    const timingText =
      owner.tool === 'argo-cd' || owner.tool === 'config-sync'
        ? `${detectionText}. If it is reverted at any time, traffic returns to stable.`
        : `${detectionText}, but Flux reconciles less often than that. If Flux reverts the backend, traffic returns to stable.`;
    const text =
      target.selectors === undefined
        ? `the route backends are managed by ${describeManagingTool(owner)}, which may revert the rollout's changes. ${timingText} To prevent reverts, add:`
        : `its selector is managed by ${describeManagingTool(owner)}, which may switch it back to stable and so end the rollout. To prevent that, add:`;
    return [createFinding('gitops-owns-route', formatObjectRef(route), `${formatObjectRef(route)}: ${text}`, snippet)];
  });

/** Converts the JSON Pointer `/spec/minReplicas` to the `managedFields` path `f:spec`, `f:minReplicas`. */
const toManagedFieldsPath = (pointer: string): FieldPath => splitJsonPointer(pointer).map((part) => `f:${part}`);

const checkAutoscalerOwnership = ({ target: { autoscaler } }: RuleContext, cache: ObjectCache): readonly Finding[] => {
  if (autoscaler === null) return [];
  const pointers = autoscaler.fields.map(({ path }) => path);
  const owner = findFieldOwner(cache, autoscaler.ref, pointers.map(toManagedFieldsPath));
  const snippet = owner === null ? null : buildGitOpsIgnoreSnippet(owner, autoscaler.ref, pointers);
  if (owner === null || snippet === null) return [];
  const text = `the autoscaler fields that pin stable's size are managed by ${describeManagingTool(owner)}, which may revert them. Stable could then be too small for a rollback. To prevent reverts, add:`;
  return [
    createFinding(
      'gitops-owns-autoscaler',
      formatObjectRef(autoscaler.ref),
      `${formatObjectRef(autoscaler.ref)}: ${text}`,
      snippet,
    ),
  ];
};

/**
 * Detects tools that may revert objects to their state in git or in a Helm chart. The objects do not show whether a
 * revert will actually happen.
 */
export const gitopsCheck: ClusterCheck = {
  name: 'gitops',
  appliesToAllWorkloads: true,
  reads: () => [],
  permissions: [],
  find: (context, cache) => [
    ...checkStableOwnership(context, cache),
    ...checkOwnerReferences(context, cache),
    ...checkOpenShiftImageTriggers(cache, context.target),
    ...checkKeelPolicy(cache, context.target),
    ...checkCanaryOwnership(context, cache),
    ...checkRouteOwnership(context, cache),
    ...checkAutoscalerOwnership(context, cache),
  ],
};
