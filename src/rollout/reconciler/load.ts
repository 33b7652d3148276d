// Generates the requests of `load` at a fixed rate, whether or not earlier ones were answered.

import { isReady } from '../../kube/objects/conditions.ts';
import type { KubeObject, ObjectCache } from '../../kube/objects/objects.ts';
import type { LoadTarget } from '../../ports/load-sender.ts';
import type { Arm, Ms } from '../../util/units.ts';
import {
  type Generated,
  type LoadResult,
  type LoadRound,
  type PlannedLoad,
  ROUND_MS,
  type Unsent,
} from '../model/load.ts';
import type { Plan } from '../model/plan.ts';
import type { Sample } from '../model/sample.ts';
import type { ReconcileContext } from './context.ts';
import { portOn } from './smoke.ts';
import { type Attempt, describeOneSidedLoss, MAX_COMPARED_ROUNDS } from './unsent-load.ts';

const LIST_EVERY_MS: Ms = 10_000;
const LIST_DEADLINE_MS: Ms = 5_000;
/** Each request that hangs holds a connection to the API server. No round starts while so many do. */
const MOST_IN_FLIGHT = 150;
/** Longer than a scrape interval and its delay. */
const REMEMBERED_MS: Ms = 180_000;

type Context = Pick<ReconcileContext, 'cluster' | 'workload' | 'clock' | 'load'>;

export interface LoadGenerator {
  /** Sends one round, and returns those that have ended since the last call. `share`: the canary's, from 0 to 1. */
  next(share: number, seen: ObjectCache, dropped: AbortSignal): Promise<readonly LoadRound[]>;
  /** Adds the recent generated requests, so that the analysis can subtract them. */
  annotate(sample: Sample): Sample;
}

interface Run {
  readonly context: Context;
  readonly target: Plan['target'];
  readonly load: PlannedLoad;
  /** Ends the requests in flight. */
  readonly over: AbortSignal;
  readonly lists: Map<Arm, { readonly at: Ms; readonly pods: Promise<readonly KubeObject[] | string> }>;
  /** By pod: when it got its first request, and how many it has answered. */
  readonly pods: Map<string, { readonly since: Ms; answered: number }>;
  /** By request and arm: how many were sent. The pods take turns by it. */
  readonly turns: Map<string, number>;
  /** By request: the fraction of a request that the canary is owed. */
  readonly owed: number[];
  readonly ended: LoadRound[];
  /** The attempts of the latest rounds, oldest first. */
  readonly attempts: (readonly Attempt[])[];
  /** Rounds are reported in order. Otherwise those without a hanging request could pass a step by themselves. */
  reported: Promise<unknown>;
  generated: Generated[];
  inFlight: number;
  pausedUntil: Ms;
}

/** An arm's pods that are not terminating, from a list no older than `since`; or why they could not be listed. */
const podsOf = (run: Run, arm: Arm, seen: ObjectCache, since: Ms): Promise<readonly KubeObject[] | string> => {
  const { cluster, workload, clock } = run.context;
  const known = run.lists.get(arm);
  if (known !== undefined && known.at >= since) return known.pods;
  const signal = AbortSignal.any([run.over, AbortSignal.timeout(LIST_DEADLINE_MS)]);
  const pods = cluster.list(workload.podsOf(seen, run.target, arm), signal).then((listed) => {
    if (listed.kind !== 'ok' || !listed.value.some(isReady)) run.lists.delete(arm);
    return listed.kind === 'ok'
      ? listed.value.filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      : `the pods could not be listed: ${listed.message}`;
  });
  run.lists.set(arm, { at: clock.now(), pods });
  return pods;
};

/** Where an arm's request goes; null: its pods do not have the port. */
export const loadTargetOf = (
  { preview, namespace }: Plan['target'],
  port: string,
  arm: Arm,
  pod: KubeObject | undefined,
): LoadTarget | null => {
  if (pod === undefined) return { kind: 'url', cohort: arm === 'canary' ? (preview?.cohort ?? null) : null };
  const number = portOn(pod, port);
  return number === null ? null : { kind: 'pod', namespace, name: pod.metadata.name, port: number };
};

type Answered = LoadResult & { readonly pod: string | null };
type Sent = Answered | (Unsent & { readonly arm: Arm });

const isAnswered = (sent: Sent): sent is Answered => 'response' in sent;

const send = async (run: Run, request: number, arm: Arm, pods: readonly KubeObject[]): Promise<Sent> => {
  const { clock, load: sender } = run.context;
  const { port = '', path = '' } = run.load.requests[request] ?? {};
  const turn = run.turns.get(`${request} ${arm}`) ?? 0;
  run.turns.set(`${request} ${arm}`, turn + 1);
  const to = loadTargetOf(run.target, port, arm, pods[turn % pods.length]);
  if (to === null) return { kind: 'unsent', arm, why: `the ${arm} pods have no port named ${port}` };
  if (sender === undefined) return { kind: 'unsent', arm, why: 'this job cannot send requests' };
  const [pod, at] = [to.kind === 'pod' ? to.name : null, clock.now()];
  const known = run.pods.get(pod ?? arm) ?? { since: at, answered: 0 };
  run.pods.set(pod ?? arm, known);
  run.inFlight += 1;
  const response = await sender.send(run.load, request, to, run.over);
  run.inFlight -= 1;
  const now = clock.now();
  if (response.kind === 'unsent') {
    run.pausedUntil = Math.max(run.pausedUntil, now + (response.retryAfterMs ?? 0));
    return { ...response, arm };
  }
  if (response.kind === 'response' && pod !== null) {
    known.answered += 1;
    run.generated.push({ pod, at: now, nth: known.answered, path: path.replace(/\?.*/, ''), status: response.status });
  }
  // Stable's pods were warm before the rollout.
  const podAgeMs = arm === 'stable' ? Number.POSITIVE_INFINITY : at - known.since;
  return { request, arm, pod, response, ms: Math.max(0, now - at), podAgeMs };
};

