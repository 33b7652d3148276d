// Reads a release's status from an Argo Rollout. The logic follows argoproj/argo-rollouts 1.9,
// utils/rollout/rolloututil.go and rollout/canary.go.

import { findStatusCondition } from '../../../../base/kube/conditions.ts';
import { parseDeployment } from '../../../../base/kube/deployment.ts';
import { getValueAtPointer } from '../../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../../base/kube/objects.ts';
import { type ControllerStatus, UNNOTICED_STATUS } from '../../../../base/model/controller.ts';
import type { ControllerRevision } from '../../../../base/model/controller-note.ts';
import type { Reason } from '../../../../base/model/reason.ts';
import type { ControllerSnapshot } from '../../../../base/ports/external-controller.ts';
import { asCount, asRecord, asRecordArray, asString, isRecord } from '../../../../base/util/shape.ts';
import { ALL_TRAFFIC, type BasisPoints } from '../../../../base/util/units.ts';
import {
  buildSupersededStatus,
  createOutcomeReason,
  getCountAtPointer,
  getStringAtPointer,
  isTrueAtPointer,
  podTemplateMatchesRevision,
  sanitizeControllerMessage,
} from '../shared.ts';
import { explainRolloutAbort, listLatestAnalysisRunResults } from './analysis-runs.ts';
import {
  findReplicaSetByHash,
  getArgoPodTemplateRef,
  getCurrentPodHash,
  isWithinRollbackWindow,
} from './replica-sets.ts';
import {
  buildArgoSteps,
  CANARY_STRATEGY_PATH,
  findActiveArgoStepIndex,
  getCurrentStepIndex,
  isIndefinitePauseStep,
  listArgoSpecSteps,
  toWeightBasisPoints,
  usesBlueGreenStrategy,
} from './steps.ts';

/** The behaviour that differs between Argo Rollouts and Devtron's fork of it. */
export interface ArgoVariant {
  readonly title: string;
  stableHash(rollout: KubeObject): string;
  /** True if the controller has finished all work on a version that has become stable. */
  isSettled(rollout: KubeObject): boolean;
}

export const listPauseReasons = (rollout: KubeObject): readonly string[] =>
  asRecordArray(getValueAtPointer(rollout, '/status/pauseConditions')).map(({ reason }) => asString(reason) ?? '');

/**
 * True if the Rollout is paused until a person promotes it. A pause with a duration ends by itself, so it does not
 * count.
 */
export const isWaitingForApproval = (rollout: KubeObject): boolean =>
  listPauseReasons(rollout).some((reason) => {
    if (reason === 'CanaryPauseStep')
      return isIndefinitePauseStep(listArgoSpecSteps(rollout)[getCurrentStepIndex(rollout)] ?? {});
    return reason !== 'BlueGreenPause' || buildArgoSteps(rollout)[0]?.needsApproval === true;
  });

const countReadyReplicas = (replicaSet: KubeObject | null): number =>
  replicaSet === null ? 0 : parseDeployment(replicaSet).status.ready;

/**
 * Returns the weight that an Argo Rollouts experiment step sends to pods of the canary version. It is 0 unless the
 * experiment is getting traffic, which `status.canary.weights.additional` shows (rollout/trafficrouting.go).
 */
const getExperimentCanaryWeight = (rollout: KubeObject): number => {
  if (asRecordArray(getValueAtPointer(rollout, '/status/canary/weights/additional')).length === 0) return 0;
  const step = listArgoSpecSteps(rollout).findLast(
    (candidate, index) => index <= getCurrentStepIndex(rollout) && 'experiment' in candidate,
  );
  return asRecordArray(asRecord(step?.['experiment'])['templates'])
    .filter(({ specRef }) => specRef === 'canary')
    .reduce((sum, { weight }) => sum + (asCount(weight) ?? 0), 0);
};

/**
 * Returns true if the router has not yet applied the weight in an Argo Rollout's status. Only routers that can verify
 * weights, such as an ALB, report this, with `verified: false`.
 */
