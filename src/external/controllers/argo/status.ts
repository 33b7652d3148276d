import { conditionOf } from '../../../kube/objects/conditions.ts';
import { valueAt } from '../../../kube/objects/json-patch.ts';
import {
  DEPLOYMENT,
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectRef,
  objectIn,
  objectRef,
  REPLICA_SET,
} from '../../../kube/objects/objects.ts';
import type { ControllerSnapshot } from '../../../ports/external-controller.ts';
import {
  type ControllerCheck,
  type ControllerStatus,
  type ControllerStep,
  UNNOTICED,
} from '../../../rollout/model/external.ts';
import type { Revision } from '../../../rollout/model/external-note.ts';
import type { Reason } from '../../../rollout/model/reason.ts';
import { countOf, type Fields, fieldsOf, isFields, textOf } from '../../../util/shape.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms } from '../../../util/units.ts';
import { controllerUid } from '../../../workloads/deployment/read/discovery.ts';
import { selectorText } from '../../../workloads/deployment/read/selectors.ts';
import { deploymentOf, items, plain, selectorOf } from '../../../workloads/deployment/read/shape.ts';
import { carries, countAt, goDuration, isSet, markIn, quoted, reasonOf, superseded, textAt } from '../shared.ts';

// Reads a release's status from an Argo Rollout. The logic follows argoproj/argo-rollouts 1.9,
// utils/rollout/rolloututil.go and rollout/canary.go.

/** The behaviour that differs between Argo Rollouts and Devtron's fork of it. */
export interface Dialect {
  readonly title: string;
  stableHash(rollout: KubeObject): string;
  /** True if the controller has finished all work on a version that has become stable. */
  isSettled(rollout: KubeObject): boolean;
}

export const pausesOf = (rollout: KubeObject): readonly string[] =>
  items(valueAt(rollout, '/status/pauseConditions')).map(({ reason }) => textOf(reason) ?? '');

/**
 * True if the Rollout is paused until a person promotes it. A pause with a duration ends by itself, so it does not
 * count.
 */
export const waitsForPerson = (rollout: KubeObject): boolean =>
  pausesOf(rollout).some((reason) => {
    if (reason === 'CanaryPauseStep') return isIndefinitePauseStep(writtenSteps(rollout)[indexOf(rollout)] ?? {});
    return reason !== 'BlueGreenPause' || stepsOf(rollout)[0]?.approval === true;
  });

const countReadyReplicas = (replicaSet: KubeObject | null): number =>
  replicaSet === null ? 0 : deploymentOf(replicaSet).status.ready;

/** `weights.additional` lists an experiment's templates only while they get traffic (rollout/trafficrouting.go). */
const getExperimentCanaryWeight = (rollout: KubeObject): number => {
  if (items(valueAt(rollout, '/status/canary/weights/additional')).length === 0) return 0;
  const step = writtenSteps(rollout).findLast(
    (candidate, index) => index <= indexOf(rollout) && 'experiment' in candidate,
  );
  return items(fieldsOf(step?.['experiment'])['templates'])
    .filter(({ specRef }) => specRef === 'canary')
    .reduce((sum, { weight }) => sum + (countOf(weight) ?? 0), 0);
};

/**
 * The Rollout's status shows the desired weight. Routers that can verify it, such as an ALB, set `verified: false`
 * until it takes effect.
 */
const isWeightUnverified = (rollout: KubeObject): boolean =>
  valueAt(rollout, '/status/canary/weights/verified') === false;

const computeCanaryWeight = (
  rollout: KubeObject,
  canary: KubeObject | null,
  stable: KubeObject | null,
): BasisPoints => {
  if (isBlueGreen(rollout))
    return textAt(rollout, '/status/blueGreen/activeSelector') === currentHash(rollout) ? ALL_TRAFFIC : 0;
  if (isFields(valueAt(rollout, `${CANARY}/trafficRouting`)))
    return toWeightBasisPoints(
      rollout,
      countAt(rollout, '/status/canary/weights/canary/weight') + getExperimentCanaryWeight(rollout),
    );
  return Math.round(
    (ALL_TRAFFIC * countReadyReplicas(canary)) / Math.max(1, countReadyReplicas(canary) + countReadyReplicas(stable)),
  );
};

