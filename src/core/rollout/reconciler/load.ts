// Generates the requests of the `load` input at a fixed rate, whether or not earlier ones have got a response.

import { isReadyConditionTrue } from '../../../base/kube/conditions.ts';
import type { KubeObject, ObjectCache } from '../../../base/kube/objects.ts';
import { describePodDisruption } from '../../../base/kube/pod-trouble.ts';
import {
  type GeneratedRequest,
  LOAD_ROUND_MS,
  type LoadRequestResult,
  type LoadRound,
  type PlannedLoad,
  type UnsentLoadRequest,
} from '../../../base/model/load.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { Sample } from '../../../base/model/sample.ts';
import { toCanaryPodPort } from '../../../base/model/service-ports.ts';
import type { LoadTarget } from '../../../base/ports/load-sender.ts';
import { type Ms, ok, problem, type Result, type VersionRole } from '../../../base/util/units.ts';
import type { ReconcileContext } from './context.ts';
import { resolvePodPort } from './smoke.ts';
import { describeCanaryOnlyRequestLoss, type LoadAttempt, MAX_COMPARED_ROUNDS } from './unsent-load.ts';

const POD_LIST_MAX_AGE_MS: Ms = 10_000;
const POD_LIST_TIMEOUT_MS: Ms = 5_000;
/**
 * `load` starts no new round of requests while this many are in flight, because each one that hangs holds a connection
 * to the API server.
 */
const MAX_REQUESTS_IN_FLIGHT = 150;
/**
 * How long generated requests are remembered, so that they can be subtracted from counters. This exceeds a scrape
 * interval plus its delay.
 */
const REQUEST_RETENTION_MS: Ms = 180_000;

type LoadContext = Pick<ReconcileContext, 'cluster' | 'workload' | 'clock' | 'loadSender'>;

export interface LoadGenerator {
  /**
   * Sends one round of requests, and returns the rounds that have ended since the last call. `share` is the canary's
   * share, from 0 to 1.
   */
  next(share: number, cache: ObjectCache, signal: AbortSignal): Promise<readonly LoadRound[]>;
  /** Adds the recent generated requests to a sample, so that the analysis can subtract them. */
  annotate(sample: Sample): Sample;
}

type PodListResult = Result<readonly KubeObject[], string>;

interface GeneratorState {
  readonly context: LoadContext;
  readonly target: Plan['target'];
  readonly load: PlannedLoad;
  readonly stopSignal: AbortSignal;
  readonly podLists: Map<VersionRole, { readonly at: Ms; readonly pods: Promise<PodListResult> }>;
  /** For each pod, when it got its first generated request, and how many it has responded to. */
  readonly statsByPod: Map<string, { readonly since: Ms; answered: number }>;
  /**
   * The number of requests sent so far, for each `load` entry and version. It selects the next pod in round-robin
   * order.
   */
  readonly sentCounts: Map<string, number>;
  /**
   * For each `load` entry, a running total that splits requests between the versions. Each request adds the canary's
   * share, and goes to the canary whenever the total reaches 1. Only the fraction is kept.
   */
  readonly canaryCredits: number[];
  readonly endedRounds: LoadRound[];
  /** The requests that the latest `load` rounds tried to send, oldest round first. */
  readonly recentAttempts: (readonly LoadAttempt[])[];
  /**
   * Resolves once all earlier `load` rounds have been reported. Rounds are reported in order. Otherwise the rounds that
   * finish quickly could pass a step while a round with a hanging request is still open.
   */
  reportQueue: Promise<unknown>;
  generatedRequests: GeneratedRequest[];
  inFlight: number;
  pausedUntil: Ms;
}

/**
 * Returns a version's pods that are not disrupted, from a list made no earlier than `since`. Returns an error message
 * if they cannot be listed.
 */
const listVersionPods = (
  state: GeneratorState,
  version: VersionRole,
  cache: ObjectCache,
  since: Ms,
): Promise<PodListResult> => {
  const { cluster, workload, clock } = state.context;
  const cachedList = state.podLists.get(version);
  if (cachedList !== undefined && cachedList.at >= since) return cachedList.pods;
  const signal = AbortSignal.any([state.stopSignal, AbortSignal.timeout(POD_LIST_TIMEOUT_MS)]);
  const pods = cluster.list(workload.getPodsRef(cache, state.target, version), signal).then((listResult) => {
    if (listResult.kind !== 'ok' || !listResult.value.some(isReadyConditionTrue)) state.podLists.delete(version);
    if (listResult.kind !== 'ok') return problem(`the pods could not be listed: ${listResult.message}`);
    return ok(listResult.value.filter((pod) => describePodDisruption(pod) === null));
  });
  state.podLists.set(version, { at: clock.now(), pods });
  return pods;
};

