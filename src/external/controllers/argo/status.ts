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

// Facts: argoproj/argo-rollouts 1.9, utils/rollout/rolloututil.go and rollout/canary.go.

/** What differs between the controllers of a Rollout. */
export interface Dialect {
  readonly title: string;
  stableHash(rollout: KubeObject): string;
  /** Whether nothing is left to do for a version that has become stable. */
  isSettled(rollout: KubeObject): boolean;
}

export const pausesOf = (rollout: KubeObject): readonly string[] =>
  items(valueAt(rollout, '/status/pauseConditions')).map(({ reason }) => textOf(reason) ?? '');

/** A pause with a duration is a step that is held, and nobody is waited for. */
export const waitsForPerson = (rollout: KubeObject): boolean =>
  pausesOf(rollout).some((reason) => {
    if (reason === 'CanaryPauseStep') return needsPerson(writtenSteps(rollout)[indexOf(rollout)] ?? {});
    return reason !== 'BlueGreenPause' || stepsOf(rollout)[0]?.approval === true;
  });

const readyOf = (replicaSet: KubeObject | null): number =>
  replicaSet === null ? 0 : deploymentOf(replicaSet).status.ready;

/** `weights.additional` lists an experiment's templates only while they get traffic (rollout/trafficrouting.go). */
const experimentWeight = (rollout: KubeObject): number => {
  if (items(valueAt(rollout, '/status/canary/weights/additional')).length === 0) return 0;
  const step = writtenSteps(rollout).findLast((one, index) => index <= indexOf(rollout) && 'experiment' in one);
  return items(fieldsOf(step?.['experiment'])['templates'])
    .filter(({ specRef }) => specRef === 'canary')
    .reduce((sum, { weight }) => sum + (countOf(weight) ?? 0), 0);
};

/** The status has the desired weight. Routers that can verify it, such as an ALB, say when it is not in force yet. */
const isUnverified = (rollout: KubeObject): boolean => valueAt(rollout, '/status/canary/weights/verified') === false;

const weightOf = (rollout: KubeObject, canary: KubeObject | null, stable: KubeObject | null): BasisPoints => {
  if (isBlueGreen(rollout))
    return textAt(rollout, '/status/blueGreen/activeSelector') === currentHash(rollout) ? ALL_TRAFFIC : 0;
  if (isFields(valueAt(rollout, `${CANARY}/trafficRouting`)))
    return shareOf(rollout, countAt(rollout, '/status/canary/weights/canary/weight') + experimentWeight(rollout));
  return Math.round((ALL_TRAFFIC * readyOf(canary)) / Math.max(1, readyOf(canary) + readyOf(stable)));
};

export const invalidSpec = (rollout: KubeObject): string | null => {
  const invalid = conditionOf(rollout['status'], 'InvalidSpec');
  return invalid === null ? null : quoted(textOf(invalid['message']) ?? '');
};

const lateness = (rollout: KubeObject, title: string): Reason | null => {
  const { reason, message } = conditionOf(rollout['status'], 'Progressing') ?? {};
  const isLate = reason === 'ProgressDeadlineExceeded' && pausesOf(rollout).length === 0;
  return isLate ? reasonOf('canary-not-ready', `${title}: ${quoted(textOf(message) ?? '')}`) : null;
};

const UNVERIFIED = 'the load balancer has not confirmed the weight yet';

const doingOf = (rollout: KubeObject): string | null => {
  if (pausesOf(rollout).some((reason) => reason.startsWith('Inconclusive'))) return 'the analysis is inconclusive';
  if (isUnverified(rollout)) return UNVERIFIED;
  const step = writtenSteps(rollout)[indexOf(rollout)] ?? {};
  const kind = ['analysis', 'experiment', 'plugin'].find((one) => one in step);
  return kind === undefined ? null : `its ${kind} is running`;
};

const stepping = (rollout: KubeObject, base: ControllerStatus, canary: KubeObject | null): ControllerStatus => {
  const isPastSteps = !isBlueGreen(rollout) && indexOf(rollout) >= writtenSteps(rollout).length;
  if (isPastSteps || isSet(rollout, '/status/promoteFull')) return { ...base, phase: 'promoting' };
  const inPreview = readyOf(canary) > 0 ? 0 : -1;
  const step = isBlueGreen(rollout) ? (base.weight === 0 ? inPreview : 1) : stepInForce(rollout);
  const wait = waitsForPerson(rollout) ? 'approval' : null;
  return { ...base, phase: step < 0 ? 'starting' : 'stepping', step, wait, doing: doingOf(rollout) };
};