export const invalidSpec = (rollout: KubeObject): string | null => {
  const condition = conditionOf(rollout['status'], 'InvalidSpec');
  return condition === null ? null : quoted(textOf(condition['message']) ?? '');
};

const findProgressDeadlineFailure = (rollout: KubeObject, title: string): Reason | null => {
  const { reason, message } = conditionOf(rollout['status'], 'Progressing') ?? {};
  const isDeadlineExceeded = reason === 'ProgressDeadlineExceeded' && pausesOf(rollout).length === 0;
  return isDeadlineExceeded ? reasonOf('canary-not-ready', `${title}: ${quoted(textOf(message) ?? '')}`) : null;
};

const WEIGHT_UNVERIFIED_TEXT = 'the load balancer has not confirmed the weight yet';

const describeRolloutActivity = (rollout: KubeObject): string | null => {
  if (pausesOf(rollout).some((reason) => reason.startsWith('Inconclusive'))) return 'the analysis is inconclusive';
  if (isWeightUnverified(rollout)) return WEIGHT_UNVERIFIED_TEXT;
  const step = writtenSteps(rollout)[indexOf(rollout)] ?? {};
  const kind = ['analysis', 'experiment', 'plugin'].find((stepKind) => stepKind in step);
  return kind === undefined ? null : `its ${kind} is running`;
};

const buildInProgressStatus = (
  rollout: KubeObject,
  base: ControllerStatus,
  canary: KubeObject | null,
): ControllerStatus => {
  const isPastSteps = !isBlueGreen(rollout) && indexOf(rollout) >= writtenSteps(rollout).length;
  if (isPastSteps || isSet(rollout, '/status/promoteFull')) return { ...base, phase: 'promoting' };
  const previewStep = countReadyReplicas(canary) > 0 ? 0 : -1;
  const step = isBlueGreen(rollout) ? (base.weight === 0 ? previewStep : 1) : findActiveStepIndex(rollout);
  const wait = waitsForPerson(rollout) ? 'approval' : null;
  return { ...base, phase: step < 0 ? 'starting' : 'stepping', step, wait, doing: describeRolloutActivity(rollout) };
};

const buildAbortedStatus = (snapshot: ControllerSnapshot, base: ControllerStatus, title: string): ControllerStatus => {
  const reason = explainRolloutAbort(snapshot, title);
  if (isWeightUnverified(snapshot.object))
    return { ...base, phase: 'returning', weight: null, doing: WEIGHT_UNVERIFIED_TEXT, reason };
  return { ...base, phase: base.weight === 0 ? 'rolled-back' : 'returning', reason };
};

/** Until the controller has observed the latest spec, the `Healthy` phase may refer to an older pod template. */
const isObservedGenerationStale = (snapshot: ControllerSnapshot): boolean => {
  const hasOwnTemplate = holderOf(snapshot) === snapshot.ref;
  const observedGeneration = textAt(
    snapshot.object,
    hasOwnTemplate ? '/status/observedGeneration' : '/status/workloadObservedGeneration',
  );
  return (
    /^\d+$/.test(observedGeneration) &&
    Number(observedGeneration) < (objectIn(snapshot.seen, holderOf(snapshot))?.metadata.generation ?? 0)
  );
};

const readStatusIgnoringPause = (
  snapshot: ControllerSnapshot,
  revision: Revision,
  variant: Dialect,
): ControllerStatus => {
  const { object } = snapshot;
  const templateObject = objectIn(snapshot.seen, holderOf(snapshot));
  const [canary, stable] = [
    replicaSetOf(snapshot, currentHash(object)),
    replicaSetOf(snapshot, variant.stableHash(object)),
  ];
  // Stable's images do not prove a promotion: a release that changes only configuration has the same ones.
  if (!carries(templateObject, revision))
    return carries(stable, revision) && variant.stableHash(object) !== revision.baseline['replaces']
      ? { ...UNNOTICED, phase: 'promoted', weight: null }
      : superseded(templateObject, stable, revision);
  const invalidSpecMessage = invalidSpec(object);
  if (invalidSpecMessage !== null)
    return {
      ...UNNOTICED,
      phase: 'stuck',
      weight: null,
      reason: reasonOf('engine-failed', `${variant.title}: ${invalidSpecMessage}`),
    };
  // Until `currentPodHash` belongs to this pod template, every status field describes the previous release.
  if (!carries(canary, revision)) return UNNOTICED;
  const weight = canary === stable ? null : computeCanaryWeight(object, canary, stable);
  const base: ControllerStatus = { ...UNNOTICED, weight, checks: listAnalysisRunChecks(snapshot) };
  const isFastRollback = isWithinWindow(snapshot, variant.stableHash(object));
  if (canary !== stable && isSet(object, '/status/abort') && !isFastRollback)
    return buildAbortedStatus(snapshot, base, variant.title);
  const deadlineFailure = findProgressDeadlineFailure(object, variant.title);
  if (deadlineFailure !== null) return { ...base, phase: 'stuck', reason: deadlineFailure };
  if (canary === stable && variant.isSettled(object))
    return isObservedGenerationStale(snapshot) ? UNNOTICED : { ...base, phase: 'promoted' };
  return canary === stable || isFastRollback
    ? { ...base, phase: 'promoting' }
    : buildInProgressStatus(object, base, canary);
};

