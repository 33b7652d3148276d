// Builds the canary's copies of the policies and monitors that cover only stable.
import type { ReportFinding } from '../../../../base/findings/finding.ts';
import { COPIED_RESOURCE_KINDS } from '../../../../base/kube/copied-kinds.ts';
import type { Deployment } from '../../../../base/kube/deployment.ts';
import { truncateNameWithHash } from '../../../../base/kube/fencing-tokens.ts';
import type { KubeObject, ObjectCache } from '../../../../base/kube/objects.ts';
import { withReleasedTemplate } from '../../../../base/kube/pod-template.ts';
import { createListRef, formatObjectRef, type ObjectRef, toCacheKey } from '../../../../base/kube/refs.ts';
import { asStringMap } from '../../../../base/kube/selecting.ts';
import { buildAnnotationsForCanaryObject, buildLabelsForCanaryObject } from '../../../../base/kube/tracking.ts';
import type { CopiedKind } from '../../../../base/model/spec.ts';
import type { CopiedResource, UnroutedTarget } from '../../../../base/model/target.ts';
import type { WorkloadRequest } from '../../../../base/ports/workload.ts';
import { asArray, asRecord, omitKeys, toJson, type UnknownRecord } from '../../../../base/util/shape.ts';
import { asPreviewTarget } from '../preview/pod.ts';
import { isCreatedByThisRollout } from '../read/discovery.ts';
import {
  buildAttachedPolicyCopy,
  buildPeerPolicyRef,
  buildPolicyCopyRef,
  type CoverageTargets,
  computeCanaryMaxUnavailable,
  isAttachedPolicyKind,
  listPoliciesMissingCanaryPeer,
  listPoliciesToCopy,
} from './copied-policies.ts';
import { MAX_COPIED_BYTES } from './copied-resources.ts';
import { buildCanaryPodLabels, buildCanarySelector, toLabelSelectorJson } from './copy.ts';
import { buildCanaryDestinationRuleSpec } from './destination-rules.ts';
import { buildCanaryPeerNetworkPolicySpec, buildCanaryPolicySpec } from './network-policies.ts';

export const MAX_COPIES = 50;
export const MAX_COPY_NAME_LENGTH = 253;

type CopyTarget = UnroutedTarget;

/**
 * The inputs for copying stable's policies and monitors for the canary. `canary` is the user-owned canary Deployment,
 * or null if the rollout creates one.
 */
export interface CopySources {
  readonly cache: ObjectCache;
  readonly request: WorkloadRequest;
  readonly target: CopyTarget;
  readonly stable: Deployment;
  readonly canary: Deployment | null;
  readonly service: KubeObject | null;
}

const collectLabelsAndServicesByVersion = ({ target, stable, canary, service }: CopySources): CoverageTargets => ({
  namespace: target.namespace,
  pods: {
    stable: stable.labels,
    canary: canary?.labels ?? buildCanaryPodLabels(withReleasedTemplate(stable, target).labels, target.labelOverrides),
  },
  services:
    service === null || target.canaryService === null
      ? null
      : { stable: service.metadata.labels ?? {}, canary: buildLabelsForCanaryObject(service) },
  hosts:
    target.service === null || target.canaryService === null
      ? null
      : { stable: target.service, canary: target.canaryService },
});

/**
 * Builds the canary's copy of an object, with the original's labels and annotations. `content` holds the copy's other
 * top-level fields, such as `spec`.
 */
export const buildCopiedResource = (ref: ObjectRef, original: KubeObject, content: UnknownRecord): CopiedResource => ({
  ref,
  manifest: toJson({
    apiVersion: ref.apiVersion,
    kind: ref.kind,
    metadata: { labels: buildLabelsForCanaryObject(original), annotations: buildAnnotationsForCanaryObject(original) },
    ...content,
  }),
});

/** Returns the canary Deployment's selector, which matches the canary's pods and is known to match no others. */
const buildCanaryPodSelector = ({ target, stable, canary }: CopySources): UnknownRecord =>
  toLabelSelectorJson(
    canary?.selector ?? buildCanarySelector(withReleasedTemplate(stable, target), target.labelOverrides),
  );

/**
 * Builds the pod selector for the canary's copies of NetworkPolicies. If the rollout runs a separate preview pod of the
 * new version, the selector matches that pod too, because it needs the same traffic allowed.
 */
