import { firstAsked } from '../../analysis/query-windows.ts';
import { badPods } from '../../rollout/machine/pods.ts';
import { badVerdict } from '../../rollout/machine/step-gate.ts';
import type { ControllerStep } from '../../rollout/model/external.ts';
import type { Reason } from '../../rollout/model/reason.ts';
import type { Rollout } from '../../rollout/model/rollout.ts';
import type { Question } from '../../rollout/model/sample.ts';
import { ALL_TRAFFIC, type Ms } from '../../util/units.ts';

/** Both versions have users, whom chance has sent there. */
export const isCompared = ({ weight }: Pick<ControllerStep, 'weight'>): boolean => weight > 0 && weight < ALL_TRAFFIC;

const isAnalysed = ({ followed, plan, step }: Rollout): boolean =>
  followed?.standing.phase === 'stepping' && isCompared(plan.steps[step] ?? { weight: 0 });

/** What the source is asked now; null: nothing. `isLast`: counts once more, for the harm. */
export const questionOf = (rollout: Rollout, now: Ms, isLast = false): Question | null => {
  const { plan, step, steps, stage } = rollout;
  if (!isAnalysed(rollout) && !isLast) return null;
  // Steps may be shorter than a window, and the controller does not wait for one.
  const withUsersMs = now - (steps.find(isCompared)?.startedAt ?? now);
  const due = rollout.metrics.filter(({ name, nextAt, sampledAt }) => {
    const spec = plan.metrics.find((one) => one.name === name);
    if (isLast) return spec?.kind === 'counted' && sampledAt !== null;
    return nextAt <= now && (spec?.kind !== 'measured' || withUsersMs >= firstAsked(plan, 0, spec.query));
  });
  if (due.length === 0) return null;
  const { minWindowMs } = plan.timings;
  return {
    metrics: due.map(({ name }) => name),
    windowMs: Math.min(withUsersMs, Math.max(plan.steps[step]?.intervalMs ?? 0, minWindowMs)),
    from: Math.min(...due.map(({ sampledAt }) => sampledAt ?? stage.since)) - minWindowMs,
  };
};

/** Why the release has to be aborted; null: nothing of ours speaks against it. No interval is ours to end. */
export const verdictOn = (rollout: Rollout, now: Ms): Reason | null =>
  isAnalysed(rollout)
    ? (badVerdict({ ...rollout, stage: { ...rollout.stage, heldMs: -1 } }, now) ?? badPods(rollout))
    : null;

/** The controller promotes without asking: a metric that never had a say must not look like one that agreed. */
export const unanalysed = ({ plan, steps }: Rollout): readonly string[] =>
  plan.metrics
    .filter(
      ({ name }) =>
        !steps.some(({ metrics }) => (metrics.find((one) => one.name === name)?.verdict ?? 'pending') !== 'pending'),
    )
    .map(({ name }) => `The release was promoted before metric "${name}" had enough data for an analysis`);
