// Resolves the rollout's target from the request and the objects in the namespace.
import { createFinding, type Finding } from '../../findings/finding.ts';
import { COPIED_RESOURCE_KINDS } from '../../kube/objects/copied-kinds.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../kube/objects/managed.ts';
import type { KubeObject, ObjectCache } from '../../kube/objects/objects.ts';
import { containersRunImages } from '../../kube/objects/pair.ts';
import type { Labels } from '../../kube/objects/selecting.ts';
import { isKeyExcludedFromCopies, withoutTrackingMetadata } from '../../kube/objects/tracking.ts';
import type { UnroutedTarget } from '../../model/plan.ts';
import type { Workload, WorkloadRequest } from '../../ports/workload.ts';
import { buildCanaryPolicyCopies, findCopyNameConflicts } from './canary/copies.ts';
import { buildCanaryDeploymentSelector, buildCanaryServiceSelector } from './canary/copy.ts';
import { findStableService, resolveSharedService } from './find-service.ts';
import { adoptExistingCanaryDeployment } from './pair/pair.ts';
import { buildPreviewPodIdentity, checkPreviewPodConflicts } from './preview/pod.ts';
import {
  type Discovery,
  isCreatedByThisRollout,
  isPodBeingDeleted,
  listDeploymentPods,
  readDiscoveryFromCache,
} from './read/discovery.ts';
import {
  buildCanaryServiceName,
  CANARY_LABEL,
  findMinimalLabelChanges,
  type LabelConstraints,
  type RelabelResult,
} from './read/labels.ts';
import { getServiceSelector, listSelectorKeys, matchesLabelSelector, toLabelSelectorQuery } from './read/selectors.ts';
import { type Deployment, isDeploymentRolledOut, type LabelSelector } from './read/shape.ts';
import { arePodTemplatesEqual } from './read/template.ts';
import { planStableAutoscaling } from './scaling.ts';
import { buildDeploymentMissingFinding, checkStableHealth, checkStableOwnership } from './validate-stable.ts';
import { assignImagesToContainers } from './version/images.ts';
import { checkRemovedPortsAndFields, resolveManifestTemplate } from './version/manifest.ts';
import { checkDistinguishingLabelsUnchanged, resolveReleasedVersion } from './version/version.ts';

/**
 * The Deployments, Services and pods that must stay separate from the canary. Objects with the canary's own names are
 * excluded, and reported separately.
 */
interface NonCanaryObjects {
  readonly deployments: readonly Deployment[];
  readonly services: readonly KubeObject[];
  readonly pods: readonly KubeObject[];
}

const listNonCanaryObjects = (discovery: Discovery, service: KubeObject | null): NonCanaryObjects => {
  const canaryService = service === null ? null : buildCanaryServiceName(service.metadata.name);
  const canaries = discovery.deployments.filter(({ name }) => name === discovery.canaryDeployment);
  const canaryPods = new Set(
    canaries.flatMap((deployment) => listDeploymentPods(deployment, discovery.replicaSets, discovery.pods)),
  );
  return {
    deployments: discovery.deployments.filter((deployment) => !canaries.includes(deployment)),
    services: discovery.services.filter(({ metadata }) => metadata.name !== canaryService),
    pods: discovery.pods.filter((pod) => !canaryPods.has(pod) && !isPodBeingDeleted(pod, discovery)),
  };
};

const hasNoLabels = (labels: Labels): boolean => Object.keys(labels).length === 0;

/**
 * Finds the tracking labels that the shared Service's selector requires. A copied pod template normally drops them, but
 * the canary's pods must keep these.
 */
const findRequiredTrackingLabels = (stable: Deployment, sharedService: KubeObject | null): Labels => {
  const selector = sharedService === null ? null : getServiceSelector(sharedService);
  return Object.fromEntries(
    Object.entries(selector?.matchLabels ?? {}).filter(
      ([key]) => isKeyExcludedFromCopies(key) && Object.hasOwn(stable.labels, key),
    ),
  );
};

/**
 * Chooses label changes that keep the canary's pods out of every Service that should not select them and, if possible,
 * out of every Deployment's selector. If that is impossible for the Deployments, an extra canary label is enough: a
 * Deployment adopts only ReplicaSets without a controller, and a ReplicaSet only pods without one (kubernetes,
 * pkg/controller/controller_ref_manager.go). `stable` has the released pod template here and in
 * `checkCanarySelectorOverlap`.
 */