export const statusOfRelease = (
  snapshot: ControllerSnapshot,
  revision: Revision,
  variant: Dialect,
): ControllerStatus => {
  const status = readStatusIgnoringPause(snapshot, revision, variant);
  return isSet(snapshot.object, '/spec/paused') ? { ...status, wait: 'paused' } : status;
};

// The step logic below follows argoproj/argo-rollouts 1.9, rollout/canary.go and utils/replicaset/canary.go.

export const CANARY = '/spec/strategy/canary';
export const BLUE_GREEN = '/spec/strategy/blueGreen';

export const isBlueGreen = (rollout: KubeObject): boolean => isFields(valueAt(rollout, BLUE_GREEN));
export const writtenSteps = (rollout: KubeObject): readonly Fields[] => items(valueAt(rollout, `${CANARY}/steps`));
export const indexOf = (rollout: KubeObject): number => countAt(rollout, '/status/currentStepIndex');

const toWeightBasisPoints = (rollout: KubeObject, weight: number): BasisPoints => {
  const maxWeight = countAt(rollout, `${CANARY}/trafficRouting/maxTrafficWeight`) || 100;
  return Math.min(ALL_TRAFFIC, Math.round((weight * ALL_TRAFFIC) / maxWeight));
};

/** A pause duration without a unit is in seconds. */
const getPauseDurationMs = ({ pause }: Fields): Ms =>
  goDuration(String(fieldsOf(pause)['duration'] ?? '').replace(/^\d+$/, '$&s')) ?? 0;

const isIndefinitePauseStep = ({ pause }: Fields): boolean => isFields(pause) && pause['duration'] == null;

/** Lists the indexes of the Argo steps that start a reported step: the first one, and each `setWeight`. */
const listStepStartIndexes = (steps: readonly Fields[]): readonly number[] =>
  steps.flatMap(({ setWeight }, index) => (index === 0 || setWeight !== undefined ? [index] : []));

const buildBlueGreenSteps = (rollout: KubeObject): readonly ControllerStep[] => [
  {
    weight: 0,
    intervalMs: countAt(rollout, `${BLUE_GREEN}/autoPromotionSeconds`) * 1_000,
    approval: valueAt(rollout, `${BLUE_GREEN}/autoPromotionEnabled`) === false,
  },
  { weight: ALL_TRAFFIC, intervalMs: 0, approval: false },
];

/** Groups each `setWeight` with the pauses and analyses that follow it into one step. */
export const stepsOf = (rollout: KubeObject): readonly ControllerStep[] => {
  if (isBlueGreen(rollout)) return buildBlueGreenSteps(rollout);
  const steps = writtenSteps(rollout);
  return listStepStartIndexes(steps).map((start, index, starts) => {
    const groupedSteps = steps.slice(start, starts[index + 1]);
    return {
      weight: toWeightBasisPoints(rollout, countOf(groupedSteps[0]?.['setWeight']) ?? 0),
      intervalMs: groupedSteps.reduce((sum, step) => sum + getPauseDurationMs(step), 0),
      approval: groupedSteps.some(isIndefinitePauseStep),
    };
  });
};

/** While `currentStepIndex` points to a `setWeight`, its pods are still starting and the previous weight applies. */
const findActiveStepIndex = (rollout: KubeObject): number => {
  const [steps, stepIndex] = [writtenSteps(rollout), indexOf(rollout)];
  return listStepStartIndexes(steps).findLastIndex(
    (start) => start < stepIndex || (start === stepIndex && steps[stepIndex]?.['setWeight'] === undefined),
  );
};

