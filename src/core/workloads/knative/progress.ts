// Reads the status of both Knative revisions, and the progress of each stage.

import { isConditionTrue } from '../../../base/kube/conditions.ts';
import { listPodSpecContainers } from '../../../base/kube/deployment.ts';
import {
  buildKnativeServiceRef,
  findConditionOfCurrentGeneration,
  getKnativeTemplate,
  getLatestCreatedRevision,
  getLatestReadyRevision,
  isSameKnativeTemplate,
} from '../../../base/kube/knative.ts';
import type { KubeObject, ObjectCache } from '../../../base/kube/objects.ts';
import { hashPodTemplate } from '../../../base/kube/pod-template.ts';
import { listPodTroubles } from '../../../base/kube/pod-trouble.ts';
import { formatObjectRef, toCacheKey } from '../../../base/kube/refs.ts';
import { buildRestartFingerprintsByPod } from '../../../base/kube/restart-fingerprints.ts';
import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import type { StageProgress, VersionStatus } from '../../../base/model/observation.ts';
import type { WorkloadStage } from '../../../base/model/rollout.ts';
import type { Target } from '../../../base/model/target.ts';
import { asRecord, asRecordArray, asString } from '../../../base/util/shape.ts';
import type { VersionRole } from '../../../base/util/units.ts';
import { createPending, PROGRESS_DONE } from '../base/requests.ts';
import {
  buildRevisionPodListRef,
  describeFailedCondition,
  getRevisionRef,
  isTrafficPinnedInSpec,
  isTrafficPinnedInStatus,
  listRevisionPods,
} from './read.ts';

/**
 * Hashes the Knative Service's template in order to detect changes made outside the rollout. The template that this
 * rollout deployed must not count as a change, so it gets the original template's hash. That hash is also returned if
 * the Service was not read.
 */
const hashStableTemplate = (cache: ObjectCache, target: Target): string => {
  const service = cache.get(buildKnativeServiceRef(target));
  const currentTemplate = service === null ? null : getKnativeTemplate(service);
  const isReleasedOrUnknown =
    currentTemplate === null || isSameKnativeTemplate(currentTemplate, target.revisions?.newVersion);
  return hashPodTemplate(isReleasedOrUnknown ? asRecord(target.revisions?.previousVersion) : currentTemplate);
};

const hasReleasedTemplate = (cache: ObjectCache, target: Target): boolean => {
  const service = cache.get(buildKnativeServiceRef(target));
  return service !== null && isSameKnativeTemplate(getKnativeTemplate(service), target.revisions?.newVersion);
};

const describeRevisionProblem = (revision: KubeObject, pods: readonly KubeObject[]): string | null => {
  if (isConditionTrue(findConditionOfCurrentGeneration(revision, 'Ready'))) return null;
  const conditionFailure = describeFailedCondition(revision, 'Ready');
  return listPodTroubles(pods)[0]?.text ?? (conditionFailure === null ? null : toSanitizedLine(conditionFailure));
};

/**
 * Reports a revision as a single pod that is ready whenever the revision is. Knative decides the real pod count, which
 * may be zero.
 */
const readRevisionStatus = (cache: ObjectCache, target: Target, version: VersionRole): VersionStatus | null => {
  const revision = cache.get(getRevisionRef(target, version));
  if (revision === null || cache.objects.get(toCacheKey(buildKnativeServiceRef(target))) === null) return null;
  const isReady = isConditionTrue(findConditionOfCurrentGeneration(revision, 'Ready'));
  const pods = listRevisionPods(cache, target, version);
  const werePodsRead = cache.lists.has(toCacheKey(buildRevisionPodListRef(target, version)));
  const digests = asRecordArray(asRecord(revision['status'])['containerStatuses']).map(({ imageDigest }) =>
    asString(imageDigest),
  );
  const spec = asRecord(revision['spec']);
  return {
    uid: revision.metadata.uid ?? '',
    replicas: 1,
    ready: isReady ? 1 : 0,
    readyEndpoints: null,
    rolledOut: isReady,
    templateHash: version === 'stable' ? hashStableTemplate(cache, target) : hashPodTemplate({ spec }),
    ...(version === 'canary' && hasReleasedTemplate(cache, target) && { hasNewVersion: true }),
    images: listPodSpecContainers(spec).map(({ name, image }) => ({ container: name, image })),
    imageIds: digests.filter((digest) => digest !== null && digest !== '').sort() as readonly string[],
    problem: describeRevisionProblem(revision, pods),
    restartFingerprints: werePodsRead ? buildRestartFingerprintsByPod(pods) : null,
  };
};