/** Returns the pod or URL that a generated request is sent to, or null if the pod lacks the named port. */
export const findLoadTarget = (
  { preview, namespace, wholeRelease }: Plan['target'],
  port: string,
  version: VersionRole,
  pod: KubeObject | undefined,
): LoadTarget | null => {
  if (pod === undefined)
    return { kind: 'url', headerRouting: version === 'canary' ? (preview?.headerRouting ?? null) : null };
  const portNumber = resolvePodPort(
    pod,
    version === 'canary' ? toCanaryPodPort(port, wholeRelease?.portChanges) : port,
  );
  return portNumber === null ? null : { kind: 'pod', namespace, name: pod.metadata.name, port: portNumber };
};

type CompletedRequest = LoadRequestResult & { readonly kind: 'completed'; readonly pod: string | null };
type RequestAttempt =
  CompletedRequest | (UnsentLoadRequest & { readonly version: VersionRole; readonly pod?: string | null });

const sendLoadRequest = async (
  state: GeneratorState,
  requestIndex: number,
  version: VersionRole,
  pods: readonly KubeObject[],
): Promise<RequestAttempt> => {
  const { clock, loadSender: sender } = state.context;
  const { port = '', path = '' } = state.load.requests[requestIndex] ?? {};
  const turn = state.sentCounts.get(`${requestIndex} ${version}`) ?? 0;
  state.sentCounts.set(`${requestIndex} ${version}`, turn + 1);
  const target = findLoadTarget(state.target, port, version, pods[turn % pods.length]);
  if (target === null)
    return { kind: 'unsent', version: version, reason: `the ${version} pods have no port named ${port}` };
  if (sender === undefined) return { kind: 'unsent', version: version, reason: 'this run cannot send requests' };
  const pod = target.kind === 'pod' ? target.name : null;
  const at = clock.now();
  const podStats = state.statsByPod.get(pod ?? version) ?? { since: at, answered: 0 };
  state.statsByPod.set(pod ?? version, podStats);
  state.inFlight += 1;
  const response = await sender.send(state.load, requestIndex, target, state.stopSignal);
  state.inFlight -= 1;
  const now = clock.now();
  if (response.kind === 'unsent') {
    state.pausedUntil = Math.max(state.pausedUntil, now + (response.retryAfterMs ?? 0));
    return { ...response, version, pod };
  }
  if (response.kind === 'response' && pod !== null) {
    podStats.answered += 1;
    state.generatedRequests.push({
      pod,
      at: now,
      sequenceNumber: podStats.answered,
      path: path.replace(/\?.*/, ''),
      status: response.status,
    });
  }
  // Stable's pods count as warm, because they were running before the rollout.
  const podAgeMs = version === 'stable' ? Number.POSITIVE_INFINITY : at - podStats.since;
  return {
    kind: 'completed',
    requestIndex,
    version: version,
    pod,
    response,
    latencyMs: Math.max(0, now - at),
    podAgeMs,
  };
};

const isPossiblePodLoss = ({ load }: GeneratorState, attempt: RequestAttempt): boolean => {
  if (attempt.pod == null) return false;
  if (attempt.kind === 'unsent') return attempt.retryAfterMs === undefined;
  const { response, requestIndex } = attempt;
  // A 4xx status may also come from the API server's proxy, for a pod that is gone. A HEAD response has no body to show
  // that, so for HEAD a 4xx also counts as a possibly lost pod.
  return (
    response.kind !== 'response' || response.status >= (load.requests[requestIndex]?.method === 'HEAD' ? 400 : 500)
  );
};

/**
 * Collects the results of one round of `load` requests. If a version had failures, the requests to its pods that have
 * since been evicted or deleted are dropped. No Service would have sent user requests to those pods.
 */
const summariseLoadRound = async (
  state: GeneratorState,
  at: Ms,
  attempts: readonly RequestAttempt[],
  cache: ObjectCache,
): Promise<LoadRound> => {
  const now = state.context.clock.now();
  const suspects = attempts.filter((attempt) => isPossiblePodLoss(state, attempt));
  const suspectVersions = [...new Set(suspects.map(({ version }) => version))];
  const lists = await Promise.all(suspectVersions.map((version) => listVersionPods(state, version, cache, now)));
  const podNames = new Set<string>();
  for (const list of lists) {
    if (!list.ok) return { at, results: [], problem: list.problem };
    for (const { metadata } of list.value) podNames.add(metadata.name);
  }
  const counted = attempts.filter(
    ({ version, pod }) => pod == null || !suspectVersions.includes(version) || podNames.has(pod),
  );
  const results = counted.filter((attempt) => attempt.kind === 'completed');
  const round = { at, results, problem: counted.find((attempt) => attempt.kind === 'unsent')?.reason ?? null };
  return dropLoadResultsIfCanaryMissesRequests(state, round, counted);
};

/**
 * Withholds the results of a `load` round while requests fail to reach the canary but not stable. Otherwise a step
 * could pass on only the requests that got through.
 */
