// Facts: argoproj/argo-rollouts 1.9, utils/rollout/rolloututil.go and rollout/canary.go.

import { conditionOf } from '../../../kube/objects/conditions.ts';
import { valueAt } from '../../../kube/objects/json-patch.ts';
import { type KubeObject, objectIn } from '../../../kube/objects/objects.ts';
import type { ControllerSnapshot } from '../../../ports/external-controller.ts';
import { type ControllerStatus, UNNOTICED } from '../../../rollout/model/external.ts';
import type { Revision } from '../../../rollout/model/external-note.ts';
import type { Reason } from '../../../rollout/model/reason.ts';
import { countOf, fieldsOf, isFields, textOf } from '../../../util/shape.ts';
import { ALL_TRAFFIC, type BasisPoints } from '../../../util/units.ts';
import { deploymentOf, items } from '../../../workloads/deployment/read/shape.ts';
import { carries, countAt, isSet, quoted, reasonOf, superseded, textAt } from '../shared.ts';
import { abortReason, checksOf } from './analysis.ts';
import { currentHash, holderOf, isWithinWindow, replicaSetOf } from './replica-sets.ts';
import { CANARY, indexOf, isBlueGreen, needsPerson, shareOf, stepInForce, stepsOf, writtenSteps } from './steps.ts';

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
  if (pausesOf(rollout).some((reason) => reason.startsWith('Inconclusive'))) return 'its analysis is inconclusive';
  if (isUnverified(rollout)) return UNVERIFIED;
  const step = writtenSteps(rollout)[indexOf(rollout)] ?? {};
  const kind = ['analysis', 'experiment', 'plugin'].find((one) => one in step);
  return kind === undefined ? null : `its ${kind} runs`;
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