const aborted = (snapshot: ControllerSnapshot, base: ControllerStatus, title: string): ControllerStatus => {
  const reason = abortReason(snapshot, title);
  if (isUnverified(snapshot.object)) return { ...base, phase: 'returning', weight: null, doing: UNVERIFIED, reason };
  return { ...base, phase: base.weight === 0 ? 'rolled-back' : 'returning', reason };
};

/** Until the controller has seen the latest spec, `Healthy` may be about a template with other configuration. */
const isStale = (snapshot: ControllerSnapshot): boolean => {
  const isOwn = holderOf(snapshot) === snapshot.ref;
  const observed = textAt(snapshot.object, isOwn ? '/status/observedGeneration' : '/status/workloadObservedGeneration');
  return (
    /^\d+$/.test(observed) && Number(observed) < (objectIn(snapshot.seen, holderOf(snapshot))?.metadata.generation ?? 0)
  );
};

const unpaused = (snapshot: ControllerSnapshot, revision: Revision, dialect: Dialect): ControllerStatus => {
  const { object } = snapshot;
  const holder = objectIn(snapshot.seen, holderOf(snapshot));
  const [canary, stable] = [
    replicaSetOf(snapshot, currentHash(object)),
    replicaSetOf(snapshot, dialect.stableHash(object)),
  ];
  // Stable's images do not prove a promotion: a release that changes only configuration has the same ones.
  if (!carries(holder, revision))
    return carries(stable, revision) && dialect.stableHash(object) !== revision.baseline['replaces']
      ? { ...UNNOTICED, phase: 'promoted', weight: null }
      : superseded(holder, stable, revision);
  const invalid = invalidSpec(object);
  if (invalid !== null)
    return {
      ...UNNOTICED,
      phase: 'stuck',
      weight: null,
      reason: reasonOf('engine-failed', `${dialect.title}: ${invalid}`),
    };
  // Until the current hash is that of this template, every field speaks of the release before.
  if (!carries(canary, revision)) return UNNOTICED;
  const weight = canary === stable ? null : weightOf(object, canary, stable);
  const base: ControllerStatus = { ...UNNOTICED, weight, checks: checksOf(snapshot) };
  const isFast = isWithinWindow(snapshot, dialect.stableHash(object));
  if (canary !== stable && isSet(object, '/status/abort') && !isFast) return aborted(snapshot, base, dialect.title);
  const late = lateness(object, dialect.title);
  if (late !== null) return { ...base, phase: 'stuck', reason: late };
  if (canary === stable && dialect.isSettled(object))
    return isStale(snapshot) ? UNNOTICED : { ...base, phase: 'promoted' };
  return canary === stable || isFast ? { ...base, phase: 'promoting' } : stepping(object, base, canary);
};

export const statusOfRelease = (
  snapshot: ControllerSnapshot,
  revision: Revision,
  dialect: Dialect,
): ControllerStatus => {
  const standing = unpaused(snapshot, revision, dialect);
  return isSet(snapshot.object, '/spec/paused') ? { ...standing, wait: 'paused' } : standing;
};

// Facts: argoproj/argo-rollouts 1.9, rollout/canary.go and utils/replicaset/canary.go.

export const CANARY = '/spec/strategy/canary';
export const BLUE_GREEN = '/spec/strategy/blueGreen';

export const isBlueGreen = (rollout: KubeObject): boolean => isFields(valueAt(rollout, BLUE_GREEN));
export const writtenSteps = (rollout: KubeObject): readonly Fields[] => items(valueAt(rollout, `${CANARY}/steps`));
export const indexOf = (rollout: KubeObject): number => countAt(rollout, '/status/currentStepIndex');

const shareOf = (rollout: KubeObject, weight: number): BasisPoints => {
  const whole = countAt(rollout, `${CANARY}/trafficRouting/maxTrafficWeight`) || 100;
  return Math.min(ALL_TRAFFIC, Math.round((weight * ALL_TRAFFIC) / whole));
};

