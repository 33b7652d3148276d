// Reads a release's status from a Flagger Canary, and determines which revision it describes. The logic follows
// fluxcd/flagger 1.44, pkg/controller/scheduler.go, pkg/canary/status.go, spec.go and util.go.

import { findStatusCondition } from '../../../../base/kube/conditions.ts';
import { isDeploymentRolledOut, parseDeployment } from '../../../../base/kube/deployment.ts';
import { listFieldManagers, toManagedFieldPath } from '../../../../base/kube/field-managers.ts';
import { getValueAtPointer } from '../../../../base/kube/json-patch.ts';
import { DEPLOYMENT } from '../../../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../../base/kube/refs.ts';
import { type ControllerStatus, UNNOTICED_STATUS } from '../../../../base/model/controller.ts';
import type { ControllerRevision } from '../../../../base/model/controller-note.ts';
import type { ControllerSnapshot } from '../../../../base/ports/external-controller.ts';
import { asRecord, asString, toCanonicalJson } from '../../../../base/util/shape.ts';
import { ALL_TRAFFIC } from '../../../../base/util/units.ts';
import {
  buildSupersededStatus,
  createOutcomeReason,
  getCountAtPointer,
  getStringAtPointer,
  podTemplateMatchesRevision,
} from '../shared.ts';
import {
  buildFlaggerSteps,
  getAnalysisIntervalMs,
  getFailedChecksThreshold,
  getIterationCount,
  getWeightAfterBlueGreenIterations,
  isAnalysisSkipped,
  listWebhookNames,
} from './analysis.ts';
import { explainFlaggerRollback, findLatestWarningSince, listFlaggerChecks } from './events.ts';

export const getTargetDeploymentRef = ({ ref, object }: ControllerSnapshot, suffix = ''): ObjectRef =>
  createObjectRef(DEPLOYMENT, ref.namespace, `${getStringAtPointer(object, '/spec/targetRef/name')}${suffix}`);

export const getPrimaryDeploymentRef = (snapshot: ControllerSnapshot): ObjectRef =>
  getTargetDeploymentRef(snapshot, '-primary');

export const getCanaryPhase = ({ object }: ControllerSnapshot): string => getStringAtPointer(object, '/status/phase');

export const isPromotionInProgress = (snapshot: ControllerSnapshot): boolean =>
  ['Promoting', 'Finalising'].includes(getCanaryPhase(snapshot));

/** Flagger gives the primary's pod template a new `flagger-id` at each promotion, and at no other time. */
const getPromotionId = (snapshot: ControllerSnapshot): string =>
  asString(
    getValueAtPointer(
      snapshot.cache.get(getPrimaryDeploymentRef(snapshot)) ?? {},
      '/spec/template/metadata/annotations/flagger-id',
    ),
  ) ?? '';

/**
 * Records the state of a Flagger Canary, so that a later poll can detect a new revision by comparison. Flagger's spec
 * hash cannot be predicted, because it can only be computed in Go.
 *
 * `turn` is the last update time of the Promoted condition, and `tick` is `status.lastTransitionTime`. While the phase
 * stays Failed, only `tick` keeps advancing.
 */
export const readFlaggerRevisionMarkers = (
  snapshot: ControllerSnapshot,
): Readonly<Record<'hash' | 'turn' | 'tick' | 'promotion', string>> => ({
  hash: getStringAtPointer(snapshot.object, '/status/lastAppliedSpec'),
  turn: asString(findStatusCondition(snapshot.object['status'], 'Promoted')?.['lastUpdateTime']) ?? '',
  tick: getStringAtPointer(snapshot.object, '/status/lastTransitionTime'),
  // If Flagger is promoting right now, the primary already has its new `flagger-id`. A placeholder is recorded instead
  // of that id, so that a later comparison still detects this promotion.
  promotion: isPromotionInProgress(snapshot) ? 'in progress' : getPromotionId(snapshot),
});

/**
 * Returns true if Flagger has promoted a revision since the release's initial state was recorded. The primary's images
 * cannot show this, because a release that changes only configuration keeps the same images.
 */
const hasFlaggerPromotedSinceReleaseStart = (
  snapshot: ControllerSnapshot,
  { initialStatus: initial }: ControllerRevision,
): boolean => getPromotionId(snapshot) !== initial['promotion'];

/**
 * Returns true if the Flagger Canary's Failed phase belongs to this revision, and not to an earlier one. A new spec
 * hash alone does not prove that, because Flagger writes the next revision's hash while the phase is still Failed.
 */
const hasRevisionFailed = (
  snapshot: ControllerSnapshot,
  { initialStatus: initial, wasAlreadyApplied }: ControllerRevision,
): boolean => {
  const current = readFlaggerRevisionMarkers(snapshot);
  const isNewHash = current.hash !== initial['hash'];
  if (getCanaryPhase(snapshot) !== 'Failed') return false;
  if (current.turn !== initial['turn']) return isNewHash || wasAlreadyApplied;
  return wasAlreadyApplied && !isNewHash && current.tick !== initial['tick'];
};