const dropLoadResultsIfCanaryMissesRequests = (
  state: GeneratorState,
  round: LoadRound,
  attempts: readonly RequestAttempt[],
): LoadRound => {
  // Throttled requests do not count as lost. Throttling pauses the load generator, so it does not hit the two versions
  // at random, and would distort the comparison of their losses.
  const comparedAttempts = attempts.filter(
    (attempt) => attempt.kind === 'completed' || attempt.retryAfterMs === undefined,
  );
  state.recentAttempts.push(
    comparedAttempts.map((attempt) => ({
      version: attempt.version,
      unsentReason: attempt.kind === 'completed' ? null : attempt.reason,
    })),
  );
  if (state.recentAttempts.length > MAX_COMPARED_ROUNDS) state.recentAttempts.shift();
  const loss = describeCanaryOnlyRequestLoss(state.recentAttempts.flat());
  return loss === null ? round : { at: round.at, results: [], problem: loss };
};

/**
 * Returns the send times within one round of `load` requests. The requests of each entry in `load` are spread evenly
 * over the round, and the entries are staggered.
 */
const listLoadRequestSendTimes = ({
  requests,
}: PlannedLoad): readonly { readonly request: number; readonly offset: Ms }[] =>
  requests
    .flatMap(({ requestsPerSecond }, request) =>
      Array.from({ length: 2 * requestsPerSecond }, (_, slot) => ({
        request,
        offset: Math.floor(((slot + request / requests.length) * LOAD_ROUND_MS) / (2 * requestsPerSecond)),
      })),
    )
    .sort((a, b) => a.offset - b.offset);

/**
 * Returns the ready pods of both versions, or a message if either version has none. With `load-url`, no pods are
 * needed.
 */
const listReadyPodsForLoadTest = async (
  state: GeneratorState,
  cache: ObjectCache,
): Promise<Result<Record<VersionRole, readonly KubeObject[]>, string>> => {
  if (state.load.hasUrl) return ok({ canary: [], stable: [] });
  const since = state.context.clock.now() - POD_LIST_MAX_AGE_MS;
  const [canary, stable] = await Promise.all([
    listVersionPods(state, 'canary', cache, since),
    listVersionPods(state, 'stable', cache, since),
  ]);
  if (!canary.ok) return canary;
  if (!stable.ok) return stable;
  const ready = {
    canary: canary.value.filter(isReadyConditionTrue),
    stable: stable.value.filter(isReadyConditionTrue),
  };
  if (ready.canary.length === 0) return problem('no canary pod is ready');
  if (ready.stable.length === 0) return problem('no stable pod is ready');
  return ok(ready);
};

const sendLoadRound = async (
  state: GeneratorState,
  share: number,
  cache: ObjectCache,
  signal: AbortSignal,
): Promise<void> => {
  const { clock } = state.context;
  const pods = await listReadyPodsForLoadTest(state, cache);
  const at = clock.now();
  const attempts: Promise<RequestAttempt>[] = [];
  if (!pods.ok) {
    state.endedRounds.push({ at, results: [], problem: pods.problem });
  } else if (state.inFlight < MAX_REQUESTS_IN_FLIGHT) {
    for (const { request, offset } of listLoadRequestSendTimes(state.load)) {
      await clock.sleepUntil(at + offset, signal);
      if (clock.now() < state.pausedUntil) break;
      const owed = (state.canaryCredits[request] ?? 0.5) + share;
      const version = owed >= 1 ? 'canary' : 'stable';
      state.canaryCredits[request] = owed % 1;
      attempts.push(sendLoadRequest(state, request, version, pods.value[version]));
    }
  }
  if (attempts.length > 0) {
    const round = Promise.all(attempts).then((roundAttempts) => summariseLoadRound(state, at, roundAttempts, cache));
    state.reportQueue = Promise.all([round, state.reportQueue]).then(([ended]) => state.endedRounds.push(ended));
  }
  await clock.sleepUntil(at + LOAD_ROUND_MS, signal);
};

/** Creates the generator for a plan's `load` requests. Returns null if the plan has no `load`. */
export const createLoadGenerator = (
  context: LoadContext,
  { target, load }: Plan,
  stopSignal: AbortSignal,
): LoadGenerator | null => {
  if (load === undefined) return null;
  const state: GeneratorState = {
    context,
    target,
    load,
    stopSignal,
    podLists: new Map(),
    statsByPod: new Map(),
    sentCounts: new Map(),
    canaryCredits: [],
    endedRounds: [],
    recentAttempts: [],
    reportQueue: Promise.resolve(),
    generatedRequests: [],
    inFlight: 0,
    pausedUntil: 0,
  };
  return {
    next: async (share, cache, signal) => {
      await sendLoadRound(state, share, cache, signal);
      const oldest = context.clock.now() - REQUEST_RETENTION_MS;
      state.generatedRequests = state.generatedRequests.filter(({ at }) => at >= oldest);
      return state.endedRounds.splice(0);
    },
    annotate: (sample) => ({ generatedRequests: [...state.generatedRequests], ...sample }),
  };
};