const chooseCanaryLabelChanges = (
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject | null,
): RelabelResult => {
  const others = listNonCanaryObjects(discovery, service);
  const sharedService = discovery.request.unit === 'pods' ? service : null;
  const services = others.services.flatMap((candidate) => {
    const selector = getServiceSelector(candidate);
    return selector === null ? [] : [{ one: candidate, what: `Service ${candidate.metadata.name}`, selector }];
  });
  const otherServices = services.filter(({ one: candidate }) => candidate !== sharedService);
  const deployments = [stable, ...others.deployments.filter(({ name }) => name !== stable.name)].map(
    ({ name, selector }) => ({ what: `Deployment ${name}`, selector }),
  );
  const constraints: LabelConstraints = {
    labels: withoutTrackingMetadata(stable.labels),
    prefer: listSelectorKeys(stable.selector),
    keep: services.filter(({ one: candidate }) => candidate === sharedService).map(({ selector }) => selector),
    avoid: [...otherServices, ...deployments],
  };
  const strictResult = findMinimalLabelChanges(constraints);
  const result =
    strictResult.kind === 'found'
      ? strictResult
      : sharedService === null
        ? findMinimalLabelChanges({ ...constraints, avoid: otherServices })
        : NO_LABEL_CHANGES;
  if (result.kind === 'impossible') return result;
  const relabel = hasNoLabels(result.relabel) ? CANARY_LABEL : result.relabel;
  return { kind: 'found', relabel: { ...relabel, ...findRequiredTrackingLabels(stable, sharedService) } };
};

const NO_LABEL_CHANGES: RelabelResult = { kind: 'found', relabel: {} };

/**
 * If the canary's pods have an extra label that stable's lack, a separate selector is needed to list the pods of both
 * versions.
 */
const buildSelectorFieldForBothVersions = (releasedStable: Deployment, relabel: Labels): { readonly arms?: string } => {
  if (Object.keys(CANARY_LABEL).every((key) => !Object.hasOwn(relabel, key))) return {};
  const selector = buildCanaryDeploymentSelector(releasedStable, {});
  return { arms: listSelectorKeys(selector).length === 0 ? '' : toLabelSelectorQuery(selector) };
};

/**
 * The HPA controller counts every ready pod that stable's selector matches (kubernetes,
 * pkg/controller/podautoscaler/replica_calculator.go). If that includes the canary's pods, the HPA scales stable up.
 * With `route: replicas` the canary then grows too, and a metric such as memory drives both to the maximum. The HPA's
 * bounds must be pinned in that case, so `allow` cannot waive its findings.
 */
const makeHpaFindingsUnwaivable = (
  discovery: Discovery,
  stable: Deployment,
  relabel: Labels | null,
  scalingFindings: readonly Finding[],
): readonly Finding[] =>
  discovery.request.unit === 'pods' &&
  relabel !== null &&
  matchesLabelSelector(stable.selector, { ...stable.labels, ...relabel })
    ? scalingFindings.map(({ allow: _allow, ...rest }) => rest)
    : scalingFindings;

const buildSelectorConflictAdvice = ({ services, request }: Discovery, selectorOwner: string): string => {
  const leftoverService = services.find(
    ({ metadata }) =>
      selectorOwner === `Service ${metadata.name}` && metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE,
  );
  return leftoverService === undefined
    ? `Change the selector of ${selectorOwner} to match a label value of its own pods.`
    : `Another rollout created it. If none is in progress, delete it with \`kubectl -n ${request.namespace} delete service ${leftoverService.metadata.name}\`.`;
};

/** Reports that no label change separates the canary's pods from the selector of `selectorOwner`. */
const buildLabelsInseparableFinding = (discovery: Discovery, stable: Deployment, selectorOwner: string): Finding =>
  createFinding(
    'labels-inseparable',
    `Deployment ${discovery.request.namespace}/${stable.name}`,
    `The canary's pods cannot be labelled in a way that separates them from ${selectorOwner}.`,
    buildSelectorConflictAdvice(discovery, selectorOwner),
  );

