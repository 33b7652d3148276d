import { findStatusCondition } from '../../../kube/objects/conditions.ts';
import { getValueAtPointer } from '../../../kube/objects/json-patch.ts';
import {
  createListRef,
  createObjectRef,
  DEPLOYMENT,
  getCachedList,
  getCachedObject,
  type KubeObject,
  type ListRef,
  type ObjectRef,
  REPLICA_SET,
} from '../../../kube/objects/objects.ts';
import {
  type ControllerCheck,
  type ControllerStep,
  type ExternalReleaseStatus,
  UNNOTICED_STATUS,
} from '../../../model/external.ts';
import type { FollowedRevision } from '../../../model/external-note.ts';
import type { Reason } from '../../../model/reason.ts';
import type { ControllerSnapshot } from '../../../ports/external-controller.ts';
import { asCount, asRecord, asString, isRecord, type UnknownRecord } from '../../../util/shape.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms } from '../../../util/units.ts';
import { getControllerUid } from '../../../workloads/deployment/read/discovery.ts';
import { toLabelSelectorQuery } from '../../../workloads/deployment/read/selectors.ts';
import {
  asRecordArray,
  parseDeployment,
  parseKubeLabelSelector,
  toSanitizedLine,
} from '../../../workloads/deployment/read/shape.ts';
import {
  buildSupersededStatus,
  createReason,
  getCountAtPointer,
  getRevisionAnnotation,
  getStringAtPointer,
  hasRevisionTemplate,
  isTrueAtPointer,
  parseGoDuration,
  sanitizeControllerMessage,
} from '../shared.ts';

// Reads a release's status from an Argo Rollout. The logic follows argoproj/argo-rollouts 1.9,
// utils/rollout/rolloututil.go and rollout/canary.go.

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
    return reason !== 'BlueGreenPause' || buildArgoSteps(rollout)[0]?.approval === true;
  });

const countReadyReplicas = (replicaSet: KubeObject | null): number =>
  replicaSet === null ? 0 : parseDeployment(replicaSet).status.ready;

/** `weights.additional` lists an experiment's templates only while they get traffic (rollout/trafficrouting.go). */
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
 * The Rollout's status shows the desired weight. Routers that can verify it, such as an ALB, set `verified: false`
 * until it takes effect.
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
    ? createReason('canary-not-ready', `${title}: ${sanitizeControllerMessage(asString(message) ?? '')}`)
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

const buildInProgressStatus = (
  rollout: KubeObject,
  base: ExternalReleaseStatus,
  canary: KubeObject | null,
): ExternalReleaseStatus => {
  const isPastSteps =
    !usesBlueGreenStrategy(rollout) && getCurrentStepIndex(rollout) >= listArgoSpecSteps(rollout).length;
  if (isPastSteps || isTrueAtPointer(rollout, '/status/promoteFull')) return { ...base, phase: 'promoting' };
  const previewStep = countReadyReplicas(canary) > 0 ? 0 : -1;
  const step = usesBlueGreenStrategy(rollout) ? (base.weight === 0 ? previewStep : 1) : findActiveStepIndex(rollout);
  const wait = isWaitingForApproval(rollout) ? 'approval' : null;
  return { ...base, phase: step < 0 ? 'starting' : 'stepping', step, wait, doing: describeRolloutActivity(rollout) };
};

const buildAbortedStatus = (
  snapshot: ControllerSnapshot,
  base: ExternalReleaseStatus,
  title: string,
): ExternalReleaseStatus => {
  const reason = explainRolloutAbort(snapshot, title);
  if (isWeightUnverified(snapshot.object))
    return { ...base, phase: 'returning', weight: null, doing: WEIGHT_UNVERIFIED_TEXT, reason };
  return { ...base, phase: base.weight === 0 ? 'rolled-back' : 'returning', reason };
};