/** A pod that was evicted or scaled away fails requests that no Service would have sent it. */
const endRound = async (run: Run, at: Ms, sent: readonly Sent[], seen: ObjectCache): Promise<LoadRound> => {
  const all = sent.filter(isAnswered);
  const isSuspect = ({ pod, request, response }: Answered): boolean =>
    pod !== null &&
    // The API server's own errors cannot be recognised without a body.
    (response.kind !== 'response' || response.status >= (run.load.requests[request]?.method === 'HEAD' ? 400 : 500));
  const now = run.context.clock.now();
  const arms = [...new Set(all.filter(isSuspect).map(({ arm }) => arm))];
  const lists = await Promise.all(arms.map((arm) => podsOf(run, arm, seen, now)));
  const unlisted = lists.find((one) => typeof one === 'string');
  const names = lists.flatMap((pods) => (typeof pods === 'string' ? [] : pods.map(({ metadata }) => metadata.name)));
  const results = all.filter(({ arm, pod }) => !arms.includes(arm) || names.includes(pod ?? ''));
  const trouble = unlisted ?? sent.flatMap((one) => (isAnswered(one) ? [] : one.why))[0] ?? null;
  return { at, results: unlisted === undefined ? results : [], trouble };
};

/** Withholds a round's results while only the canary's requests go missing, so that no step passes on the rest. */
const withholdIfOneSided = (run: Run, round: LoadRound, sent: readonly Sent[]): LoadRound => {
  // Throttling pauses the generator, so the version that meets it is not a random one.
  const compared = sent.filter((one) => isAnswered(one) || one.retryAfterMs === undefined);
  run.attempts.push(compared.map((one) => ({ arm: one.arm, why: isAnswered(one) ? null : one.why })));
  if (run.attempts.length > MAX_COMPARED_ROUNDS) run.attempts.shift();
  const loss = describeOneSidedLoss(run.attempts.flat());
  return loss === null ? round : { at: round.at, results: [], trouble: loss };
};

/** Each request's slots are spread evenly over the round, and the requests are staggered. */
const slotsOf = ({ requests }: PlannedLoad): readonly { readonly request: number; readonly offset: Ms }[] =>
  requests
    .flatMap(({ rate }, request) =>
      Array.from({ length: 2 * rate }, (_, slot) => ({
        request,
        offset: Math.floor(((slot + request / requests.length) * ROUND_MS) / (2 * rate)),
      })),
    )
    .sort((a, b) => a.offset - b.offset);

/** The ready pods of both arms, or why there is nothing to compare. None are needed at the users' address. */
const readyPods = async (run: Run, seen: ObjectCache): Promise<Record<Arm, readonly KubeObject[]> | string> => {
  if (run.load.hasUrl) return { canary: [], stable: [] };
  const since = run.context.clock.now() - LIST_EVERY_MS;
  const [canary, stable] = await Promise.all([podsOf(run, 'canary', seen, since), podsOf(run, 'stable', seen, since)]);
  if (typeof canary === 'string') return canary;
  if (typeof stable === 'string') return stable;
  const ready = { canary: canary.filter(isReady), stable: stable.filter(isReady) };
  if (ready.canary.length === 0) return 'no canary pod is ready';
  return ready.stable.length === 0 ? 'no stable pod is ready' : ready;
};

const sendRound = async (run: Run, share: number, seen: ObjectCache, dropped: AbortSignal): Promise<void> => {
  const { clock } = run.context;
  const pods = await readyPods(run, seen);
  const at = clock.now();
  const sent: Promise<Sent>[] = [];
  if (typeof pods === 'string') run.ended.push({ at, results: [], trouble: pods });
  else if (run.inFlight < MOST_IN_FLIGHT)
    for (const { request, offset } of slotsOf(run.load)) {
      await clock.sleepUntil(at + offset, dropped);
      if (clock.now() < run.pausedUntil) break;
      const owed = (run.owed[request] ?? 0.5) + share;
      const arm = owed >= 1 ? 'canary' : 'stable';
      run.owed[request] = owed % 1;
      sent.push(send(run, request, arm, pods[arm]));
    }
  if (sent.length > 0) {
    const round = Promise.all(sent).then(async (all) =>
      withholdIfOneSided(run, await endRound(run, at, all, seen), all),
    );
    run.reported = Promise.all([round, run.reported]).then(([ended]) => run.ended.push(ended));
  }
  await clock.sleepUntil(at + ROUND_MS, dropped);
};

/** null: the plan has no `load`. */
export const createLoadGenerator = (
  context: Context,
  { target, load }: Plan,
  over: AbortSignal,
): LoadGenerator | null => {
  if (load === undefined) return null;
  const run: Run = {
    ...{ context, target, load, over, lists: new Map(), pods: new Map(), turns: new Map() },
    ...{ owed: [], ended: [], attempts: [], reported: Promise.resolve(), generated: [], inFlight: 0, pausedUntil: 0 },
  };
  return {
    next: async (share, seen, dropped) => {
      await sendRound(run, share, seen, dropped);
      const oldest = context.clock.now() - REMEMBERED_MS;
      run.generated = run.generated.filter(({ at }) => at >= oldest);
      return run.ended.splice(0);
    },
    annotate: (sample) => ({ ...sample, generated: [...run.generated] }),
  };
};
