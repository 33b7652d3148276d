// Autoscalers size each side for its own share. Before a side gets all traffic it needs the pods for the whole load, so
// stable's HorizontalPodAutoscaler is held at that size, and the canary's full size follows it.
import { refText } from '../../kube/objects/objects.ts';
import { countOf, type Fields, fieldsOf, listOf } from '../../util/shape.ts';
import { ALL_TRAFFIC, type Ms } from '../../util/units.ts';
import type { Autoscaler, Plan, Target } from '../model/plan.ts';
import type { Rollout, WriteOutcome } from '../model/rollout.ts';
import { isCleaning } from './phases/cleaning.ts';

export const MIN_REPLICAS = '/spec/minReplicas';

/** The spec of the canary's copy of the autoscaler; null when the canary does not scale by itself. */
const copiedSpec = ({ companions }: Target): Fields | null => {
  const copy = companions.find(({ ref }) => ref.kind === 'HorizontalPodAutoscaler');
  return copy === undefined ? null : fieldsOf(fieldsOf(copy.body)['spec']);
};

/** `Object` and `External` metrics show everybody's load to both sides, so that their pods must not be added up. */
const scalesByOwnShare = (spec: Fields): boolean =>
  listOf(spec['metrics']).every((metric) => !['Object', 'External'].includes(String(fieldsOf(metric)['type'])));

const heldMinimum = ({ autoscaler }: Target): Autoscaler['fields'][number] | undefined =>
  autoscaler?.fields.find(({ path }) => path === MIN_REPLICAS);

/** Pods that the whole load was seen to need. */
export const loadReplicas = ({ target, stableReplicas }: Plan): number =>
  Math.max(stableReplicas, countOf(heldMinimum(target)?.held) ?? 0);

/** By the last poll. Stable's pods only say something about the load once its autoscaler has added some. */
const replicasNeeded = ({ plan, observation, traffic }: Rollout, spec: Fields): number => {
  const [stable, canary] = [observation?.stable?.replicas ?? 0, observation?.canary?.replicas ?? 0];
  const weight = traffic.wanted.canary;
  const hasGrown = stable > Math.max(loadReplicas(plan), plan.target.hpa?.minimum ?? 0);
  if (!hasGrown || weight === ALL_TRAFFIC || !scalesByOwnShare(spec)) return canary;
  return stable + Math.min(canary, Math.ceil((stable * weight) / (ALL_TRAFFIC - weight)));
};

const isSized = ({ phase, stage }: Rollout): boolean =>
  (phase === 'progressing' || phase === 'promoting') && !isCleaning(stage.name);

const heldAt = (target: Target, replicas: number): Autoscaler | null => {
  const field = heldMinimum(target);
  if (target.autoscaler !== null && field !== undefined) {
    const earlier = [...(field.earlier ?? []), Number(field.held)];
    return { ref: target.autoscaler.ref, fields: [{ ...field, held: replicas, earlier }] };
  }
  if (target.hpa === undefined || (target.hpa.minimum ?? 1) >= replicas) return null;
  return { ref: target.hpa.ref, fields: [{ path: MIN_REPLICAS, was: target.hpa.minimum, held: replicas }] };
};

/** Raises the minimum that the plan holds when the load has grown. It never falls: a rollback has no time to scale. */
export const withLoad = (rollout: Rollout, now: Ms): Rollout => {
  const { plan } = rollout;
  const spec = copiedSpec(plan.target);
  if (spec === null || !isSized(rollout)) return rollout;
  const needed = Math.min(replicasNeeded(rollout, spec), countOf(spec['maxReplicas']) ?? 0);
  const autoscaler = needed > loadReplicas(plan) ? heldAt(plan.target, needed) : null;
  if (autoscaler === null) return rollout;
  const target = { ...plan.target, autoscaler };
  return { ...rollout, plan: { ...plan, target }, resizeAt: now, revision: rollout.revision + 1 };
};

/** When the raised minimum is to be written: after it was saved, so that any run can restore the old one. */
export const resizeDue = (rollout: Rollout): Ms =>
  rollout.resizeAt !== undefined && isSized(rollout) && rollout.savedRevision >= rollout.revision
    ? rollout.resizeAt
    : Number.POSITIVE_INFINITY;

const RETRY_MS: Ms = 5_000;

/** A minimum that cannot be raised is a warning: the release is no less safe than without it. */
export const recordResize = (rollout: Rollout, replicas: number, outcome: WriteOutcome, now: Ms): Rollout => {
  if (replicas < loadReplicas(rollout.plan)) return rollout;
  const { resizeAt: _due, ...resized } = rollout;
  if (outcome.kind === 'done') return resized;
  if (outcome.kind === 'failed' || !outcome.final) return { ...rollout, resizeAt: now + RETRY_MS };
  const ref = rollout.plan.target.autoscaler?.ref;
  const warning = `The load needs ${replicas} pods, but minReplicas of ${ref === undefined ? 'the autoscaler' : refText(ref)} could not be raised: ${outcome.reason}`;
  return { ...resized, warnings: [...rollout.warnings, warning] };
};

/** The controller syncs every 15 s (kube-controller-manager, `--horizontal-pod-autoscaler-sync-period`). */
const AUTOSCALER_MS: Ms = 60_000;

/** What stable lacks for the whole load; null when it has the pods, or its autoscaler does not add them. */
export const stableTooSmall = ({ plan, observation, stage }: Rollout, now: Ms): string | null => {
  const [replicas, needed] = [observation?.stable?.replicas ?? 0, loadReplicas(plan)];
  const isWaitedFor = now - stage.since < Math.min(AUTOSCALER_MS, plan.timings.readyMs / 2);
  const isRaised = needed > plan.stableReplicas;
  return isRaised && replicas < needed && isWaitedFor ? `the autoscaler to scale stable to ${needed} pods` : null;
};