/** Until the controller has observed the latest spec, the `Healthy` phase may refer to an older pod template. */
const isObservedGenerationStale = (snapshot: ControllerSnapshot): boolean => {
  const hasOwnTemplate = getArgoPodTemplateRef(snapshot) === snapshot.ref;
  const observedGeneration = getStringAtPointer(
    snapshot.object,
    hasOwnTemplate ? '/status/observedGeneration' : '/status/workloadObservedGeneration',
  );
  return (
    /^\d+$/.test(observedGeneration) &&
    Number(observedGeneration) <
      (getCachedObject(snapshot.cache, getArgoPodTemplateRef(snapshot))?.metadata.generation ?? 0)
  );
};

const readStatusIgnoringPause = (
  snapshot: ControllerSnapshot,
  revision: FollowedRevision,
  variant: ArgoVariant,
): ExternalReleaseStatus => {
  const { object } = snapshot;
  const templateObject = getCachedObject(snapshot.cache, getArgoPodTemplateRef(snapshot));
  const [canary, stable] = [
    findReplicaSetByHash(snapshot, getCurrentPodHash(object)),
    findReplicaSetByHash(snapshot, variant.stableHash(object)),
  ];
  // Stable's images do not prove a promotion: a release that changes only configuration has the same ones.
  if (!hasRevisionTemplate(templateObject, revision))
    return hasRevisionTemplate(stable, revision) && variant.stableHash(object) !== revision.baseline['replaces']
      ? { ...UNNOTICED_STATUS, phase: 'promoted', weight: null }
      : buildSupersededStatus(templateObject, stable, revision);
  const invalidSpecMessage = findInvalidSpecMessage(object);
  if (invalidSpecMessage !== null)
    return {
      ...UNNOTICED_STATUS,
      phase: 'stuck',
      weight: null,
      reason: createReason('engine-failed', `${variant.title}: ${invalidSpecMessage}`),
    };
  // Until `currentPodHash` belongs to this pod template, every status field describes the previous release.
  if (!hasRevisionTemplate(canary, revision)) return UNNOTICED_STATUS;
  const weight = canary === stable ? null : computeCanaryWeight(object, canary, stable);
  const base: ExternalReleaseStatus = { ...UNNOTICED_STATUS, weight, checks: listAnalysisRunChecks(snapshot) };
  const isFastRollback = isWithinRollbackWindow(snapshot, variant.stableHash(object));
  if (canary !== stable && isTrueAtPointer(object, '/status/abort') && !isFastRollback)
    return buildAbortedStatus(snapshot, base, variant.title);
  const deadlineFailure = findProgressDeadlineFailure(object, variant.title);
  if (deadlineFailure !== null) return { ...base, phase: 'stuck', reason: deadlineFailure };
  if (canary === stable && variant.isSettled(object))
    return isObservedGenerationStale(snapshot) ? UNNOTICED_STATUS : { ...base, phase: 'promoted' };
  return canary === stable || isFastRollback
    ? { ...base, phase: 'promoting' }
    : buildInProgressStatus(object, base, canary);
};

export const readArgoReleaseStatus = (
  snapshot: ControllerSnapshot,
  revision: FollowedRevision,
  variant: ArgoVariant,
): ExternalReleaseStatus => {
  const status = readStatusIgnoringPause(snapshot, revision, variant);
  return isTrueAtPointer(snapshot.object, '/spec/paused') ? { ...status, wait: 'paused' } : status;
};

// The step logic below follows argoproj/argo-rollouts 1.9, rollout/canary.go and utils/replicaset/canary.go.

export const CANARY_STRATEGY_PATH = '/spec/strategy/canary';
export const BLUE_GREEN_STRATEGY_PATH = '/spec/strategy/blueGreen';

export const usesBlueGreenStrategy = (rollout: KubeObject): boolean =>
  isRecord(getValueAtPointer(rollout, BLUE_GREEN_STRATEGY_PATH));
export const listArgoSpecSteps = (rollout: KubeObject): readonly UnknownRecord[] =>
  asRecordArray(getValueAtPointer(rollout, `${CANARY_STRATEGY_PATH}/steps`));
export const getCurrentStepIndex = (rollout: KubeObject): number =>
  getCountAtPointer(rollout, '/status/currentStepIndex');