/** A bare number is seconds. */
const pauseMs = ({ pause }: Fields): Ms =>
  goDuration(String(fieldsOf(pause)['duration'] ?? '').replace(/^\d+$/, '$&s')) ?? 0;

const needsPerson = ({ pause }: Fields): boolean => isFields(pause) && pause['duration'] == null;

/** Where one of our steps begins: at each `setWeight`, and at what comes before the first. */
const startsOf = (steps: readonly Fields[]): readonly number[] =>
  steps.flatMap(({ setWeight }, index) => (index === 0 || setWeight !== undefined ? [index] : []));

const blueGreenSteps = (rollout: KubeObject): readonly ControllerStep[] => [
  {
    weight: 0,
    intervalMs: countAt(rollout, `${BLUE_GREEN}/autoPromotionSeconds`) * 1_000,
    approval: valueAt(rollout, `${BLUE_GREEN}/autoPromotionEnabled`) === false,
  },
  { weight: ALL_TRAFFIC, intervalMs: 0, approval: false },
];

/** A weight with the pauses and analyses that follow it is one step. */
export const stepsOf = (rollout: KubeObject): readonly ControllerStep[] => {
  if (isBlueGreen(rollout)) return blueGreenSteps(rollout);
  const steps = writtenSteps(rollout);
  return startsOf(steps).map((start, index, starts) => {
    const own = steps.slice(start, starts[index + 1]);
    return {
      weight: shareOf(rollout, countOf(own[0]?.['setWeight']) ?? 0),
      intervalMs: own.reduce((sum, step) => sum + pauseMs(step), 0),
      approval: own.some(needsPerson),
    };
  });
};

/** While the index is at a `setWeight`, its pods are starting and the previous weight still applies. */
const stepInForce = (rollout: KubeObject): number => {
  const [steps, at] = [writtenSteps(rollout), indexOf(rollout)];
  return startsOf(steps).findLastIndex(
    (start) => start < at || (start === at && steps[at]?.['setWeight'] === undefined),
  );
};

// Facts: argoproj/argo-rollouts 1.10.0-rc1, rollout/sync.go (`isRollbackWithinWindow`) and rollout/canary.go.

export const currentHash = (rollout: KubeObject): string => textAt(rollout, '/status/currentPodHash');

export const holderOf = ({ ref, object }: ControllerSnapshot): ObjectRef => {
  const name = textAt(object, '/spec/workloadRef/name');
  return name === '' ? ref : objectRef(DEPLOYMENT, ref.namespace, name);
};

/** With `workloadRef` the selector may be the Deployment's; [] until that was read. */
export const replicaSetsOf = (snapshot: ControllerSnapshot): readonly ListRef[] => {
  const selector =
    valueAt(snapshot.object, '/spec/selector') ??
    valueAt(objectIn(snapshot.seen, holderOf(snapshot)) ?? {}, '/spec/selector');
  return isFields(selector) ? [listRef(REPLICA_SET, snapshot.ref.namespace, selectorText(selectorOf(selector)))] : [];
};

const hashOf = ({ metadata }: KubeObject): string | undefined => metadata.labels?.[HASH];
const createdAt = (replicaSet: KubeObject | null): number => Date.parse(replicaSet?.metadata.creationTimestamp ?? '');

const ownedBy = (snapshot: ControllerSnapshot): readonly KubeObject[] =>
  replicaSetsOf(snapshot)
    .flatMap((list) => listIn(snapshot.seen, list))
    .filter((one) => controllerUid(one) === snapshot.object.metadata.uid);

export const replicaSetOf = (snapshot: ControllerSnapshot, hash: string): KubeObject | null =>
  ownedBy(snapshot).find((one) => hashOf(one) === hash) ?? null;

/** Within `rollbackWindow` the controller skips all steps and analyses, and clears `status.abort`. */
export const isWithinWindow = (snapshot: ControllerSnapshot, stableHash: string): boolean => {
  const [from, to] = [replicaSetOf(snapshot, currentHash(snapshot.object)), replicaSetOf(snapshot, stableHash)];
  const between = ownedBy(snapshot).filter((one) => createdAt(from) < createdAt(one) && createdAt(one) < createdAt(to));
  return createdAt(from) < createdAt(to) && between.length < countAt(snapshot.object, '/spec/rollbackWindow/revisions');
};

