// Reads the pods' access logs as a metrics provider. Only counts and opaque route names reach its samples.

import type { KubeObject } from '../../../base/kube/objects.ts';
import { toCacheKey } from '../../../base/kube/refs.ts';
import { type AccessLogSelector, parseAccessLogSelector } from '../../../base/model/access-log.ts';
import type { BoundQuery, Sample } from '../../../base/model/sample.ts';
import type { MetricsProvider } from '../../../base/ports/metrics-provider.ts';
import { maxBy, sumBy } from '../../../base/util/sums.ts';
import { type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import { isPodReadyAndStaying } from '../../../core/rollout/rehearsal.ts';
import { createErrorSample, createInvalidMetricSample, createNoDataSample } from '../samples.ts';
import { createPodCounters, createRouteNamer, type PodSeries } from './counters.ts';
import { findContainerStatus, type LogReaderOptions } from './log-tail.ts';
import {
  createPodLog,
  floorToGrid,
  getContainerStartTime,
  MAX_LOOKBACK_MS,
  type PodLog,
  READ_INTERVAL_MS,
  readPodHistory,
} from './pod-log.ts';

/** With more logs than this, all are read less often. Each then has more new lines, but none is skipped. */
const MAX_READS_PER_INTERVAL = 12;
const MAX_PODS_PER_VERSION = 18;
/** A longer history has a point every 15 s, as Prometheus usually does. */
const MAX_FINE_HISTORY_MS: Ms = 5 * 60_000;

type LogQuery = BoundQuery & { readonly kind: 'counted' | 'latency' };

/** One version's counts. `isPartial` is set if they leave out lines or pods. */
type VersionCounts = Pick<Sample, 'isPartial' | 'generatedRequests'> & { readonly pods: readonly PodSeries[] };

/** The logs that one read of a version could count, and whether they are those of all its ready pods. */
interface Round {
  readonly logs: readonly PodLog[];
  readonly hasAllPods: boolean;
}

interface VersionState {
  logsByPod: ReadonlyMap<string, PodLog>;
  round: Promise<Result<Round, string>>;
}

const getSelector = (query: LogQuery): AccessLogSelector =>
  parseAccessLogSelector(query.kind === 'counted' ? query.requests : query.histogram);

const getLogKey = (query: LogQuery): string => `${toCacheKey(query.podList)} ${getSelector(query).container}`;

const toSample = (query: LogQuery, counts: Result<VersionCounts, string>): Sample => {
  if (!counts.ok) return createErrorSample(query, { code: 'metrics-unreachable', message: counts.problem });
  const { pods, ...flags } = counts.value;
  if (pods.length === 0) return createNoDataSample(query, 'empty');
  const common = { metric: query.metric, version: query.version, ...flags };
  const collect = <Role extends keyof PodSeries>(role: Role) =>
    pods.flatMap((pod): PodSeries[Role][number][] => [...pod[role]]);
  return query.kind === 'counted'
    ? { ...common, kind: 'counters', requests: collect('requests'), failures: collect('failures') }
    : { ...common, kind: 'buckets', buckets: collect('buckets'), sums: collect('sums') };
};

export const createAccessLogProvider = (
  options: LogReaderOptions,
): MetricsProvider & Required<Pick<MetricsProvider, 'recallLogLines'>> => {
  const { cluster, clock } = options;
  const nameRoutes = createRouteNamer();
  const versions = new Map<string, VersionState>();
  const histories = new Map<string, Promise<Result<VersionCounts, string>>>();
  /** Both versions are read up to the same point, and once for each. */
  let [readUntil, readKeys] = [0, new Set<string>()];

  /** Pods that are being followed keep their place, and ready pods come before others. */
  const selectPods = async (query: LogQuery, signal: AbortSignal) => {
    const list = await cluster.list(query.podList, signal);
    if (list.kind !== 'ok') return problem(`cannot list the ${query.version} pods: ${list.message}`);
    const followed = versions.get(getLogKey(query))?.logsByPod;
    const hasLog = (pod: KubeObject): boolean => {
      const { state, restartCount = 0 } = findContainerStatus(pod, getSelector(query).container) ?? {};
      return state?.running !== undefined || restartCount > 0 || followed?.has(pod.metadata.name) === true;
    };
    const rank = (pod: KubeObject): number =>
      2 * Number(isPodReadyAndStaying(pod)) + Number(followed?.has(pod.metadata.name) === true);
    const pods = list.value
      .filter(hasLog)
      .sort((a, b) => rank(b) - rank(a))
      .slice(0, MAX_PODS_PER_VERSION);
    return ok({ pods, readyCount: list.value.filter(isPodReadyAndStaying).length });
  };

  const readRound = async (query: LogQuery, from: Ms, signal: AbortSignal): Promise<Result<Round, string>> => {
    const until = readUntil;
    const selection = await selectPods(query, signal);
    const state = versions.get(getLogKey(query));
    if (!selection.ok) return selection;
    const { pods, readyCount } = selection.value;
    const reads = await Promise.all(
      pods.map(async (pod) => {
        const log = state?.logsByPod.get(pod.metadata.name) ?? createPodLog(options, getSelector(query), nameRoutes);
        return { pod, log, failure: await log.update(pod, from, until, signal) };
      }),
    );
    if (state !== undefined) state.logsByPod = new Map(reads.map(({ pod, log }) => [pod.metadata.name, log]));
    const counted = reads.filter(({ failure }) => failure === null);
    const countedReady = counted.filter(({ pod }) => isPodReadyAndStaying(pod)).length;
    if (countedReady === 0 && readyCount > 0) {
      const failure = reads.find((read) => read.failure !== null)?.failure;
      return problem(failure ?? `the ${query.version} pods have no container ${getSelector(query).container}`);
    }
    const followed = reads.filter(({ pod, log }) => isPodReadyAndStaying(pod) && !log.keepsFailing());
    return ok({ logs: counted.map(({ log }) => log), hasAllPods: followed.length === readyCount });
  };

  const startDueRound = (query: LogQuery, from: Ms, signal: AbortSignal): VersionState['round'] => {
    const key = getLogKey(query);
    const logCount = sumBy([...versions.values()], ({ logsByPod }) => logsByPod.size);
    const intervalMs = READ_INTERVAL_MS * Math.max(1, Math.ceil(logCount / MAX_READS_PER_INTERVAL));
    if (clock.now() >= readUntil + intervalMs)
      [readUntil, readKeys] = [floorToGrid(clock.now(), READ_INTERVAL_MS), new Set()];
    const state = versions.get(key);
    if (state !== undefined && readKeys.has(key)) return state.round;
    readKeys.add(key);
    // Rounds never overlap, because each continues at the last one's final line.
    const round = Promise.resolve(state?.round).then(() => readRound(query, from, signal));
    versions.set(key, Object.assign(state ?? { logsByPod: new Map() }, { round }));
    return round;
  };

  const sampleVersion = async (query: LogQuery, from: Ms, signal: AbortSignal): Promise<Sample> => {
    const round = await startDueRound(query, from, signal);
    if (!round.ok) return toSample(query, round);
    const { logs, hasAllPods } = round.value;
    // Stable's old logs rotate during many rollouts. Its few lost lines cannot make the canary's count look low.
    const lacksLines = (log: PodLog): boolean =>
      log.hasLostLinesSince(from) || (query.version === 'canary' && log.wasRotatedSince(from));
    const isPartial = !hasAllPods || logs.some(lacksLines);
    return toSample(
      query,
      ok({
        pods: logs.flatMap((log) => log.listSeries(from) ?? []),
        ...(isPartial && { isPartial }),
        ...(logs.some((log) => log.hasUserAgents()) && { generatedRequests: [] }),
      }),
    );
  };

  /** All pods' series begin where every log is complete, so that their sum is the service's rate. */
  const readVersionHistory = async (query: LogQuery, from: Ms, to: Ms, signal: AbortSignal) => {
    const selection = await selectPods(query, signal);
    if (!selection.ok) return selection;
    const { container } = getSelector(query);
    const readyPods = selection.value.pods.filter(isPodReadyAndStaying);
    const results = await Promise.all(readyPods.map((pod) => readPodHistory(options, pod, container, from, signal)));
    const logs = results.flatMap((result) => (result.ok ? [result.value] : []));
    const failure = results.find((result) => !result.ok);
    if (logs.length === 0 && failure !== undefined) return failure;
    const since = Math.max(
      from,
      to - MAX_LOOKBACK_MS,
      maxBy(logs, ({ completeSince }) => completeSince),
    );
    const gridMs = to - since > MAX_FINE_HISTORY_MS ? 3 * READ_INTERVAL_MS : READ_INTERVAL_MS;
    const pods: PodSeries[] = [];
    for (const { pod, users } of logs) {
      const start = Math.ceil(Math.max(since, getContainerStartTime(pod, container)) / gridMs) * gridMs;
      if (start + gridMs > to) continue;
      const grid = { start, gridMs, maxAgeMs: MAX_LOOKBACK_MS };
      const counters = createPodCounters({ ...grid, pod: pod.metadata.name, nameRoutes });
      counters.add(users);
      counters.publish(to);
      pods.push(counters.listSeries(start));
    }
    return ok<VersionCounts>({ pods, ...(logs.length < selection.value.readyCount && { isPartial: true as const }) });
  };

  return {
    check: async () => ({ findings: [], scrapeIntervalMs: READ_INTERVAL_MS, minPollIntervalMs: READ_INTERVAL_MS }),
    sample: (queries, from, _to, signal) =>
      Promise.all(
        queries.map((query) =>
          query.kind === 'measured'
            ? createInvalidMetricSample(query, 'an access log cannot answer a PromQL expression')
            : sampleVersion(query, from, signal),
        ),
      ),
    readHistory: (queries, from, to, signal) =>
      Promise.all(
        queries
          .filter((query): query is LogQuery => query.kind !== 'measured')
          .map(async (query) => {
            // The error metric and the latency metric ask for the same period at the same time.
            const key = `${getLogKey(query)} ${from} ${to}`;
            const history = histories.get(key) ?? readVersionHistory(query, from, to, signal);
            histories.set(key, history);
            return toSample(query, await history.finally(() => histories.delete(key)));
          }),
      ),
    recallLogLines: (pod, container, from) =>
      [...versions]
        .filter(([key]) => key.endsWith(` ${container}`))
        .map(([, { logsByPod }]) => logsByPod.get(pod)?.recallLines(from))
        .find((lines) => lines != null) ?? null,
  };
};