const toWeightBasisPoints = (rollout: KubeObject, weight: number): BasisPoints => {
  const maxWeight = getCountAtPointer(rollout, `${CANARY_STRATEGY_PATH}/trafficRouting/maxTrafficWeight`) || 100;
  return Math.min(ALL_TRAFFIC, Math.round((weight * ALL_TRAFFIC) / maxWeight));
};

/** A pause duration without a unit is in seconds. */
const getPauseDurationMs = ({ pause }: UnknownRecord): Ms =>
  parseGoDuration(String(asRecord(pause)['duration'] ?? '').replace(/^\d+$/, '$&s')) ?? 0;

const isIndefinitePauseStep = ({ pause }: UnknownRecord): boolean => isRecord(pause) && pause['duration'] == null;

/** Lists the indexes of the Argo steps that start a reported step: the first one, and each `setWeight`. */
const listStepStartIndexes = (steps: readonly UnknownRecord[]): readonly number[] =>
  steps.flatMap(({ setWeight }, index) => (index === 0 || setWeight !== undefined ? [index] : []));

const buildBlueGreenSteps = (rollout: KubeObject): readonly ControllerStep[] => [
  {
    weight: 0,
    intervalMs: getCountAtPointer(rollout, `${BLUE_GREEN_STRATEGY_PATH}/autoPromotionSeconds`) * 1_000,
    approval: getValueAtPointer(rollout, `${BLUE_GREEN_STRATEGY_PATH}/autoPromotionEnabled`) === false,
  },
  { weight: ALL_TRAFFIC, intervalMs: 0, approval: false },
];

/** Groups each `setWeight` with the pauses and analyses that follow it into one step. */
export const buildArgoSteps = (rollout: KubeObject): readonly ControllerStep[] => {
  if (usesBlueGreenStrategy(rollout)) return buildBlueGreenSteps(rollout);
  const steps = listArgoSpecSteps(rollout);
  return listStepStartIndexes(steps).map((start, index, starts) => {
    const groupedSteps = steps.slice(start, starts[index + 1]);
    return {
      weight: toWeightBasisPoints(rollout, asCount(groupedSteps[0]?.['setWeight']) ?? 0),
      intervalMs: groupedSteps.reduce((sum, step) => sum + getPauseDurationMs(step), 0),
      approval: groupedSteps.some(isIndefinitePauseStep),
    };
  });
};

/** While `currentStepIndex` points to a `setWeight`, its pods are still starting and the previous weight applies. */
const findActiveStepIndex = (rollout: KubeObject): number => {
  const [steps, stepIndex] = [listArgoSpecSteps(rollout), getCurrentStepIndex(rollout)];
  return listStepStartIndexes(steps).findLastIndex(
    (start) => start < stepIndex || (start === stepIndex && steps[stepIndex]?.['setWeight'] === undefined),
  );
};

// The ReplicaSet and rollback window logic below follows argoproj/argo-rollouts 1.10.0-rc1, rollout/sync.go
// (`isRollbackWithinWindow`) and rollout/canary.go.

export const getCurrentPodHash = (rollout: KubeObject): string => getStringAtPointer(rollout, '/status/currentPodHash');

export const getArgoPodTemplateRef = ({ ref, object }: ControllerSnapshot): ObjectRef => {
  const name = getStringAtPointer(object, '/spec/workloadRef/name');
  return name === '' ? ref : createObjectRef(DEPLOYMENT, ref.namespace, name);
};

/**
 * Returns the list request for the Rollout's ReplicaSets. With `workloadRef`, the selector may come from the
 * Deployment, so the result is empty until that is read.
 */
export const listArgoReplicaSetReads = (snapshot: ControllerSnapshot): readonly ListRef[] => {
  const selector =
    getValueAtPointer(snapshot.object, '/spec/selector') ??
    getValueAtPointer(getCachedObject(snapshot.cache, getArgoPodTemplateRef(snapshot)) ?? {}, '/spec/selector');
  return isRecord(selector)
    ? [createListRef(REPLICA_SET, snapshot.ref.namespace, toLabelSelectorQuery(parseKubeLabelSelector(selector)))]
    : [];
};