// The ReplicaSet and rollback window logic below follows argoproj/argo-rollouts 1.10.0-rc1, rollout/sync.go
// (`isRollbackWithinWindow`) and rollout/canary.go.

export const currentHash = (rollout: KubeObject): string => textAt(rollout, '/status/currentPodHash');

export const holderOf = ({ ref, object }: ControllerSnapshot): ObjectRef => {
  const name = textAt(object, '/spec/workloadRef/name');
  return name === '' ? ref : objectRef(DEPLOYMENT, ref.namespace, name);
};

/**
 * Returns the list request for the Rollout's ReplicaSets. With `workloadRef`, the selector may come from the
 * Deployment, so the result is empty until that is read.
 */
export const replicaSetsOf = (snapshot: ControllerSnapshot): readonly ListRef[] => {
  const selector =
    valueAt(snapshot.object, '/spec/selector') ??
    valueAt(objectIn(snapshot.seen, holderOf(snapshot)) ?? {}, '/spec/selector');
  return isFields(selector) ? [listRef(REPLICA_SET, snapshot.ref.namespace, selectorText(selectorOf(selector)))] : [];
};

const getPodTemplateHash = ({ metadata }: KubeObject): string | undefined => metadata.labels?.[POD_TEMPLATE_HASH_LABEL];
const getCreationTime = (replicaSet: KubeObject | null): number =>
  Date.parse(replicaSet?.metadata.creationTimestamp ?? '');

const listOwnedReplicaSets = (snapshot: ControllerSnapshot): readonly KubeObject[] =>
  replicaSetsOf(snapshot)
    .flatMap((list) => listIn(snapshot.seen, list))
    .filter((replicaSet) => controllerUid(replicaSet) === snapshot.object.metadata.uid);

export const replicaSetOf = (snapshot: ControllerSnapshot, hash: string): KubeObject | null =>
  listOwnedReplicaSets(snapshot).find((replicaSet) => getPodTemplateHash(replicaSet) === hash) ?? null;

/** Within `rollbackWindow`, Argo Rollouts skips all steps and analyses, and clears `status.abort`. */
export const isWithinWindow = (snapshot: ControllerSnapshot, stableHash: string): boolean => {
  const [current, stable] = [replicaSetOf(snapshot, currentHash(snapshot.object)), replicaSetOf(snapshot, stableHash)];
  const replicaSetsBetween = listOwnedReplicaSets(snapshot).filter(
    (replicaSet) =>
      getCreationTime(current) < getCreationTime(replicaSet) && getCreationTime(replicaSet) < getCreationTime(stable),
  );
  return (
    getCreationTime(current) < getCreationTime(stable) &&
    replicaSetsBetween.length < countAt(snapshot.object, '/spec/rollbackWindow/revisions')
  );
};

/**
 * Reuses the revision annotation of a formerly stable ReplicaSet with these images, because a fast rollback needs an
 * identical template. Argo Rollouts would fast-track a failed ReplicaSet too, and does not record which were stable.
 * Each new annotation therefore ends in the hash of the stable ReplicaSet that it replaces.
 */
export const markFor = (
  snapshot: ControllerSnapshot,
  stableHash: string,
  images: Revision['images'],
  id: string,
): string | null => {
  const replicaSets = listOwnedReplicaSets(snapshot);
  const liveObjects = [replicaSetOf(snapshot, stableHash), objectIn(snapshot.seen, holderOf(snapshot))];
  const [formerStable] = replicaSets
    .filter((replicaSet) => replicaSets.some((later) => markIn(later)?.endsWith(`.${getPodTemplateHash(replicaSet)}`)))
    .filter((replicaSet) => carries(replicaSet, { images, mark: null }))
    .filter(
      (replicaSet) => !liveObjects.some((liveObject) => carries(liveObject, { images, mark: markIn(replicaSet) })),
    )
    .sort((a, b) => getCreationTime(b) - getCreationTime(a));
  return formerStable === undefined ? `${id}.${stableHash}` : markIn(formerStable);
};

// The AnalysisRun logic below follows argoproj/argo-rollouts 1.9.1, analysis/analysis.go and rollout/sync.go.

