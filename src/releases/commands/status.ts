import { type JobResult, type RolloutEntry, toJobResult } from '../../base/model/outcome.ts';
import type { OpenRollout } from '../../base/ports/state-store.ts';
import { mapConcurrently } from '../../base/util/concurrency.ts';
import { formatDuration } from '../../base/util/format.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import { loadReleaseState } from '../../core/rollout/run.ts';
import { type ControlInput, rejectCommandForApiError } from './control.ts';

const STATE_LOAD_TIMEOUT_MS = 30_000;

export const describeOpenRolloutCount = (count: number): string =>
  count > 1 ? `${count} rollouts are in progress` : `${count || 'No'} rollout is in progress`;

/**
 * Implements `command: status`, which lists each open rollout's saved state and the run that controls it. It writes
 * nothing.
 */
export const runStatusCommand = async (input: ControlInput): Promise<JobResult> => {
  const targets = await listTargetRollouts(input);
  if (!targets.ok) return targets.problem;
  const entries = await Promise.all(targets.value.map((target) => loadRolloutEntry(input, target)));
  const openEntries = entries.filter((entry) => entry !== null);
  const rollouts = openEntries.flatMap(listMemberEntries);
  const text = describeOpenRolloutCount(openEntries.length);
  return toJobResult({ kind: 'accepted', reason: { code: 'listed', text, metric: null }, rollouts, failed: false });
};

/**
 * Lists the rollouts that `status` and `sweep` apply to: one Deployment's, those in a namespace, or those in all
 * namespaces.
 */
export const listTargetRollouts = async (input: ControlInput): Promise<Result<readonly OpenRollout[], JobResult>> => {
  const { deployment } = input.spec;
  const namespace = input.spec.namespace ?? input.cluster.defaultNamespace;
  if (deployment !== null) {
    const owners = await mapConcurrently(input.spec.groupDeployments ?? [deployment], async (name) => {
      const { ownerDeployment } = await loadReleaseState(input.openStateStore({ namespace, deployment: name }));
      return ownerDeployment ?? name;
    });
    return ok([...new Set(owners)].map((owner) => ({ namespace, deployment: owner })));
  }
  const listResult = await input.listOpen(
    namespace === '*' ? null : namespace,
    AbortSignal.timeout(STATE_LOAD_TIMEOUT_MS),
  );
  if (listResult.kind === 'ok') return ok(listResult.value);
  const where = namespace === '*' ? 'ConfigMaps in all namespaces' : `ConfigMaps in ${namespace}`;
  return problem(rejectCommandForApiError(input, listResult, where));
};

/** Loads the status entry for one Deployment's rollout. Returns null if the Deployment has no open rollout. */
export const loadRolloutEntry = async (input: ControlInput, target: OpenRollout): Promise<RolloutEntry | null> => {
  const state = await input.openStateStore(target).load(AbortSignal.timeout(STATE_LOAD_TIMEOUT_MS));
  if (state.kind === 'none') return null;
  const entry = { ...target, rollout: null, lock: 'free', runUrl: null, note: null, failed: false } as const;
  if (state.kind === 'failed') return { ...entry, note: state.problem.message, failed: true };
  const { saved, lock } = state;
  if (saved.kind === 'reserved') return null;
  const entryWithLock = { ...entry, lock: lock === null ? 'free' : 'held', runUrl: lock?.runUrl ?? null } as const;
  if (saved.kind !== 'rollout') return { ...entryWithLock, note: `Its state is unusable: ${saved.why}`, failed: true };
  const openEntry = {
    ...entryWithLock,
    rollout: saved.rollout,
    runUrl: entryWithLock.runUrl ?? saved.rollout.plan.run.url,
  };
  // A sweep watches the Lease itself, and so needs no guess.
  if (state.leaseUnrenewedMs === undefined || input.spec.command !== 'status') return openEntry;
  const note = `Its run has not renewed the lock for ${formatDuration(state.leaseUnrenewedMs)}, and was probably lost. \`abort\` or \`sweep\` takes over, which takes about 30s`;
  return { ...openEntry, note, isLockStale: true };
};

/** Gives each Deployment of a release its own entry. */
export const listMemberEntries = (entry: RolloutEntry): readonly RolloutEntry[] =>
  entry.rollout?.members?.map((rollout) => ({ ...entry, deployment: rollout.plan.target.deployment, rollout })) ?? [
    entry,
  ];
