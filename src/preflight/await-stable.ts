// Reads the namespace, and waits up to two minutes for transient errors to clear.
import type { Finding } from '../findings/finding.ts';
import type { ObjectCache } from '../kube/objects/objects.ts';
import type { Clock } from '../ports/clock.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { Workload, WorkloadRequest } from '../ports/workload.ts';
import type { Entry } from '../rollout/model/journal.ts';
import { readAll } from '../rollout/reconciler/read.ts';
import type { Ms } from '../util/units.ts';

interface Input {
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly signal: AbortSignal;
  readonly clock?: Clock;
  readonly log?: (entry: Entry) => void;
}

type Discovery = Awaited<ReturnType<typeof readAll>>;

/** Most pods are ready by then; who waits longer has time to see to it. */
const LONGEST_MS: Ms = 120_000;
const PACE_MS: Ms = 5_000;

/** What is in the way, and may go by itself; null: nothing, or something else is too. */
const transientErrorIn = (cache: ObjectCache, workload: Workload, request: WorkloadRequest): Finding | null => {
  // Which of several Services is meant, a route may tell later.
  const errors = workload
    .resolve(cache, request)
    .findings.filter(({ severity, code }) => severity === 'error' && code !== 'ambiguous-service');
  return errors.every(({ passes }) => passes !== undefined) ? (errors[0] ?? null) : null;
};

/**
 * The namespace, once stable's pods are ready that have just been started, and what is being deleted has gone: a release
 * that an autoscaler, a new node or another release came before would otherwise have to be run again by hand.
 */
export const discoverWhenStable = async (
  { cluster, workload, signal, clock, log }: Input,
  request: WorkloadRequest,
): Promise<Discovery> => {
  const read = (): Promise<Discovery> => readAll(cluster, workload.discoveryReads(request), signal);
  let discovered = await read();
  if (clock === undefined || log === undefined) return discovered;
  const until = clock.now() + LONGEST_MS;
  for (let isLogged = false; discovered.kind === 'read' && !signal.aborted; isLogged = true) {
    const passing = transientErrorIn(discovered.seen, workload, request);
    const now = clock.now();
    if (passing === null || now >= until) return discovered;
    const text = `${passing.message.replace(/\.$/, '')}; waiting for that, at most ${LONGEST_MS / 1000} s`;
    if (!isLogged) log({ at: now, group: 'prepare', level: 'info', text });
    await clock.sleepUntil(now + PACE_MS, signal).catch(() => undefined);
    discovered = await read();
  }
  return discovered;
};