const POD_TEMPLATE_HASH_LABEL = 'rollouts-pod-template-hash';

export const runsOf = ({ ref, object }: ControllerSnapshot): ListRef =>
  listRef(
    { apiVersion: ref.apiVersion, kind: 'AnalysisRun', plural: 'analysisruns' },
    ref.namespace,
    `${POD_TEMPLATE_HASH_LABEL}=${textAt(object, '/status/currentPodHash')}`,
  );

/**
 * A terminated AnalysisRun reports Successful regardless of its measurements, so a pass requires a successful
 * measurement.
 */
const toMetricResultVerdict = ({ phase, dryRun, successful }: Fields): ControllerCheck['verdict'] => {
  if (dryRun === true) return 'ignored';
  if (phase === 'Failed' || phase === 'Error') return 'failed';
  if (phase === 'Inconclusive') return 'held';
  return (countOf(successful) ?? 0) > 0 ? 'pass' : 'pending';
};

/**
 * Parses a measurement such as `[0.98]` or `0.98`. Other values are not shown, because they may contain a server's
 * whole response.
 */
const parseMeasurementValue = (value: unknown): number | null => {
  const number = Number(/^\[?(-?[\d.]+(?:e[-+]?\d+)?)\]?$/.exec(textOf(value) ?? '')?.[1]);
  return Number.isFinite(number) ? number : null;
};

const toControllerCheck = (run: KubeObject, result: Fields): ControllerCheck => {
  const spec = items(valueAt(run, '/spec/metrics')).find(({ name }) => name === result['name']) ?? {};
  const value = parseMeasurementValue(items(result['measurements']).at(-1)?.['value']);
  const counts = ['successful', 'failed', 'inconclusive', 'error'].flatMap((kind) =>
    countOf(result[kind]) ? [`${countOf(result[kind])} ${kind}`] : [],
  );
  const parts = [
    ...(value === null ? [] : [`last value ${Number(value.toPrecision(4))}`]),
    `measurements: ${counts.join(', ') || 'none'}`,
    ...['successCondition', 'failureCondition'].flatMap((key) =>
      textOf(spec[key]) ? [`${key} \`${quoted(textOf(spec[key]) ?? '')}\``] : [],
    ),
  ];
  return {
    name: plain(textOf(result['name']) ?? ''),
    verdict: toMetricResultVerdict(result),
    value,
    explanation: parts.join('; '),
  };
};

/** Returns each metric's result from the newest AnalysisRun that has it. */
const listAnalysisRunChecks = (snapshot: ControllerSnapshot): readonly ControllerCheck[] => {
  const checks = listIn(snapshot.seen, runsOf(snapshot))
    .filter((run) => controllerUid(run) === snapshot.object.metadata.uid)
    .sort((a, b) => (a.metadata.creationTimestamp ?? '').localeCompare(b.metadata.creationTimestamp ?? ''))
    .flatMap((run) => items(valueAt(run, '/status/metricResults')).map((result) => toControllerCheck(run, result)));
  return [...new Map(checks.map((check) => [check.name, check])).values()];
};

/**
 * Argo Rollouts appends the cause of an abort to its Progressing message. Without a cause or a failed AnalysisRun, a
 * user aborted the release.
 */
const explainRolloutAbort = (snapshot: ControllerSnapshot, title: string): Reason => {
  const message = textOf(conditionOf(snapshot.object['status'], 'Progressing')?.['message']) ?? '';
  const cause = quoted(/^Rollout aborted update to revision \d+: (.+)/s.exec(message)?.[1] ?? '');
  const failedCheck = listAnalysisRunChecks(snapshot).find(({ verdict }) => verdict === 'failed');
  if (cause === '')
    return failedCheck === undefined
      ? reasonOf('aborted-by-user', `Aborted by a user in ${title}`)
      : reasonOf(
          'metric-failed',
          `${title} reports that ${failedCheck.name} failed (${failedCheck.explanation})`,
          failedCheck.name,
        );
  const [metricMessage, metric = null] = /Metric "(.+?)" assessed Failed.*/.exec(cause) ?? [];
  if (metricMessage !== undefined) return reasonOf('metric-failed', `${title}: ${metricMessage}`, metric);
  return reasonOf(cause.includes('timed out progressing') ? 'canary-not-ready' : 'engine-failed', `${title}: ${cause}`);
};
