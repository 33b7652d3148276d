// Each step of a whole release is a list of tasks. A task reads before it writes, so any run can repeat it.
import type { KubeObject, ObjectRef, Request } from '../../kube/objects/objects.ts';
import type { CallProblem } from '../../ports/cluster.ts';
import type { ApplicationProgress, PlannedApplication } from '../../rollout/model/application.ts';
import type { Plan } from '../../rollout/model/plan.ts';
import type { Reason, ReasonCode } from '../../rollout/model/reason.ts';
import type { Json, Ms } from '../../util/units.ts';
import type { Application } from '../application.ts';
import { objectText } from '../plan/compare.ts';

export interface Work {
  readonly application: Application;
  readonly plan: PlannedApplication;
  readonly stable: ObjectRef;
  readonly rolloutId: string;
  readonly readyMs: Ms;
  /** null: a release without a canary. */
  readonly rollout: Plan | null;
  readonly log: (text: string) => void;
}

export type TaskResult =
  /** `failure`: the release goes on, and cannot end well. `template`: stable's pod template as Helm wrote it. */
  | { readonly kind: 'done'; readonly note?: string; readonly failure?: Reason; readonly template?: Json }
  | { readonly kind: 'waiting'; readonly why: string }
  /** `undoes`: stable still has the old version, so the promotion is undone. */
  | { readonly kind: 'failed'; readonly reason: Reason; readonly undoes?: true }
  | { readonly kind: 'unreachable'; readonly why: string };

export interface Task {
  readonly key: string;
  /** What is left undone without it, for people; absent: nothing worth naming. */
  readonly title?: string;
  /** It runs only when the saved state says that it has started. */
  readonly isSavedFirst?: true;
  /** `elapsedMs`: since it first had to wait. */
  readonly run: (elapsedMs: Ms) => Promise<TaskResult>;
}

export const DONE: TaskResult = { kind: 'done' };

export const failed = (code: ReasonCode, text: string): Extract<TaskResult, { kind: 'failed' }> => ({
  kind: 'failed',
  reason: { code, text, metric: null },
});

export const deadline = (): AbortSignal => AbortSignal.timeout(15_000);

export const keyOf = (verb: string, { kind, namespace, name }: ObjectRef): string =>
  `${verb} ${kind}/${namespace}/${name}`;

export const problemResult = ({ application }: Work, ref: ObjectRef, answer: CallProblem): TaskResult => {
  const text = `${objectText(ref)}: ${application.secrets.hideValues(answer.message)}`;
  if (answer.kind === 'forbidden') return failed('forbidden', text);
  return answer.kind === 'invalid' ? failed('refused-by-cluster', text) : { kind: 'unreachable', why: text };
};

export const withObject = async (
  work: Work,
  ref: ObjectRef,
  use: (live: KubeObject | null) => TaskResult | Promise<TaskResult>,
): Promise<TaskResult> => {
  const found = await work.application.cluster.read(ref, deadline());
  return found.kind === 'ok' || found.kind === 'missing'
    ? use(found.kind === 'ok' ? found.value : null)
    : problemResult(work, ref, found);
};

const MAX_CONFLICTS = 5;

type Planned = Request | TaskResult | null;

/** Sends the request that `plan` makes from a fresh read, and then logs `line`. A plan of null means that none is needed. */
export const update = (
  work: Work,
  ref: ObjectRef,
  plan: (live: KubeObject | null) => Planned | Promise<Planned>,
  line: string | null = null,
  conflicts = 0,
): Promise<TaskResult> =>
  withObject(work, ref, async (live) => {
    const request = await plan(live);
    if (request === null || 'kind' in request) return request ?? DONE;
    // The plan has checked the fields as strictly as Helm does.
    const sent = work.plan.via === 'helm' ? { ...request, isLenient: true as const } : request;
    const answer = await work.application.cluster.send(sent, { dryRun: false, signal: deadline() });
    if (answer.kind === 'ok' && line !== null) work.log(line);
    if (answer.kind === 'ok' || (answer.kind === 'missing' && request.verb === 'delete')) return DONE;
    if (answer.kind === 'conflict' && conflicts < MAX_CONFLICTS) return update(work, ref, plan, line, conflicts + 1);
    return problemResult(work, ref, answer);
  });

export interface Advanced {
  readonly progress: ApplicationProgress;
  /** Of the last task that ran. `done` with tasks left: the progress has to be saved first. */
  readonly result: TaskResult;
  readonly left: readonly Task[];
}

/** Runs tasks until one has to wait or fails, or until the progress has to be saved. */
export const runTasks = async (
  { application: { clock } }: Work,
  tasks: readonly Task[],
  before: ApplicationProgress,
  isWanted: () => boolean,
): Promise<Advanced> => {
  let progress = before;
  const left = tasks.filter(({ key }) => !before.done.includes(key));
  const started = (key: string): ApplicationProgress => ({
    ...progress,
    started: { [key]: clock.now(), ...progress.started },
  });
  for (let task = left[0]; task !== undefined && isWanted(); task = left[0]) {
    const since = progress.started[task.key];
    if (task.isSavedFirst && since === undefined) return { progress: started(task.key), result: DONE, left };
    const result = await task.run(clock.now() - (since ?? clock.now()));
    if (result.kind !== 'done')
      return { progress: result.kind === 'waiting' ? started(task.key) : progress, result, left };
    progress = { ...progress, done: [...progress.done, task.key], ...(result.failure && { failure: result.failure }) };
    left.shift();
    if (result !== DONE) return { progress, result, left };
  }
  return { progress, result: DONE, left };
};