/**
 * Returns true if the Deployment's pod template was reverted to the last one that Flagger promoted. The Canary's phase
 * stays Failed after a revert.
 *
 * A failed change to a tracked ConfigMap or Secret leaves the same hashes in the status as a revert does. If Flagger
 * tracks any, the pod template must therefore also have been written after the failure.
 */
const isTemplateReverted = (
  snapshot: ControllerSnapshot,
  { initialStatus: initial, wasAlreadyApplied }: ControllerRevision,
): boolean => {
  const { hash, turn } = readFlaggerRevisionMarkers(snapshot);
  if (
    hash !== getStringAtPointer(snapshot.object, '/status/lastPromotedSpec') ||
    (wasAlreadyApplied && turn !== initial['turn'])
  )
    return false;
  if (Object.keys(asRecord(getValueAtPointer(snapshot.object, '/status/trackedConfigs'))).length === 0) return true;
  const target = snapshot.cache.get(getTargetDeploymentRef(snapshot));
  const writers = target === null ? [] : listFieldManagers(target);
  return writers.some(({ at, owns }) => at >= Date.parse(turn) && owns(toManagedFieldPath('spec.template')));
};

/**
 * Returns true if the target Deployment's pod spec differs from the primary's, so that Flagger may be about to start a
 * release. The `-primary` suffix that Flagger adds to ConfigMap, Secret and app names is ignored
 * (pkg/canary/deployment_controller.go).
 *
 * An admission webhook can also cause a difference, so the result is a reason to wait, not proof of a change.
 */
export const doesTargetPodSpecDifferFromPrimary = (snapshot: ControllerSnapshot): boolean => {
  const [target, primary] = [getTargetDeploymentRef(snapshot), getPrimaryDeploymentRef(snapshot)].map((ref) =>
    toCanonicalJson(getValueAtPointer(snapshot.cache.get(ref) ?? {}, '/spec/template/spec') ?? null).replaceAll(
      '-primary"',
      '"',
    ),
  );
  return target !== primary;
};

export const ANALYSIS_PHASES: readonly string[] = ['Progressing', 'WaitingPromotion'];
const GATE_WEBHOOK_BY_PHASE: ReadonlyMap<string, string> = new Map([
  ['Waiting', 'confirm-rollout'],
  ['WaitingPromotion', 'confirm-promotion'],
]);

/** Returns true if Flagger failed to promote a release, and left all traffic on the canary. */
export const hasPromotionFailed = (snapshot: ControllerSnapshot): boolean =>
  getCanaryPhase(snapshot) === 'Failed' && getCountAtPointer(snapshot.object, '/status/canaryWeight') === 100;

const buildRolledBackStatus = (snapshot: ControllerSnapshot): ControllerStatus => {
  // Flagger's last failed check happened one analysis interval before the rollback. To find its warning Event, the
  // search starts 1.5 intervals before the rollback.
  const warning = findLatestWarningSince(
    snapshot,
    Date.parse(readFlaggerRevisionMarkers(snapshot).turn) - 1.5 * getAnalysisIntervalMs(snapshot.object),
  );
  const checks = listFlaggerChecks(snapshot.object, 'pending', warning);
  return { ...UNNOTICED_STATUS, phase: 'rolled-back', reason: explainFlaggerRollback(snapshot, warning), checks };
};

/**
 * Builds the status of a release that Flagger is promoting or has promoted. It also checks the primary Deployment,
 * because with `skipAnalysis` Flagger reports Succeeded before the primary has rolled out.
 */
const buildPromotionStatus = (snapshot: ControllerSnapshot, hasNewerTemplate: boolean): ControllerStatus => {
  const primary = snapshot.cache.get(getPrimaryDeploymentRef(snapshot));
  const base = {
    ...UNNOTICED_STATUS,
    weight: null,
    checks: listFlaggerChecks(snapshot.object, isAnalysisSkipped(snapshot.object) ? 'ignored' : 'pass'),
  };
  const isPrimaryRolledOut = primary !== null && isDeploymentRolledOut(parseDeployment(primary));
  const isDeadlineExceeded =
    findStatusCondition(primary?.['status'], 'Progressing')?.['reason'] === 'ProgressDeadlineExceeded';
  const isTrafficOnCanary = hasPromotionFailed(snapshot);
  if (isTrafficOnCanary || (isDeadlineExceeded && !isPrimaryRolledOut && getCanaryPhase(snapshot) === 'Succeeded')) {
    const text = `${getPrimaryDeploymentRef(snapshot).name} did not become ready${isTrafficOnCanary ? ', and Flagger has shifted all traffic to the canary' : ''}`;
    return {
      ...base,
      phase: 'stuck',
      weight: isTrafficOnCanary ? ALL_TRAFFIC : null,
      reason: createOutcomeReason('promote-failed', text),
    };
  }
  const isFinished = isPrimaryRolledOut && (hasNewerTemplate || !isPromotionInProgress(snapshot));
  return { ...base, phase: isFinished ? 'promoted' : 'promoting' };
};