const getPodTemplateHash = ({ metadata }: KubeObject): string | undefined => metadata.labels?.[POD_TEMPLATE_HASH_LABEL];
const getCreationTime = (replicaSet: KubeObject | null): number =>
  Date.parse(replicaSet?.metadata.creationTimestamp ?? '');

const listOwnedReplicaSets = (snapshot: ControllerSnapshot): readonly KubeObject[] =>
  listArgoReplicaSetReads(snapshot)
    .flatMap((list) => getCachedList(snapshot.cache, list))
    .filter((replicaSet) => getControllerUid(replicaSet) === snapshot.object.metadata.uid);

export const findReplicaSetByHash = (snapshot: ControllerSnapshot, hash: string): KubeObject | null =>
  listOwnedReplicaSets(snapshot).find((replicaSet) => getPodTemplateHash(replicaSet) === hash) ?? null;

/** Within `rollbackWindow`, Argo Rollouts skips all steps and analyses, and clears `status.abort`. */
export const isWithinRollbackWindow = (snapshot: ControllerSnapshot, stableHash: string): boolean => {
  const [current, stable] = [
    findReplicaSetByHash(snapshot, getCurrentPodHash(snapshot.object)),
    findReplicaSetByHash(snapshot, stableHash),
  ];
  const replicaSetsBetween = listOwnedReplicaSets(snapshot).filter(
    (replicaSet) =>
      getCreationTime(current) < getCreationTime(replicaSet) && getCreationTime(replicaSet) < getCreationTime(stable),
  );
  return (
    getCreationTime(current) < getCreationTime(stable) &&
    replicaSetsBetween.length < getCountAtPointer(snapshot.object, '/spec/rollbackWindow/revisions')
  );
};

/**
 * Reuses the revision annotation of a formerly stable ReplicaSet with these images, because a fast rollback needs an
 * identical template. Argo Rollouts would fast-track a failed ReplicaSet too, and does not record which were stable.
 * Each new annotation therefore ends in the hash of the stable ReplicaSet that it replaces.
 */
export const chooseRevisionAnnotation = (
  snapshot: ControllerSnapshot,
  stableHash: string,
  images: FollowedRevision['images'],
  id: string,
): string | null => {
  const replicaSets = listOwnedReplicaSets(snapshot);
  const liveObjects = [
    findReplicaSetByHash(snapshot, stableHash),
    getCachedObject(snapshot.cache, getArgoPodTemplateRef(snapshot)),
  ];
  const [formerStable] = replicaSets
    .filter((replicaSet) =>
      replicaSets.some((later) => getRevisionAnnotation(later)?.endsWith(`.${getPodTemplateHash(replicaSet)}`)),
    )
    .filter((replicaSet) => hasRevisionTemplate(replicaSet, { images, mark: null }))
    .filter(
      (replicaSet) =>
        !liveObjects.some((liveObject) =>
          hasRevisionTemplate(liveObject, { images, mark: getRevisionAnnotation(replicaSet) }),
        ),
    )
    .sort((a, b) => getCreationTime(b) - getCreationTime(a));
  return formerStable === undefined ? `${id}.${stableHash}` : getRevisionAnnotation(formerStable);
};

// The AnalysisRun logic below follows argoproj/argo-rollouts 1.9.1, analysis/analysis.go and rollout/sync.go.

const POD_TEMPLATE_HASH_LABEL = 'rollouts-pod-template-hash';

export const getAnalysisRunListRef = ({ ref, object }: ControllerSnapshot): ListRef =>
  createListRef(
    { apiVersion: ref.apiVersion, kind: 'AnalysisRun', plural: 'analysisruns' },
    ref.namespace,
    `${POD_TEMPLATE_HASH_LABEL}=${getStringAtPointer(object, '/status/currentPodHash')}`,
  );