/** Reports an existing pod or Deployment that the canary's selectors would also match. */
const checkCanarySelectorOverlap = (
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject | null,
  relabel: Labels,
): readonly Finding[] => {
  const hasCanaryService = service !== null && discovery.request.unit === 'requests';
  const selectors: readonly LabelSelector[] = [
    buildCanaryDeploymentSelector(stable, relabel),
    ...(hasCanaryService ? [{ matchLabels: buildCanaryServiceSelector(service, relabel), matchExpressions: [] }] : []),
  ];
  const { deployments, pods } = listNonCanaryObjects(discovery, service);
  const overlap = [
    ...deployments.map(({ name, labels }) => ({ what: `Deployment ${name}`, labels })),
    ...pods.map(({ metadata }) => ({ what: `pod ${metadata.name}`, labels: metadata.labels ?? {} })),
  ].find(({ labels }) => selectors.some((selector) => matchesLabelSelector(selector, labels)));
  if (overlap === undefined) return [];
  const message = `The canary's selector would also match ${overlap.what}, which is not part of the canary.`;
  const advice = 'Delete it, or change its labels.';
  return [
    createFinding(
      'canary-selector-overlap',
      `Deployment ${discovery.request.namespace}/${discovery.canaryDeployment}`,
      message,
      advice,
    ),
  ];
};

type ResolveResult = ReturnType<Workload['resolve']>;

/** A Deployment that already has the canary's name is often the user's own long-lived canary. */
const USE_AS_CANARY_ADVICE = ' To use it as the canary, set `canary-deployment`.';

const buildNameTakenFinding = (discovery: Discovery, kind: string, object: KubeObject): Finding => {
  const { namespace } = discovery.request;
  const where = `${kind} ${namespace}/${object.metadata.name}`;
  const deleteCommand = `kubectl -n ${namespace} delete ${kind.toLowerCase()} ${object.metadata.name}`;
  if (object.metadata.deletionTimestamp !== undefined) {
    const message = `${where} is still being deleted.`;
    return createFinding('canary-name-terminating', where, message, 'Re-run the job once it is deleted.', {
      passes: 'perhaps',
    });
  }
  if (object.metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE && kind in COPIED_RESOURCE_KINDS) {
    // A policy may cover the pods of several Deployments, so its copy may belong to another rollout that is still
    // running.
    const advice = `Wait for that rollout to end. If none is in progress, delete it with \`${deleteCommand}\`.`;
    const message = `${where} was created by another rollout, and the canary's copy needs that name.`;
    return createFinding('canary-leftover', where, message, advice);
  }
  return object.metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE
    ? createFinding(
        'canary-leftover',
        where,
        `${where} is left over from another rollout.`,
        `Delete it with \`${deleteCommand}\`.`,
      )
    : createFinding(
        'canary-name-taken',
        where,
        `${where} already exists and was not created by this action, but the canary needs that name.`,
        `Rename it, or delete it with \`${deleteCommand}\` if it is unused.${kind === 'Deployment' ? USE_AS_CANARY_ADVICE : ''}`,
      );
};

const checkCanaryNamesAvailable = (discovery: Discovery, canaryService: string | null): readonly Finding[] => {
  const isForeign = (object: KubeObject): boolean => !isCreatedByThisRollout(object, discovery.request);
  return [
    ...discovery.deployments
      .filter(({ name, object }) => name === discovery.canaryDeployment && isForeign(object))
      .filter(({ name }) => name !== discovery.request.canaryDeployment)
      .map(({ object }) => buildNameTakenFinding(discovery, 'Deployment', object)),
    ...discovery.services
      .filter((service) => service.metadata.name === canaryService && isForeign(service))
      .map((service) => buildNameTakenFinding(discovery, 'Service', service)),
  ];
};

/** Adds the policy and monitor copies that the `copy` input requests to the target. */
const addPolicyCopiesToTarget = (
  cache: ObjectCache,
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject | null,
  target: NonNullable<ResolveResult['target']>,
): ResolveResult => {
  const { request } = discovery;
  const canary =
    target.pair === null ? null : (discovery.deployments.find(({ name }) => name === target.canaryDeployment) ?? null);
  const { companions, findings } = buildCanaryPolicyCopies({ cache, request, target, stable, canary, service });
  const nameConflicts = findCopyNameConflicts({ cache, request }, companions).map((object) =>
    buildNameTakenFinding(discovery, object.kind, object),
  );
  return {
    target: { ...target, companions: [...target.companions, ...companions] },
    findings: [...findings, ...nameConflicts],
  };
};

