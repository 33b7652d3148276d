import type { Reason } from '../../base/model/reason.ts';
import { isTerminalPhase, type Rollout } from '../../base/model/rollout.ts';
import type { StateStore } from '../../base/ports/state-store.ts';
import type { Ms } from '../../base/util/units.ts';
import {
  createContextForRollout,
  type JobDependencies,
  runRolloutToEnd,
  type TakeoverOptions,
  type TakeoverRefusal,
  takeOverRollout,
} from '../../core/rollout/run.ts';
import type { PostStepResult } from '../controllers/post-step.ts';

const TAKEOVER_RETRY_INTERVAL_MS = 3_000;

/**
 * Finishes, in the action's post step, a rollout that the main step could not finish. Traffic may still be split, so a
 * failed takeover is retried until `giveUpAt`. Returns `nothing` if no work is left or another run is doing it.
 */
export const finishRolloutInPostStep = async (
  input: JobDependencies & { readonly store: StateStore },
  giveUpAt: Ms,
): Promise<PostStepResult> => {
  for (;;) {
    const takeover = await takeOverRollout(input, choosePostStepAction, createContextForRollout);
    if (takeover.kind === 'taken') {
      const { rollout, context, commandEvents } = takeover;
      const events = [...commandEvents];
      if (shouldKeepCanaryOnCancel(rollout))
        events.push({ kind: 'cancel-requested', now: input.clock.now(), rollbackSent: false });
      return { kind: 'finished', result: await runRolloutToEnd(input, context, rollout, events) };
    }
    if (takeover.kind !== 'failed') return { kind: 'nothing' };
    if (!takeover.canRetry || input.clock.now() >= giveUpAt) return { kind: 'failed', why: takeover.why };
    await input.clock.sleepUntil(input.clock.now() + TAKEOVER_RETRY_INTERVAL_MS, new AbortController().signal);
  }
};

/** `on-cancel: keep` also applies to a rollout that the post step takes over. */
const shouldKeepCanaryOnCancel = ({ plan, phase, promotion }: Rollout): boolean =>
  plan.policy.onCancel === 'keep' && promotion.committedAt === null && phase !== 'rolling-back';

const choosePostStepAction = (saved: Rollout): TakeoverOptions | TakeoverRefusal => {
  if (isTerminalPhase(saved.phase)) return { declineReason: 'The main step left the rollout paused or halted' };
  const why: Reason = { code: 'cancelled', text: 'The run ended before the rollout finished', metric: null };
  return { stopReason: shouldKeepCanaryOnCancel(saved) ? null : why };
};