/**
 * A terminated AnalysisRun reports Successful regardless of its measurements, so a pass requires a successful
 * measurement.
 */
const toMetricResultVerdict = ({ phase, dryRun, successful }: UnknownRecord): ControllerCheck['verdict'] => {
  if (dryRun === true) return 'ignored';
  if (phase === 'Failed' || phase === 'Error') return 'failed';
  if (phase === 'Inconclusive') return 'held';
  return (asCount(successful) ?? 0) > 0 ? 'pass' : 'pending';
};

/**
 * Parses a measurement such as `[0.98]` or `0.98`. Other values are not shown, because they may contain a server's
 * whole response.
 */
const parseMeasurementValue = (value: unknown): number | null => {
  const number = Number(/^\[?(-?[\d.]+(?:e[-+]?\d+)?)\]?$/.exec(asString(value) ?? '')?.[1]);
  return Number.isFinite(number) ? number : null;
};

const toControllerCheck = (run: KubeObject, result: UnknownRecord): ControllerCheck => {
  const spec = asRecordArray(getValueAtPointer(run, '/spec/metrics')).find(({ name }) => name === result['name']) ?? {};
  const value = parseMeasurementValue(asRecordArray(result['measurements']).at(-1)?.['value']);
  const counts = ['successful', 'failed', 'inconclusive', 'error'].flatMap((kind) =>
    asCount(result[kind]) ? [`${asCount(result[kind])} ${kind}`] : [],
  );
  const parts = [
    ...(value === null ? [] : [`last value ${Number(value.toPrecision(4))}`]),
    `measurements: ${counts.join(', ') || 'none'}`,
    ...['successCondition', 'failureCondition'].flatMap((key) =>
      asString(spec[key]) ? [`${key} \`${sanitizeControllerMessage(asString(spec[key]) ?? '')}\``] : [],
    ),
  ];
  return {
    name: toSanitizedLine(asString(result['name']) ?? ''),
    verdict: toMetricResultVerdict(result),
    value,
    explanation: parts.join('; '),
  };
};

/** Returns each metric's result from the newest AnalysisRun that has it. */
const listAnalysisRunChecks = (snapshot: ControllerSnapshot): readonly ControllerCheck[] => {
  const checks = getCachedList(snapshot.cache, getAnalysisRunListRef(snapshot))
    .filter((run) => getControllerUid(run) === snapshot.object.metadata.uid)
    .sort((a, b) => (a.metadata.creationTimestamp ?? '').localeCompare(b.metadata.creationTimestamp ?? ''))
    .flatMap((run) =>
      asRecordArray(getValueAtPointer(run, '/status/metricResults')).map((result) => toControllerCheck(run, result)),
    );
  return [...new Map(checks.map((check) => [check.name, check])).values()];
};

/**
 * Argo Rollouts appends the cause of an abort to its Progressing message. Without a cause or a failed AnalysisRun, a
 * user aborted the release.
 */
const explainRolloutAbort = (snapshot: ControllerSnapshot, title: string): Reason => {
  const message = asString(findStatusCondition(snapshot.object['status'], 'Progressing')?.['message']) ?? '';
  const cause = sanitizeControllerMessage(/^Rollout aborted update to revision \d+: (.+)/s.exec(message)?.[1] ?? '');
  const failedCheck = listAnalysisRunChecks(snapshot).find(({ verdict }) => verdict === 'failed');
  if (cause === '')
    return failedCheck === undefined
      ? createReason('aborted-by-user', `Aborted by a user in ${title}`)
      : createReason(
          'metric-failed',
          `${title} reports that ${failedCheck.name} failed (${failedCheck.explanation})`,
          failedCheck.name,
        );
  const [metricMessage, metric = null] = /Metric "(.+?)" assessed Failed.*/.exec(cause) ?? [];
  if (metricMessage !== undefined) return createReason('metric-failed', `${title}: ${metricMessage}`, metric);
  return createReason(
    cause.includes('timed out progressing') ? 'canary-not-ready' : 'engine-failed',
    `${title}: ${cause}`,
  );
};
