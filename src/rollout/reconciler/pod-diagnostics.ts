import { errorKinds } from '../../analysis/pods/error-lines.ts';
import { type KubeObject, type ObjectCache, objectRef, POD } from '../../kube/objects/objects.ts';
import type { Arm } from '../../util/units.ts';
import type { PodNote } from '../model/outcome.ts';
import { POD_METRICS, type PodDiagnostics, type Usage, usageOf } from '../model/pod-diagnostics.ts';
import type { Rollout } from '../model/rollout.ts';
import type { ReconcileContext } from './context.ts';
import { failedJobPods } from './jobs.ts';
import { readAll } from './observe.ts';
import { notesOf, statesOf, worstFirst } from './pod-notes.ts';

const MOST = { pods: 3, containers: 2, lines: 5_000 } as const;

const DEADLINE_MS = 5_000;

export interface Noted {
  readonly pods: readonly PodNote[];
  readonly signs?: PodDiagnostics;
}

/** The pods, and that of a Job that failed, in their own words, taken before they are removed. Never throws: what cannot be read is left out. */
export const notePods = async (context: ReconcileContext, rollout: Rollout): Promise<Noted> => {
  const { cluster, workload, cancelled } = context;
  const { target } = rollout.plan;
  const signal = AbortSignal.timeout(DEADLINE_MS);
  try {
    const [read, ofJob] = await Promise.all([
      readAll(cluster, workload.reads(target, true), signal),
      failedJobPods(context, rollout, signal),
    ]);
    if (read.kind === 'failed') return { pods: [] };
    const failed = [...ofJob, ...worstFirst(workload.pods(read.seen, target, 'canary'))];
    const [pods, signs] = await Promise.all([
      rollout.phase === 'rolling-back' ? notesOf(cluster, failed, signal) : [],
      // A job that is cancelled has seconds left.
      cancelled.aborted ? null : readDiagnostics(context, rollout, read.seen, AbortSignal.any([signal, cancelled])),
    ]);
    return signs === null ? { pods } : { pods, signs };
  } catch {
    return { pods: [] };
  }
};

type Reader = Pick<ReconcileContext, 'cluster' | 'workload' | 'clock' | 'readsLogs'>;

export const readDiagnostics = async (
  context: Reader,
  rollout: Rollout,
  seen: ObjectCache,
  signal: AbortSignal,
): Promise<PodDiagnostics> => {
  const { cluster, workload, readsLogs = true } = context;
  const { target } = rollout.plan;
  const usage = async (arm: Arm): Promise<Usage | null> => {
    const listed = await cluster.list({ ...workload.podsOf(seen, target, arm), ...POD_METRICS }, signal);
    return listed.kind === 'ok' ? usageOf(listed.value) : null;
  };
  const logs = async (arm: Arm): Promise<readonly string[]> => {
    const pods = readsLogs ? worstFirst(workload.pods(seen, target, arm)).slice(0, MOST.pods) : [];
    return (await Promise.all(pods.map((pod) => logsOf(context, rollout, pod, signal)))).flat();
  };
  const [stable, canary, mine] = await Promise.all([usage('stable'), usage('canary'), logs('canary')]);
  const errors = errorKinds(mine, []).length === 0 ? [] : errorKinds(mine, await logs('stable'));
  return { weight: rollout.steps.at(-1)?.weight ?? 0, usage: { stable, canary }, errors };
};

/**
 * Of the containers that are released or in trouble. Since the canary's first user, where it had one: what it says as it
 * starts, stable said long ago.
 */
const logsOf = async (
  { cluster, clock }: Reader,
  { plan: { target }, traffic, startedAt }: Rollout,
  pod: KubeObject,
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const ref = objectRef(POD, target.namespace, pod.metadata.name);
  const seconds = Math.max(1, Math.ceil((clock.now() - (traffic.firstAt ?? startedAt)) / 1_000));
  const states = statesOf(pod);
  const telling = states.filter(
    ({ name, text }) => text !== 'ready' || target.images.some(({ container }) => container === name),
  );
  const read = (telling.length === 0 ? states : telling).slice(0, MOST.containers).map(async ({ name, restarts }) => {
    const lives = restarts > 0 ? [true, false] : [false];
    const answers = await Promise.all(
      lives.map((previous) => cluster.logs(ref, name, MOST.lines, previous, signal, seconds)),
    );
    // While a container waits for its next start, both are the same log.
    return [...new Set(answers.flatMap((answer) => (answer.kind === 'ok' ? [answer.value] : [])))];
  });
  return (await Promise.all(read)).flat();
};
