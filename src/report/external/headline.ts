import type { Rollout } from '../../rollout/model/rollout.ts';
import { formatDuration, formatWeight } from '../../util/format.ts';
import type { Ms } from '../../util/units.ts';
import { type Inline, prose, say } from '../inline.ts';
import { currentStep, deploymentIn, elapsed, versions, wasAborted } from '../subject.ts';
import { releaseStatusText } from './describe.ts';

/** Of an end that no job saw, neither the weight nor the time is known. */
const endedAt = (rollout: Rollout, now: Ms): string => {
  if (rollout.followed?.wasWatched !== true) return '';
  const step = currentStep(rollout);
  return `${step === null ? '' : ` at ${formatWeight(step.weight)}`} after ${formatDuration(elapsed(rollout, now))}`;
};

/** The first line of a release that an engine carries out. `ofOurs`: why, where a metric of ours decided. */
export const followedLine = (rollout: Rollout, now: Ms, ofOurs: Inline): Inline => {
  const { plan, reason, step, followed } = rollout;
  const name = deploymentIn(plan.target.deployment, plan.run.cluster);
  const { to } = versions(plan);
  const title = plan.engine?.title ?? '';
  const isOurs = plan.metrics.some((one) => reason?.text.startsWith(`${one.name}: `));
  const why = isOurs || reason === null ? ofOurs : say`: ${prose(reason.text.replace(/\.$/, ''))}`;
  const count = followed?.standing.phase === 'stepping' ? ` · step ${step + 1} of ${plan.steps.length}` : '';
  const does = say`${prose(releaseStatusText(rollout))}${count}`;
  switch (rollout.phase) {
    case 'promoted':
      return say`🟢 ${name}: ${to} promoted by ${title}${followed?.wasWatched === true ? ` · ${formatDuration(elapsed(rollout, now))}` : ''}`;
    case 'rolled-back':
      if (reason?.code === 'superseded') return say`⏹️ ${name}: ${to} superseded${endedAt(rollout, now)}${why}`;
      return wasAborted(rollout)
        ? say`⏹️ ${name}: ${to} aborted${endedAt(rollout, now)}${why}`
        : say`🔴 ${name}: ${to} rolled back${endedAt(rollout, now)}${why}`;
    case 'rolling-back':
      return say`🔴 ${name}: rolling ${to} back${why} · waiting for ${title} to return the traffic`;
    case 'halted':
      return say`⛔ ${name}: ${to} halted: ${prose(reason?.text ?? '')}`;
    case 'left':
      return say`🟠 ${name}: ${to} is under way without a job: ${does}`;
    default:
      return say`${rollout.waits.length > 0 || reason !== null ? '🟠' : '🟡'} ${name}: ${to}: ${does}`;
  }
};
