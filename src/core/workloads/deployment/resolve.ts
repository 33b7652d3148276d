// Determines the Deployment, Services, labels and autoscaler that a rollout acts on, from its inputs and the objects in
// the namespace.

import { collectFindings, type Finding, type ReportFinding, reportTo } from '../../../base/findings/finding.ts';
import { COPIED_RESOURCE_KINDS } from '../../../base/kube/copied-kinds.ts';
import type { Deployment } from '../../../base/kube/deployment.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../../base/kube/managed.ts';
import type { KubeObject, ObjectCache } from '../../../base/kube/objects.ts';
import { containersRunImages } from '../../../base/kube/pair.ts';
import { arePodTemplatesEqual } from '../../../base/kube/pod-template.ts';
import { type Labels, matchesLabelSelector } from '../../../base/kube/selecting.ts';
import type { UnroutedTarget } from '../../../base/model/target.ts';
import type { Workload, WorkloadRequest } from '../../../base/ports/workload.ts';
import { buildCanaryPolicyCopies, findCopyNameConflicts } from './canary/copies.ts';
import {
  buildSelectorFieldForBothVersions,
  checkCanarySelectorOverlap,
  chooseCanaryLabelChanges,
  reportInseparableLabels,
} from './choose-labels.ts';
import { planStableAutoscaling } from './find-autoscaler.ts';
import { findStableService } from './find-service.ts';
import { adoptExistingCanaryDeployment } from './pair/pair.ts';
import { buildPreviewPodNamesAndLabels, checkPreviewPodConflicts } from './preview/pod.ts';
import { type Discovery, isCreatedByThisRollout, readNamespaceObjectsFromCache } from './read/discovery.ts';
import { buildCanaryServiceName } from './read/labels.ts';
import { checkSharedServiceAndFindIstioSubsets } from './shared-service.ts';
import {
  buildDeploymentMissingFinding,
  checkStableHealth,
  checkStableOwnership,
  isStableHealthy,
} from './validate-stable.ts';
import { tryAssignImages } from './version/images.ts';
import { resolveManifestTemplate } from './version/manifest.ts';
import { checkRemovedPortsAndFields } from './version/removed-fields.ts';
import { checkDistinguishingLabelsUnchanged, resolveReleasedVersion } from './version/version.ts';

/**
 * Stops `allow` from waiving the HPA findings if the HPA would count the canary's pods with `route: replicas`.
 *
 * The HPA controller counts every ready pod that stable's selector matches (kubernetes,
 * pkg/controller/podautoscaler/replica_calculator.go). If that includes the canary's pods, the HPA scales stable up.
 * The canary then grows too, to keep its weight, and a metric such as memory drives both to the maximum. Only holding
 * the HPA's `minReplicas` and `maxReplicas` at stable's size prevents that.
 */
const makeHpaFindingsUnwaivable = (
  discovery: Discovery,
  stable: Deployment,
  relabel: Labels | null,
  scalingFindings: readonly Finding[],
): readonly Finding[] => {
  if (discovery.request.splitUnit !== 'pods' || relabel === null) return scalingFindings;
  const doesHpaCountCanaryPods = matchesLabelSelector(stable.selector, { ...stable.labels, ...relabel });
  return doesHpaCountCanaryPods ? scalingFindings.map(({ allow: _allow, ...rest }) => rest) : scalingFindings;
};

/** A Deployment that already has the canary's name is often the user's own long-lived canary. */
const USE_AS_CANARY_ADVICE = ' To use it as the canary, set `canary-deployment`.';

const reportNameTaken = (discovery: Discovery, kind: string, object: KubeObject, report: ReportFinding): void => {
  const { namespace } = discovery.request;
  const where = `${kind} ${namespace}/${object.metadata.name}`;
  const deleteCommand = `kubectl -n ${namespace} delete ${kind.toLowerCase()} ${object.metadata.name}`;
  const isCreatedByAction = object.metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE;
  if (object.metadata.deletionTimestamp !== undefined) {
    const message = `${where} is still being deleted.`;
    const advice = 'Run again once it is deleted.';
    report('canary-name-terminating', { where, message, advice, expectedRecovery: 'perhaps' });
  } else if (isCreatedByAction && kind in COPIED_RESOURCE_KINDS) {
    // The existing copy of a policy may belong to another rollout that is still running, because one policy can cover
    // the pods of several Deployments. The advice is therefore to wait before deleting it.
    const advice = `Wait for that rollout to end. If none is in progress, delete it with \`${deleteCommand}\`.`;
    const message = `${where} was created by another rollout, and the canary's copy needs that name.`;
    report('canary-leftover', { where, message, advice });
  } else if (isCreatedByAction) {
    const message = `${where} is left over from another rollout.`;
    report('canary-leftover', { where, message, advice: `Delete it with \`${deleteCommand}\`.` });
  } else {
    const message = `${where} already exists and was not created by this action, but the canary needs that name.`;
    const advice = `Rename it, or delete it with \`${deleteCommand}\` if it is unused.${kind === 'Deployment' ? USE_AS_CANARY_ADVICE : ''}`;
    report('canary-name-taken', { where, message, advice });
  }
};

const checkCanaryNamesAvailable = (discovery: Discovery, canaryService: string | null, report: ReportFinding): void => {
  const isForeign = (object: KubeObject): boolean => !isCreatedByThisRollout(object, discovery.request);
  for (const { name, object } of discovery.deployments) {
    if (name === discovery.canaryDeployment && name !== discovery.request.canaryDeployment && isForeign(object))
      reportNameTaken(discovery, 'Deployment', object, report);
  }
  for (const service of discovery.services) {
    if (service.metadata.name === canaryService && isForeign(service))
      reportNameTaken(discovery, 'Service', service, report);
  }
};