const buildNetworkPolicyPodSelector = (sources: CopySources): UnknownRecord => {
  const previewPod = sources.target.preview?.pod ?? null;
  const selector = buildCanaryPodSelector(sources);
  if (previewPod === null) return selector;
  const listLabelValues = (key: string): readonly string[] => [
    sources.target.labelOverrides[key] ?? '',
    previewPod.labelOverrides[key] ?? '',
  ];
  return {
    matchLabels: omitKeys(asRecord(selector['matchLabels']), new Set(Object.keys(previewPod.labelOverrides))),
    matchExpressions: [
      ...asArray(selector['matchExpressions']),
      ...Object.keys(previewPod.labelOverrides).map((key) => ({ key, operator: 'In', values: listLabelValues(key) })),
    ],
  };
};

/** Builds the fields, other than metadata, of the canary's copy of one object. */
const buildCopiedResourceFields = (
  kind: CopiedKind,
  object: KubeObject,
  sources: CopySources,
  targets: CoverageTargets,
): UnknownRecord => {
  const selector = buildCanaryPodSelector(sources);
  if (!isAttachedPolicyKind(kind)) return { spec: buildCopiedResourceSpec(kind, object, sources, targets, selector) };
  // The copied policy selects the canary by plain labels only, because Istio's workload selectors do not support
  // `matchExpressions`.
  const labels = { ...asStringMap(selector['matchLabels']), ...sources.target.labelOverrides };
  return buildAttachedPolicyCopy(object, targets, labels);
};

const buildCopiedResourceSpec = (
  kind: CopiedKind,
  object: KubeObject,
  sources: CopySources,
  targets: CoverageTargets,
  selector: UnknownRecord,
): UnknownRecord => {
  const spec = asRecord(object['spec']);
  switch (kind) {
    case 'NetworkPolicy':
      return buildCanaryPolicySpec(object, targets.pods, buildNetworkPolicyPodSelector(sources), targets.namespace);
    case 'PodDisruptionBudget':
      return {
        ...omitKeys(spec, new Set(['minAvailable'])),
        selector,
        maxUnavailable: computeCanaryMaxUnavailable(spec, sources.stable.replicas),
      };
    case 'ServiceMonitor':
    case 'VMServiceScrape':
      // The canary's copy of the monitor selects on every label of the canary Service, because fewer labels could also
      // match another Service.
      return {
        ...omitKeys(spec, new Set(['namespaceSelector'])),
        selector: { matchLabels: targets.services?.canary ?? {} },
      };
    case 'PodMonitor':
    case 'VMPodScrape':
    case 'PodMonitoring':
      return { ...omitKeys(spec, new Set(['namespaceSelector'])), selector };
    case 'DestinationRule':
      return targets.hosts === null
        ? spec
        : buildCanaryDestinationRuleSpec(object, targets.hosts, targets.pods, sources.target.labelOverrides);
    default:
      return spec;
  }
};

const buildCanaryPolicyCopiesOfKind = (
  kind: CopiedKind,
  sources: CopySources,
  targets: CoverageTargets,
): readonly CopiedResource[] => {
  const { namespace } = targets;
  const objects = sources.cache.list(createListRef(COPIED_RESOURCE_KINDS[kind], namespace));
  const shouldCopy = ({ metadata }: KubeObject): boolean =>
    !sources.request.uncopiedObjects.includes(`${COPIED_RESOURCE_KINDS[kind].kind}/${metadata.name}`);
  const copies = listPoliciesToCopy(kind, objects, targets)
    .filter(shouldCopy)
    .map((object) =>
      buildCopiedResource(
        buildPolicyCopyRef(kind, object, targets),
        object,
        buildCopiedResourceFields(kind, object, sources, targets),
      ),
    );
  if (kind !== 'NetworkPolicy') return copies;
  const selector = buildNetworkPolicyPodSelector(sources);
  const peerPolicies = listPoliciesMissingCanaryPeer(objects, targets)
    .filter(({ policy }) => shouldCopy(policy))
    .map(({ policy, missing }) =>
      buildCopiedResource(buildPeerPolicyRef(policy, namespace), policy, {
        spec: buildCanaryPeerNetworkPolicySpec(policy, missing, targets.pods, selector, namespace),
      }),
    );
  return [...copies, ...peerPolicies];
};

/**
 * Returns the reference for a policy's copy that covers the preview pod. Its name is that of the canary's copy,
 * prefixed with `preview-`.
 */
