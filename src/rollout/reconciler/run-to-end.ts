// Runs the reconcile loop to its end, reports progress, and cleans up.

import type { PodNote } from '../../ports/reporter.ts';
import type { StateStore } from '../../ports/state-store.ts';
import { heldUntil } from '../machine/held-canary.ts';
import { isIncomplete } from '../machine/phases/application.ts';
import type { AskedWorkflow } from '../model/checks.ts';
import type { Outcome } from '../model/outcome.ts';
import type { Event, Rollout } from '../model/rollout.ts';
import type { Dependencies, ReconcileContext } from './context.ts';
import { releaseLock } from './lease.ts';
import { type Noted, notePods } from './pod-diagnostics.ts';
import { reconcile } from './reconcile.ts';
import { removeWatchdog } from './watchdog.ts';

/** How a job ended, with the last words of pods that failed. */
export interface Released {
  readonly outcome: Outcome;
  readonly pods: readonly PodNote[];
}

/** A job that drove nothing has only its outcome to tell. */
export const released = (outcome: Outcome): Released => ({ outcome, pods: [] });

/** Drives, reports each turn, takes the pods' last words when it turns back, and gives the lock back at the end. */
export const reconcileToEnd = async (
  input: Pick<Dependencies, 'progress' | 'watch' | 'notifier'> & { readonly store: StateStore },
  context: ReconcileContext,
  start: Rollout,
  first: readonly Event[] = [],
): Promise<Released> => {
  const saving = (store: StateStore): StateStore => input.notifier?.withMemos(store) ?? store;
  let rollout = start;
  let notes: Promise<Noted> | null = null;
  let afterSteps: Promise<Noted> | null = null;
  let shown = { milestone: '', waits: '', at: 0 };
  for await (const next of reconcile({ ...context, store: saving(context.store) }, start, first)) {
    if (rollout.phase === 'progressing' && ['promoting', 'left'].includes(next.phase))
      afterSteps ??= notePods(context, next);
    rollout = next;
    input.watch?.(next);
    input.notifier?.turned(next);
    if (next.phase === 'rolling-back') notes ??= notePods(context, next);
    const milestone = milestoneOf(next);
    const waits = JSON.stringify(next.waits.map(({ kind }) => kind));
    const now = context.clock.now();
    const isNews = milestone !== shown.milestone || (waits !== shown.waits && now - shown.at >= WAITS_EVERY_MS);
    if (!isNews) continue;
    input.progress(next);
    shown = { milestone, waits, at: now };
  }
  const left = await putAway(saving(input.store), context, rollout);
  const warnings = left === null ? rollout.warnings : [...rollout.warnings, left];
  const { pods, ...signs } = (await (notes ?? afterSteps)) ?? { pods: [] };
  return { outcome: { kind: 'finished', rollout: { ...rollout, warnings }, ...signs }, pods };
};

/** Data that comes and goes must not edit a comment every few seconds: GitHub takes 1000 statuses for a commit. */
const WAITS_EVERY_MS = 60_000;

/** Changes that are reported immediately: a new phase, step or held weight, a command, a pause, a workflow run. */
const milestoneOf = ({ phase, step, stage, asked, paused, approval, workflows }: Rollout): string =>
  JSON.stringify([phase, step, stage.name === 'bake', asked.length, paused?.since, approval, workflows?.map(runOf)]);

const runOf = ({ state, run }: AskedWorkflow): readonly unknown[] => [state, run?.id];

const REMOVE_MS = 20_000;

/** null: state and lock are as they should be. Otherwise what stays behind, in words; the next run takes it away. */
const putAway = async (store: StateStore, context: ReconcileContext, rollout: Rollout): Promise<string | null> => {
  // Who lost the lock writes nothing more.
  if (rollout.reason?.code === 'lock-lost') return null;
  const isOpen = (rollout.phase === 'halted' && !isIncomplete(rollout)) || rollout.phase === 'left';
  if (!isOpen) await removeWatchdog(context, rollout.plan, AbortSignal.timeout(REMOVE_MS));
  const why = await releaseLock({ ...context, store }, isOpen || heldUntil(rollout) !== null ? rollout : 'delete');
  return why === null ? null : `Could not clean up the state ConfigMap and the Lease: ${why}`;
};