export const describeApprovalWait = (snapshot: ControllerSnapshot): string | null => {
  const type = GATE_WEBHOOK_BY_PHASE.get(getCanaryPhase(snapshot));
  return type === undefined ? null : `its ${type} webhook (${listWebhookNames(snapshot.object, type).join(', ')})`;
};

/**
 * Returns the index of a Flagger Canary's current step, or -1 before the first. In the WaitingPromotion phase,
 * `canaryWeight` is 0 although traffic stays at the last step's weight.
 */
const findActiveStepIndex = (snapshot: ControllerSnapshot): number => {
  const steps = buildFlaggerSteps(snapshot.object);
  if (getCanaryPhase(snapshot) === 'WaitingPromotion') return steps.length - 1;
  if (getIterationCount(snapshot.object) > 0)
    return getCountAtPointer(snapshot.object, '/status/iterations') > 0 ? 0 : -1;
  return steps.findLastIndex(
    ({ weight }) => weight <= getCountAtPointer(snapshot.object, '/status/canaryWeight') * 100,
  );
};

const buildAnalysisStatus = (snapshot: ControllerSnapshot): ControllerStatus => {
  const { object } = snapshot;
  const stepIndex = findActiveStepIndex(snapshot);
  const failures = getCountAtPointer(object, '/status/failedChecks');
  const completedIterations = getCountAtPointer(object, '/status/iterations');
  const warning = findLatestWarningSince(snapshot, Date.parse(readFlaggerRevisionMarkers(snapshot).tick) - 1_000);
  const iterations = getIterationCount(object);
  const gate = describeApprovalWait(snapshot);

  const activities: string[] = [];
  if (gate !== null) activities.push(gate);
  else if (iterations > 0 && completedIterations > 0)
    activities.push(`iteration ${Math.min(completedIterations, iterations)}/${iterations}`);
  if (failures > 0) activities.push(`${failures}/${getFailedChecksThreshold(object)} failed checks`);
  if (gate === null && warning !== null) activities.push(warning);

  const stepWeight =
    getCountAtPointer(object, '/status/canaryWeight') * 100 || (buildFlaggerSteps(object)[stepIndex]?.weight ?? 0);
  const isPastIterations = iterations > 0 && completedIterations > iterations;
  return {
    phase: stepIndex < 0 ? 'starting' : 'stepping',
    stepIndex,
    weight: isPastIterations ? getWeightAfterBlueGreenIterations(object) : stepWeight,
    wait: gate === null ? null : 'approval',
    activity: activities.join('; ') || null,
    reason: null,
    checks: listFlaggerChecks(object, stepIndex > 0 || completedIterations > 1 ? 'pass' : 'pending', warning),
  };
};

export const readFlaggerReleaseStatus = (
  snapshot: ControllerSnapshot,
  revision: ControllerRevision,
): ControllerStatus => {
  const target = snapshot.cache.get(getTargetDeploymentRef(snapshot));
  const primary = snapshot.cache.get(getPrimaryDeploymentRef(snapshot));
  const phase = getCanaryPhase(snapshot);
  // Flagger also reports Succeeded after the template is reverted, so only the primary shows which version was
  // promoted.
  const isPromoted =
    podTemplateMatchesRevision(primary, revision) && hasFlaggerPromotedSinceReleaseStart(snapshot, revision);
  if (!podTemplateMatchesRevision(target, revision))
    return isPromoted ? buildPromotionStatus(snapshot, true) : buildSupersededStatus(target, primary, revision);
  if (isPromoted) return buildPromotionStatus(snapshot, false);
  if (phase === 'Waiting')
    return { ...UNNOTICED_STATUS, phase: 'starting', wait: 'approval', activity: describeApprovalWait(snapshot) };
  if (ANALYSIS_PHASES.includes(phase)) {
    const isRevisionDetected =
      revision.wasAlreadyApplied || readFlaggerRevisionMarkers(snapshot).hash !== revision.initialStatus['hash'];
    return isRevisionDetected ? buildAnalysisStatus(snapshot) : UNNOTICED_STATUS;
  }
  const isRolledBack = phase === 'Failed' && !hasPromotionFailed(snapshot) && !isTemplateReverted(snapshot, revision);
  if (podTemplateMatchesRevision(primary, revision) && !isRolledBack) return buildPromotionStatus(snapshot, false);
  return hasRevisionFailed(snapshot, revision) ? buildRolledBackStatus(snapshot) : UNNOTICED_STATUS;
};