/**
 * Determines the objects that the rollout acts on, and reports every reason not to start. The result has a `target`
 * whenever possible, even with errors, because later pre-flight checks need it.
 */
export const resolveDeploymentTarget: Workload['resolve'] = (cache, request) => {
  const discovery = readNamespaceObjectsFromCache(cache, request);
  const { stable } = discovery;
  if (stable === null) return { target: null, findings: [buildDeploymentMissingFinding(cache, discovery)] };

  const findings: Finding[] = [];
  const report = reportTo(findings);
  const version = resolveReleasedVersion(discovery, stable, report);
  const releasedStable = version?.releasedStable ?? stable;
  const service = findStableService(discovery, stable, report);
  const subsets =
    service === null ? null : checkSharedServiceAndFindIstioSubsets(cache, discovery, stable, service, report);
  checkRemovedPortsAndFields(discovery, stable, releasedStable, service, report);
  const adopted = adoptExistingCanaryDeployment(discovery, stable, version, service, report);
  const defaultCanaryService =
    service === null || request.splitUnit === 'pods' ? null : buildCanaryServiceName(service.metadata.name);
  const canaryService = adopted === null ? defaultCanaryService : adopted.canaryService;
  checkCanaryNamesAvailable(discovery, canaryService, report);
  const labelResult =
    request.canaryDeployment === null ? chooseCanaryLabelChanges(discovery, releasedStable, service) : null;
  const labelOverrides = adopted?.labelOverrides ?? (labelResult?.kind === 'found' ? labelResult.labelOverrides : null);

  // The findings about stable and its autoscaler are shown first.
  const stableFindings = collectFindings((report) => {
    checkStableHealth(discovery, stable, report);
    checkStableOwnership(discovery, stable, report);
  });
  const scalingFindings: Finding[] = [];
  const scaling = planStableAutoscaling(discovery, stable, reportTo(scalingFindings));
  findings.unshift(...stableFindings, ...makeHpaFindingsUnwaivable(discovery, stable, labelOverrides, scalingFindings));

  if (labelResult?.kind === 'impossible') {
    reportInseparableLabels(discovery, stable, labelResult.owner, report);
  } else if (labelResult?.kind === 'found') {
    checkCanarySelectorOverlap(discovery, releasedStable, service, labelResult.labelOverrides, report);
    checkDistinguishingLabelsUnchanged(discovery, stable, releasedStable, labelResult.labelOverrides, report);
  }
  if (labelOverrides === null || version === null) return { target: null, findings };

  const previewIdentity =
    request.preview === undefined || service === null || canaryService === null || adopted !== null
      ? null
      : buildPreviewPodNamesAndLabels(releasedStable, service, labelOverrides);
  const preview = request.preview === undefined ? null : { headerRouting: request.preview, pod: previewIdentity };
  const target: UnroutedTarget = {
    rolloutId: request.rolloutId,
    namespace: request.namespace,
    deployment: stable.name,
    canaryDeployment: discovery.canaryDeployment,
    service: service?.metadata.name ?? null,
    canaryService,
    ...(subsets === null ? {} : { subsets }),
    labelOverrides,
    ...(adopted === null ? buildSelectorFieldForBothVersions(releasedStable, labelOverrides) : {}),
    images: version.images,
    template: adopted === null ? version.template : null,
    ...(version.manifestHash === undefined ? {} : { manifestHash: version.manifestHash }),
    copiedResources: scaling.copiedResources,
    autoscaler: scaling.autoscaler,
    ...(scaling.hpa !== undefined && { hpa: scaling.hpa }),
    ...(adopted === null ? { existingCanary: null } : { existingCanary: adopted.existingCanary }),
    ...(preview === null ? {} : { preview }),
    annotations: request.annotations,
  };

  const canary =
    adopted === null ? null : (discovery.deployments.find(({ name }) => name === target.canaryDeployment) ?? null);
  const copies = buildCanaryPolicyCopies({ cache, request, target, stable, canary, service }, report);
  for (const object of findCopyNameConflicts({ cache, request }, copies)) {
    reportNameTaken(discovery, object.kind, object, report);
  }
  if (previewIdentity !== null) checkPreviewPodConflicts(discovery, releasedStable, previewIdentity, report);
  return { target: { ...target, copiedResources: [...target.copiedResources, ...copies] }, findings };
};

/**
 * True if all of stable's pods already run the requested version, and stable is healthy. Always false for a rollback
 * to the previous version.
 */
export const isVersionAlreadyRolledOut = (cache: ObjectCache, request: WorkloadRequest): boolean => {
  const discovery = readNamespaceObjectsFromCache(cache, request);
  const { stable } = discovery;
  if (stable === null || stable.paused || stable.replicas === 0 || !isStableHealthy(discovery, stable)) return false;
  return hasStableRequestedVersion(cache, request);
};

export const hasStableRequestedVersion = (cache: ObjectCache, request: WorkloadRequest): boolean => {
  const { stable } = readNamespaceObjectsFromCache(cache, request);
  if (stable === null || request.newVersion.kind === 'previous') return false;
  if (request.newVersion.kind === 'manifest')
    return arePodTemplatesEqual(stable.template, resolveManifestTemplate(request.newVersion));
  const images = tryAssignImages(stable, request.newVersion.images);
  return images !== null && containersRunImages(stable.containers, images);
};