const resolveTargetForStable = (cache: ObjectCache, discovery: Discovery, stable: Deployment): ResolveResult => {
  const { request } = discovery;
  const { version, findings: versionFindings } = resolveReleasedVersion(discovery, stable);
  const releasedStable = version?.next ?? stable;
  const { service, findings: serviceFindings } = findStableService(discovery, stable);
  const { findings: sharingFindings, ...subsetFields } = resolveSharedService(cache, discovery, stable, service);
  const adoption = adoptExistingCanaryDeployment(discovery, stable, version, service);
  const adopted = adoption?.adopted ?? null;
  const defaultCanaryService =
    service === null || request.unit === 'pods' ? null : buildCanaryServiceName(service.metadata.name);
  const canaryService = adopted === null ? defaultCanaryService : adopted.canaryService;
  const scaling = planStableAutoscaling(discovery, stable);
  const labelResult = adoption === null ? chooseCanaryLabelChanges(discovery, releasedStable, service) : null;
  const relabel = adopted?.relabel ?? (labelResult?.kind === 'found' ? labelResult.relabel : null);
  const findings = [
    ...checkStableHealth(discovery, stable),
    ...checkStableOwnership(discovery, stable),
    ...makeHpaFindingsUnwaivable(discovery, stable, relabel, scaling.findings),
    ...versionFindings,
    ...serviceFindings,
    ...sharingFindings,
    ...checkRemovedPortsAndFields(discovery, stable, releasedStable, service),
    ...(adoption?.findings ?? []),
    ...checkCanaryNamesAvailable(discovery, canaryService),
    ...(labelResult?.kind === 'impossible' ? [buildLabelsInseparableFinding(discovery, stable, labelResult.what)] : []),
    ...(labelResult?.kind === 'found'
      ? checkCanarySelectorOverlap(discovery, releasedStable, service, labelResult.relabel)
      : []),
    ...(labelResult?.kind === 'found'
      ? checkDistinguishingLabelsUnchanged(discovery, stable, releasedStable, labelResult.relabel)
      : []),
  ];
  if (relabel === null || version === null) return { target: null, findings };
  const previewIdentity =
    request.preview === undefined || service === null || canaryService === null || adopted !== null
      ? null
      : buildPreviewPodIdentity(releasedStable, service, relabel);
  const preview = request.preview === undefined ? null : { cohort: request.preview, own: previewIdentity };
  const target: UnroutedTarget = {
    rolloutId: request.rolloutId,
    namespace: request.namespace,
    deployment: stable.name,
    canaryDeployment: discovery.canaryDeployment,
    service: service?.metadata.name ?? null,
    canaryService,
    ...subsetFields,
    relabel,
    ...(adopted === null ? buildSelectorFieldForBothVersions(releasedStable, relabel) : {}),
    images: version.images,
    template: adopted === null ? version.template : null,
    ...(version.manifest === undefined ? {} : { manifest: version.manifest }),
    companions: scaling.companions,
    autoscaler: scaling.autoscaler,
    ...(scaling.hpa !== undefined && { hpa: scaling.hpa }),
    ...(adopted === null ? { pair: null } : { pair: adopted.pair }),
    ...(preview === null ? {} : { preview }),
    annotations: request.annotations,
  };
  const copies = addPolicyCopiesToTarget(cache, discovery, stable, service, target);
  const previewConflicts =
    previewIdentity === null ? [] : checkPreviewPodConflicts(discovery, releasedStable, previewIdentity);
  return { target: copies.target, findings: [...findings, ...copies.findings, ...previewConflicts] };
};

/**
 * Resolves the target and reports every reason not to start. A target is returned whenever possible, even with errors,
 * because later pre-flight checks need it.
 */
export const resolveDeploymentTarget = (cache: ObjectCache, request: WorkloadRequest): ResolveResult => {
  const discovery = readDiscoveryFromCache(cache, request);
  return discovery.stable === null
    ? { target: null, findings: [buildDeploymentMissingFinding(cache, discovery)] }
    : resolveTargetForStable(cache, discovery, discovery.stable);
};

/**
 * True if all of stable's pods already run the requested version and are ready. Always false for a rollback to the
 * previous version.
 */
export const isVersionAlreadyRolledOut = (cache: ObjectCache, request: WorkloadRequest): boolean => {
  const { stable } = readDiscoveryFromCache(cache, request);
  if (stable === null || stable.paused || stable.replicas === 0 || !isDeploymentRolledOut(stable)) return false;
  return hasStableRequestedVersion(cache, request);
};

export const hasStableRequestedVersion = (cache: ObjectCache, request: WorkloadRequest): boolean => {
  const { stable } = readDiscoveryFromCache(cache, request);
  if (stable === null || request.version.kind === 'previous') return false;
  if (request.version.kind === 'manifest')
    return arePodTemplatesEqual(stable.template, resolveManifestTemplate(request.version));
  const { images, findings } = assignImagesToContainers(stable, request.version.images);
  return findings.length === 0 && images.length > 0 && containersRunImages(stable.containers, images);
};