const isWeightUnverified = (rollout: KubeObject): boolean =>
  getValueAtPointer(rollout, '/status/canary/weights/verified') === false;

const computeCanaryWeight = (
  rollout: KubeObject,
  canary: KubeObject | null,
  stable: KubeObject | null,
): BasisPoints => {
  if (usesBlueGreenStrategy(rollout))
    return getStringAtPointer(rollout, '/status/blueGreen/activeSelector') === getCurrentPodHash(rollout)
      ? ALL_TRAFFIC
      : 0;
  if (isRecord(getValueAtPointer(rollout, `${CANARY_STRATEGY_PATH}/trafficRouting`)))
    return toWeightBasisPoints(
      rollout,
      getCountAtPointer(rollout, '/status/canary/weights/canary/weight') + getExperimentCanaryWeight(rollout),
    );
  return Math.round(
    (ALL_TRAFFIC * countReadyReplicas(canary)) / Math.max(1, countReadyReplicas(canary) + countReadyReplicas(stable)),
  );
};

export const findInvalidSpecMessage = (rollout: KubeObject): string | null => {
  const condition = findStatusCondition(rollout['status'], 'InvalidSpec');
  return condition === null ? null : sanitizeControllerMessage(asString(condition['message']) ?? '');
};

const findProgressDeadlineFailure = (rollout: KubeObject, title: string): Reason | null => {
  const { reason, message } = findStatusCondition(rollout['status'], 'Progressing') ?? {};
  const isDeadlineExceeded = reason === 'ProgressDeadlineExceeded' && listPauseReasons(rollout).length === 0;
  return isDeadlineExceeded
    ? createOutcomeReason('canary-not-ready', `${title}: ${sanitizeControllerMessage(asString(message) ?? '')}`)
    : null;
};

const WEIGHT_UNVERIFIED_TEXT = 'the load balancer has not confirmed the weight yet';

const describeRolloutActivity = (rollout: KubeObject): string | null => {
  if (listPauseReasons(rollout).some((reason) => reason.startsWith('Inconclusive')))
    return 'the analysis is inconclusive';
  if (isWeightUnverified(rollout)) return WEIGHT_UNVERIFIED_TEXT;
  const step = listArgoSpecSteps(rollout)[getCurrentStepIndex(rollout)] ?? {};
  const kind = ['analysis', 'experiment', 'plugin'].find((stepKind) => stepKind in step);
  return kind === undefined ? null : `its ${kind} is running`;
};

/**
 * Returns the current step of a blue-green Argo Rollout: 0 for the preview, and 1 after the traffic switch. Returns -1
 * until the preview has a ready pod.
 */
const findBlueGreenStepIndex = ({ weight }: ControllerStatus, canary: KubeObject | null): number => {
  if (weight !== 0) return 1;
  return countReadyReplicas(canary) > 0 ? 0 : -1;
};

const buildInProgressStatus = (
  rollout: KubeObject,
  base: ControllerStatus,
  canary: KubeObject | null,
): ControllerStatus => {
  const isPastSteps =
    !usesBlueGreenStrategy(rollout) && getCurrentStepIndex(rollout) >= listArgoSpecSteps(rollout).length;
  if (isPastSteps || isTrueAtPointer(rollout, '/status/promoteFull')) return { ...base, phase: 'promoting' };
  const stepIndex = usesBlueGreenStrategy(rollout)
    ? findBlueGreenStepIndex(base, canary)
    : findActiveArgoStepIndex(rollout);
  const wait = isWaitingForApproval(rollout) ? 'approval' : null;
  const activity = describeRolloutActivity(rollout);
  return { ...base, phase: stepIndex < 0 ? 'starting' : 'stepping', stepIndex, wait, activity };
};