export const toPreviewPodPolicyRef = (ref: ObjectRef): ObjectRef => ({
  ...ref,
  name: truncateNameWithHash(`preview-${ref.name}`, MAX_COPY_NAME_LENGTH),
});

/**
 * If the rollout runs a separate preview pod of the new version, copies the canary's authentication and TLS policies
 * for that pod and its Service.
 */
const buildPreviewPolicyCopies = (
  sources: CopySources,
  canaryCopies: readonly CopiedResource[],
): readonly CopiedResource[] => {
  const previewPod = sources.target.preview?.pod ?? null;
  if (previewPod === null) return [];
  const previewSources = { ...sources, target: asPreviewTarget(sources.target, previewPod) };
  return sources.request.copiedKinds
    .filter((kind) => isAttachedPolicyKind(kind) || kind === 'DestinationRule')
    .flatMap((kind) =>
      buildCanaryPolicyCopiesOfKind(kind, previewSources, collectLabelsAndServicesByVersion(previewSources)),
    )
    .filter(({ ref }) => canaryCopies.some((canaryCopy) => toCacheKey(canaryCopy.ref) === toCacheKey(ref)))
    .map(({ ref, manifest }) => ({ ref: toPreviewPodPolicyRef(ref), manifest }));
};

const computeJsonByteSize = (copies: readonly CopiedResource[]): number => Buffer.byteLength(JSON.stringify(copies));

export const canCopiedResourcesFitInSavedState = (copies: readonly CopiedResource[]): boolean =>
  copies.length <= MAX_COPIES && computeJsonByteSize(copies) <= MAX_COPIED_BYTES;

const reportCopiesTooLarge = (copies: readonly CopiedResource[], namespace: string, report: ReportFinding): void => {
  const bytes = computeJsonByteSize(copies);
  const message = `The canary needs ${copies.length} copied objects (${Math.ceil(bytes / 1024)} KiB), but the rollout's state can hold at most ${MAX_COPIES} objects and ${MAX_COPIED_BYTES / 1024} KiB.`;
  const advice = 'Copy fewer kinds, or change the large policies to select the canary too.';
  report('copies-too-large', { where: `namespace ${namespace}`, message, advice });
};

/**
 * A PodDisruptionBudget that allows no evictions is copied unchanged, and the user is warned that it blocks node
 * drains.
 */
const checkPdbsAllowEviction = (copies: readonly CopiedResource[], report: ReportFinding): void => {
  for (const { ref, manifest } of copies) {
    if (ref.kind !== 'PodDisruptionBudget' || !hasZeroMaxUnavailable(manifest)) continue;
    const where = formatObjectRef(ref);
    const message = `${where}, like the original, allows no evictions. Draining a node with a canary pod blocks until the rollout ends.`;
    report('pdb-blocks-eviction', { where, message });
  }
};

const hasZeroMaxUnavailable = (body: CopiedResource['manifest']): boolean =>
  ['0', '0%'].includes(String(asRecord(asRecord(body)['spec'])['maxUnavailable']));

/**
 * Builds copies of the policies and monitors that cover stable but not the canary, for the kinds in the `copy` input.
 */
export const buildCanaryPolicyCopies = (sources: CopySources, report: ReportFinding): readonly CopiedResource[] => {
  const targets = collectLabelsAndServicesByVersion(sources);
  const canaryCopies = sources.request.copiedKinds.flatMap((kind) =>
    buildCanaryPolicyCopiesOfKind(kind, sources, targets),
  );
  const copies = [...canaryCopies, ...buildPreviewPolicyCopies(sources, canaryCopies)];
  if (!canCopiedResourcesFitInSavedState(copies)) {
    reportCopiesTooLarge(copies, targets.namespace, report);
    return [];
  }
  checkPdbsAllowEviction(copies, report);
  return copies;
};

/** Finds existing objects that have the name of a planned copy and were not created by this rollout. */
export const findCopyNameConflicts = (
  { cache, request }: Pick<CopySources, 'cache' | 'request'>,
  copies: readonly CopiedResource[],
): readonly KubeObject[] =>
  copies.flatMap(({ ref }) =>
    cache
      .list(createListRef(ref, ref.namespace))
      .filter((object) => object.metadata.name === ref.name && !isCreatedByThisRollout(object, request)),
  );