/**
 * A fast rollback needs the earlier ReplicaSet, and so its annotation. The controller would fast-track one that failed
 * just the same, and does not record which ones were stable: each new annotation ends in the hash of the one it replaces.
 */
export const markFor = (
  snapshot: ControllerSnapshot,
  stableHash: string,
  images: Revision['images'],
  id: string,
): string | null => {
  const all = ownedBy(snapshot);
  const live = [replicaSetOf(snapshot, stableHash), objectIn(snapshot.seen, holderOf(snapshot))];
  const [earlier] = all
    .filter((one) => all.some((later) => markIn(later)?.endsWith(`.${hashOf(one)}`)))
    .filter((one) => carries(one, { images, mark: null }))
    .filter((one) => !live.some((now) => carries(now, { images, mark: markIn(one) })))
    .sort((one, other) => createdAt(other) - createdAt(one));
  return earlier === undefined ? `${id}.${stableHash}` : markIn(earlier);
};

// Facts: argoproj/argo-rollouts 1.9.1, analysis/analysis.go and rollout/sync.go.

const HASH = 'rollouts-pod-template-hash';

export const runsOf = ({ ref, object }: ControllerSnapshot): ListRef =>
  listRef(
    { apiVersion: ref.apiVersion, kind: 'AnalysisRun', plural: 'analysisruns' },
    ref.namespace,
    `${HASH}=${textAt(object, '/status/currentPodHash')}`,
  );

/** A run that was cut off reads Successful, whatever it measured. */
const verdictOf = ({ phase, dryRun, successful }: Fields): ControllerCheck['verdict'] => {
  if (dryRun === true) return 'ignored';
  if (phase === 'Failed' || phase === 'Error') return 'failed';
  if (phase === 'Inconclusive') return 'held';
  return (countOf(successful) ?? 0) > 0 ? 'pass' : 'pending';
};

/** `[0.98]` or `0.98`. Anything else may be the whole answer of a server, and is not shown. */
const numberIn = (value: unknown): number | null => {
  const number = Number(/^\[?(-?[\d.]+(?:e[-+]?\d+)?)\]?$/.exec(textOf(value) ?? '')?.[1]);
  return Number.isFinite(number) ? number : null;
};

const checkOf = (run: KubeObject, result: Fields): ControllerCheck => {
  const spec = items(valueAt(run, '/spec/metrics')).find(({ name }) => name === result['name']) ?? {};
  const value = numberIn(items(result['measurements']).at(-1)?.['value']);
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
    verdict: verdictOf(result),
    value,
    explanation: parts.join('; '),
  };
};

/** Of each metric, what the newest run that has it says. */
const checksOf = (snapshot: ControllerSnapshot): readonly ControllerCheck[] => {
  const checks = listIn(snapshot.seen, runsOf(snapshot))
    .filter((run) => controllerUid(run) === snapshot.object.metadata.uid)
    .sort((one, other) => (one.metadata.creationTimestamp ?? '').localeCompare(other.metadata.creationTimestamp ?? ''))
    .flatMap((run) => items(valueAt(run, '/status/metricResults')).map((result) => checkOf(run, result)));
  return [...new Map(checks.map((check) => [check.name, check])).values()];
};

/** The message ends in the cause; without one, and without a failed run, a person did it. */
const abortReason = (snapshot: ControllerSnapshot, title: string): Reason => {
  const message = textOf(conditionOf(snapshot.object['status'], 'Progressing')?.['message']) ?? '';
  const cause = quoted(/^Rollout aborted update to revision \d+: (.+)/s.exec(message)?.[1] ?? '');
  const failed = checksOf(snapshot).find(({ verdict }) => verdict === 'failed');
  if (cause === '')
    return failed === undefined
      ? reasonOf('aborted-by-user', `Aborted by a user in ${title}`)
      : reasonOf('metric-failed', `${title} reports that ${failed.name} failed (${failed.explanation})`, failed.name);
  const [ofMetric, metric = null] = /Metric "(.+?)" assessed Failed.*/.exec(cause) ?? [];
  if (ofMetric !== undefined) return reasonOf('metric-failed', `${title}: ${ofMetric}`, metric);
  return reasonOf(cause.includes('timed out progressing') ? 'canary-not-ready' : 'engine-failed', `${title}: ${cause}`);
};
