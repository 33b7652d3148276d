// Keeps the live view on the screen while this process runs a rollout.

import { systemClock } from '../../adapters/system/clock.ts';
import { listMembers } from '../../base/model/group.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import type { CliContext } from './subcommand.ts';
import { renderRolloutView } from './view.ts';

const REDRAW_INTERVAL_MS = 250;
const CTRL_C = '\x03';

/**
 * Puts stdin into raw mode until the returned function is called. Typing then cannot corrupt the live view, and Ctrl-S
 * and Ctrl-Z cannot stall the rollout. Ctrl-C also does not reach child processes such as Helm.
 */
export const captureKeyboardInput = ({ terminal, interrupt }: CliContext): (() => void) => {
  if (!terminal.isInteractive) return () => undefined;
  const onKeys = (keys: Buffer): void => {
    if (keys.toString().includes(CTRL_C)) interrupt();
  };
  const { stdin } = process;
  stdin.on('error', () => undefined).on('data', onKeys);
  stdin.setRawMode(true).resume();
  return () => void stdin.off('data', onKeys).setRawMode(false).pause();
};

const formatCtrlCHint = (cli: CliContext, { promotion, plan, phase }: Rollout): string => {
  if (cli.run.cancelSignal.aborted) return 'Stopping safely. Ctrl-C again exits without cleaning up';
  if (phase === 'rolling-back') return 'Returning the traffic and cleaning up';
  if (promotion.committedAt !== null) return 'Stable is being updated. Automatic rollback is no longer available';
  return plan.policy.onCancel === 'keep'
    ? 'Ctrl-C pauses the rollout and exits'
    : 'Ctrl-C returns all traffic to stable';
};

export interface LiveView {
  readonly onRolloutUpdate: (rollout: Rollout) => void;
  /** Stops redrawing, and removes the live view from the terminal. */
  readonly stop: () => void;
}

/**
 * The live view starts with the first rollout update, after any login prompt. A terminal that cannot redraw shows only
 * the event log.
 */
export const createLiveView = (cli: CliContext): LiveView => {
  const { drawLiveView, colorize, isLive } = cli.terminal;
  const rollouts = new Map<string, Rollout>();
  let stop: (() => void) | null = null;
  const redraw = (): void => {
    const activeRollouts = [...rollouts.values()];
    const views = activeRollouts.map((rollout) => renderRolloutView(rollout, systemClock.now(), colorize));
    const hints = activeRollouts.slice(-1).map((rollout) => colorize('dim', formatCtrlCHint(cli, rollout)));
    drawLiveView(`\n${[...views, ...hints].join('\n\n')}`);
  };
  const startRedrawing = (): (() => void) => {
    const releaseKeyboard = captureKeyboardInput(cli);
    const timer = setInterval(() => {
      try {
        redraw();
      } catch {
        // An error in the live view must never end a rollout. Redrawing stops, and the event log continues.
        clearInterval(timer);
      }
    }, REDRAW_INTERVAL_MS);
    return () => {
      clearInterval(timer);
      drawLiveView(null);
      releaseKeyboard();
    };
  };
  return {
    onRolloutUpdate: (rollout) => {
      if (!isLive) return;
      for (const member of listMembers(rollout))
        rollouts.set(`${member.plan.target.namespace}/${member.plan.target.deployment}`, member);
      stop ??= startRedrawing();
    },
    stop: () => stop?.(),
  };
};
