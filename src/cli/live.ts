// Keeps the live view on the screen while this process runs a rollout.
import { systemClock } from '../adapters/clock.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { Cli } from './subcommand.ts';
import { rolloutView } from './view.ts';
import { forTerminal } from './wording.ts';

const FRAME_MS = 250;
const CTRL_C = '\x03';

/**
 * Reads keys raw until the returned function is called. Typing then cannot tear the view, Ctrl-S and Ctrl-Z cannot stall
 * the rollout, and Ctrl-C does not reach child processes such as Helm.
 */
export const captureKeys = ({ terminal, interrupt }: Cli): (() => void) => {
  if (!terminal.isInteractive) return () => undefined;
  const onKeys = (keys: Buffer): void => {
    if (keys.toString().includes(CTRL_C)) interrupt();
  };
  const { stdin } = process;
  stdin.on('error', () => undefined).on('data', onKeys);
  stdin.setRawMode(true).resume();
  return () => void stdin.off('data', onKeys).setRawMode(false).pause();
};

const hintOf = (cli: Cli, { committedAt, plan }: Rollout): string => {
  if (cli.run.cancelled.aborted) return 'Stopping safely. Ctrl-C again exits without cleaning up';
  if (committedAt !== null) return 'Stable is being updated. Automatic rollback is no longer available';
  return plan.conduct.onCancel === 'keep'
    ? 'Ctrl-C pauses the rollout and exits'
    : 'Ctrl-C returns all traffic to stable';
};

export interface LiveView {
  readonly watch: (rollout: Rollout) => void;
  /** Removes the view. */
  readonly stop: () => void;
}

/** Starts with the first rollout, after any login prompt. Where the terminal cannot redraw, the event log is all. */
export const liveView = (cli: Cli): LiveView => {
  const { draw, paint, isLive } = cli.terminal;
  const rollouts = new Map<string, Rollout>();
  let stop: (() => void) | null = null;
  const redraw = (): void => {
    const all = [...rollouts.values()];
    const views = all.map((rollout) => rolloutView(rollout, systemClock.now(), paint));
    const hints = all.slice(-1).map((rollout) => paint('dim', hintOf(cli, rollout)));
    draw(forTerminal(`\n${[...views, ...hints].join('\n\n')}`, cli.name));
  };
  const start = (): (() => void) => {
    const release = captureKeys(cli);
    const timer = setInterval(() => {
      try {
        redraw();
      } catch {
        // The view must never end a rollout. The event log goes on.
        clearInterval(timer);
      }
    }, FRAME_MS);
    return () => {
      clearInterval(timer);
      draw(null);
      release();
    };
  };
  return {
    watch: (rollout) => {
      if (!isLive) return;
      rollouts.set(`${rollout.plan.target.namespace}/${rollout.plan.target.deployment}`, rollout);
      stop ??= start();
    },
    stop: () => stop?.(),
  };
};
