import type { Ms } from '../util/units.ts';
import type { Rollout } from './rollout.ts';

/** Time spent paused between jobs does not count towards `timeout`, because the `hold` input already limits it. */
export const getMsUntilTimeout = ({ plan, record, control }: Rollout, now: Ms): Ms =>
  plan.timings.timeoutMs - (now - record.startedAt - control.pausedBetweenJobsMs);