const buildAbortedStatus = (snapshot: ControllerSnapshot, base: ControllerStatus, title: string): ControllerStatus => {
  const reason = explainRolloutAbort(snapshot, title);
  if (isWeightUnverified(snapshot.object))
    return { ...base, phase: 'returning', weight: null, activity: WEIGHT_UNVERIFIED_TEXT, reason };
  return { ...base, phase: base.weight === 0 ? 'rolled-back' : 'returning', reason };
};

/**
 * Returns true if Argo Rollouts has not yet observed the latest spec. The Rollout's `Healthy` phase may then refer to
 * an older pod template.
 */
const isObservedGenerationStale = (snapshot: ControllerSnapshot): boolean => {
  const hasOwnTemplate = getArgoPodTemplateRef(snapshot) === snapshot.ref;
  const observedGeneration = getStringAtPointer(
    snapshot.object,
    hasOwnTemplate ? '/status/observedGeneration' : '/status/workloadObservedGeneration',
  );
  return (
    /^\d+$/.test(observedGeneration) &&
    Number(observedGeneration) < (snapshot.cache.get(getArgoPodTemplateRef(snapshot))?.metadata.generation ?? 0)
  );
};

const readArgoStatusIgnoringSpecPaused = (
  snapshot: ControllerSnapshot,
  revision: ControllerRevision,
  variant: ArgoVariant,
): ControllerStatus => {
  const { object } = snapshot;
  const templateObject = snapshot.cache.get(getArgoPodTemplateRef(snapshot));
  const canary = findReplicaSetByHash(snapshot, getCurrentPodHash(object));
  const stable = findReplicaSetByHash(snapshot, variant.stableHash(object));
  // The Rollout's pod template no longer matches this release. The release counts as promoted only if the stable
  // ReplicaSet matches it and has changed since it began. A match alone is not enough, because a configuration-only
  // release has the same images as the old stable.
  if (!podTemplateMatchesRevision(templateObject, revision)) {
    if (
      podTemplateMatchesRevision(stable, revision) &&
      variant.stableHash(object) !== revision.initialStatus['replaces']
    )
      return { ...UNNOTICED_STATUS, phase: 'promoted', weight: null };
    return buildSupersededStatus(templateObject, stable, revision);
  }
  const invalidSpecMessage = findInvalidSpecMessage(object);
  if (invalidSpecMessage !== null)
    return {
      ...UNNOTICED_STATUS,
      phase: 'stuck',
      weight: null,
      reason: createOutcomeReason('engine-failed', `${variant.title}: ${invalidSpecMessage}`),
    };
  // Until `currentPodHash` belongs to this pod template, every status field describes the previous release.
  if (!podTemplateMatchesRevision(canary, revision)) return UNNOTICED_STATUS;
  const weight = canary === stable ? null : computeCanaryWeight(object, canary, stable);
  const base: ControllerStatus = { ...UNNOTICED_STATUS, weight, checks: listLatestAnalysisRunResults(snapshot) };
  const isFastRollback = isWithinRollbackWindow(snapshot, variant.stableHash(object));
  if (canary !== stable && isTrueAtPointer(object, '/status/abort') && !isFastRollback)
    return buildAbortedStatus(snapshot, base, variant.title);
  const deadlineFailure = findProgressDeadlineFailure(object, variant.title);
  if (deadlineFailure !== null) return { ...base, phase: 'stuck', reason: deadlineFailure };
  if (canary === stable && variant.isSettled(object))
    return isObservedGenerationStale(snapshot) ? UNNOTICED_STATUS : { ...base, phase: 'promoted' };
  if (canary === stable || isFastRollback) return { ...base, phase: 'promoting' };
  return buildInProgressStatus(object, base, canary);
};

export const readArgoReleaseStatus = (
  snapshot: ControllerSnapshot,
  revision: ControllerRevision,
  variant: ArgoVariant,
): ControllerStatus => {
  const status = readArgoStatusIgnoringSpecPaused(snapshot, revision, variant);
  return isTrueAtPointer(snapshot.object, '/spec/paused') ? { ...status, wait: 'paused' } : status;
};
