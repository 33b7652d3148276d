import { isReady } from '../../kube/objects/conditions.ts';
import type { KubeObject, ObjectCache, ObjectRef } from '../../kube/objects/objects.ts';
import { podPorts } from '../../kube/objects/pod-ports.ts';
import type { CallProblem } from '../../ports/cluster.ts';
import { formatDuration } from '../../util/format.ts';
import type { Arm } from '../../util/units.ts';
import type { SmokeOutcome } from '../model/checks.ts';
import type { Plan, PlannedCheck } from '../model/plan.ts';
import type { ReconcileContext } from './context.ts';

/** A pod that is young, or about to go, may fail once. */
const TRIES = 3;
const PAUSE_MS = 1_000;

type Asking = Pick<ReconcileContext, 'cluster' | 'workload' | 'clock'>;

const PASSED: SmokeOutcome = { kind: 'passed' };

/** Asks ready pods of an arm what the user's checks ask, all at once. What nobody could ask says nothing about the arm. */
export const askPods = async (
  context: Asking,
  { target, smoke = [] }: Pick<Plan, 'target' | 'smoke'>,
  arm: Arm,
  seen: ObjectCache,
  signal: AbortSignal,
): Promise<SmokeOutcome> => {
  const { cluster, workload } = context;
  const listed = await cluster.list(workload.podsOf(seen, target, arm), signal);
  if (listed.kind !== 'ok') return unasked(listed);
  const pods = listed.value.filter((pod) => pod.metadata.deletionTimestamp === undefined && isReady(pod));
  if (pods.length === 0) return { kind: 'unasked', code: 'canary-not-ready', why: `no ${arm} pod is ready` };
  const known = workload.canary(target);
  const outcomes = await Promise.all(smoke.map((check) => askAgain({ ...context, known }, check, pods, signal)));
  return outcomes.find(({ kind }) => kind === 'failed') ?? outcomes.find(({ kind }) => kind === 'unasked') ?? PASSED;
};

const unasked = (problem: CallProblem): SmokeOutcome => ({
  kind: 'unasked',
  code: problem.kind === 'forbidden' ? 'forbidden' : 'cluster-unreachable',
  why: problem.message,
});

/** `known`: an object that may be read, to see whether the API server answers. */
type AskingPod = Pick<ReconcileContext, 'cluster' | 'clock'> & { readonly known: ObjectRef };

const askAgain = async (
  context: AskingPod,
  check: PlannedCheck,
  pods: readonly KubeObject[],
  signal: AbortSignal,
): Promise<SmokeOutcome> => {
  let last: SmokeOutcome = PASSED;
  for (const [attempt] of Array.from({ length: TRIES }).entries()) {
    const pod = pods[attempt % pods.length];
    if (attempt > 0) await context.clock.sleepUntil(context.clock.now() + PAUSE_MS, signal);
    if (pod !== undefined) last = await ask(context, check, pod, signal);
    if (last.kind === 'passed') return last;
  }
  return last;
};

const ask = async (
  { cluster, known }: AskingPod,
  check: PlannedCheck,
  pod: KubeObject,
  signal: AbortSignal,
): Promise<SmokeOutcome> => {
  const { name, namespace = '' } = pod.metadata;
  const port = portOn(pod, check.port);
  if (port === null) return failed(check, `the pods have no port named ${check.port}`);
  const within = AbortSignal.timeout(check.withinMs);
  const answer = await cluster.podProxy(
    { namespace, name, port, scheme: check.scheme },
    check.path,
    AbortSignal.any([signal, within]),
  );
  if (answer.kind === 'ok') return verdictOf(check, answer.value.status, answer.value.body);
  if (answer.kind === 'forbidden') return unasked(answer);
  // The API server passes a silent pod on like its own silence: whether it is there itself tells them apart.
  const there = await cluster.read(known, signal);
  if (there.kind !== 'ok' && there.kind !== 'missing') return unasked(there);
  if (answer.kind === 'unauthorised') return verdictOf(check, 401, '');
  return failed(
    check,
    within.aborted ? `no response within ${formatDuration(check.withinMs)}` : `no response on port ${port}`,
  );
};

const failed = ({ path }: PlannedCheck, why: string): SmokeOutcome => ({ kind: 'failed', why: `${path}: ${why}` });

/** The answer itself is never quoted: it may hold what only users should see. */
const verdictOf = (check: PlannedCheck, status: number, body: string): SmokeOutcome => {
  const isFit = check.status === null ? status >= 200 && status < 400 : status === check.status;
  if (!isFit) return failed(check, `got status ${status}, expected ${check.status ?? '200 to 399'}`);
  if (check.body !== null && !body.includes(check.body))
    return failed(check, `the response body does not contain \`${check.body}\``);
  return PASSED;
};

export const portOn = (pod: KubeObject, wanted: string): number | null =>
  /^\d+$/.test(wanted) ? Number(wanted) : (podPorts(pod).find(({ name }) => name === wanted)?.port ?? null);