export const observeKnativeRevisions = (
  cache: ObjectCache,
  target: Target,
): Readonly<Record<VersionRole, VersionStatus | null>> => ({
  stable: readRevisionStatus(cache, target, 'stable'),
  canary: readRevisionStatus(cache, target, 'canary'),
});

const getTrafficPinProgress = (service: KubeObject, target: Target): StageProgress => {
  const isPinned =
    isTrafficPinnedInSpec(service, target) &&
    isConditionTrue(findConditionOfCurrentGeneration(service, 'RoutesReady')) &&
    isTrafficPinnedInStatus(service);
  return isPinned ? PROGRESS_DONE : createPending(`Knative to pin traffic to revision ${target.revisions?.stable}`);
};

/**
 * Condition reasons that mean a Knative revision will never become ready (pkg/apis/serving/v1/revision_lifecycle.go).
 */
const FATAL_REVISION_REASONS = new Set(['ContainerMissing', 'ProgressDeadlineExceeded']);

/**
 * Returns the name of the revision that Knative created for the released template, or null until Knative has reconciled
 * that template. Until then, the `ConfigurationsReady` condition has the reason `OutOfDate`
 * (MarkConfigurationNotReconciled in pkg/apis/serving/v1/service_lifecycle.go).
 */
const findCreatedRevisionName = (service: KubeObject, target: Target): string | null => {
  const configurationsReady = findConditionOfCurrentGeneration(service, 'ConfigurationsReady');
  const hasReleasedTemplate = isSameKnativeTemplate(getKnativeTemplate(service), target.revisions?.newVersion);
  return hasReleasedTemplate && configurationsReady !== null && configurationsReady['reason'] !== 'OutOfDate'
    ? getLatestCreatedRevision(service)
    : null;
};

const getCanaryRevisionProgress = (cache: ObjectCache, service: KubeObject, target: Target): StageProgress => {
  const revision = cache.get(getRevisionRef(target, 'canary'));
  const name = target.canaryDeployment;
  if (revision === null) {
    const createdName = findCreatedRevisionName(service, target);
    if (createdName === null || createdName === name) return createPending(`Knative to create revision ${name}`);
    return {
      kind: 'failed',
      code: 'canary-not-ready',
      reason: `Knative created revision ${createdName} instead of ${name}`,
    };
  }
  const readyCondition = findConditionOfCurrentGeneration(revision, 'Ready');
  if (isConditionTrue(readyCondition)) return PROGRESS_DONE;
  const reason = describeRevisionProblem(revision, listRevisionPods(cache, target, 'canary')) ?? 'it is starting';
  const isFatal =
    readyCondition?.['status'] === 'False' && FATAL_REVISION_REASONS.has(asString(readyCondition['reason']) ?? '');
  if (isFatal) return { kind: 'failed', code: 'canary-not-ready', reason: `Revision ${name} cannot start: ${reason}` };
  return createPending(`revision ${name} to be ready: ${reason}`);
};

/**
 * The rollback waits until another revision is the latest ready one. Until then, `latestRevision: true` would route to
 * the rejected canary.
 */
const getTemplateRestoreProgress = (service: KubeObject, target: Target): StageProgress => {
  if (isSameKnativeTemplate(getKnativeTemplate(service), target.revisions?.newVersion))
    return createPending('the old template to be restored');
  const [latestCreatedName, latestReadyName] = [getLatestCreatedRevision(service), getLatestReadyRevision(service)];
  const isReady =
    isConditionTrue(findConditionOfCurrentGeneration(service, 'ConfigurationsReady')) &&
    latestCreatedName === latestReadyName;
  if (isReady && latestReadyName !== target.canaryDeployment) return PROGRESS_DONE;
  const reason = describeFailedCondition(service, 'ConfigurationsReady');
  return createPending(
    `a revision of the old version to be ready${reason === null ? '' : `: ${toSanitizedLine(reason)}`}`,
  );
};

export const getKnativeStageProgress = (cache: ObjectCache, target: Target, stage: WorkloadStage): StageProgress => {
  const service = cache.get(buildKnativeServiceRef(target));
  if (service === null) return createPending(`${formatObjectRef(buildKnativeServiceRef(target))} to exist`);
  switch (stage.kind) {
    case 'pin':
      return getTrafficPinProgress(service, target);
    case 'canary':
      return getCanaryRevisionProgress(cache, service, target);
    case 'withdraw':
      return getTemplateRestoreProgress(service, target);
    default:
      return PROGRESS_DONE;
  }
};
