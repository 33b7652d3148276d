// Reads one pod's access log into counters.

import type { KubeObject } from '../../../base/kube/objects.ts';
import type { AccessLogSelector } from '../../../base/model/access-log.ts';
import { maxBy } from '../../../base/util/sums.ts';
import { type Ms, ok, type Result } from '../../../base/util/units.ts';
import { createAccessLogReader, describeProbedPod, type LoggedRequest } from '../../../core/analysis/logs.ts';
import { createPodCounters, type PodCounters, type PodSeries, type RouteNamer } from './counters.ts';
import { createLogTail, findContainerStatus, type LogReaderOptions } from './log-tail.ts';

/** The time between two points, and the least time between two reads of a log. */
export const READ_INTERVAL_MS: Ms = 5_000;
/** No read goes further back, so none grows with the length of a pause. */
export const MAX_LOOKBACK_MS: Ms = 15 * 60_000;
/** Lines are kept for this long, for the comparison of logged errors. */
const KEEP_LINES_MS: Ms = 45_000;
const MAX_KEPT_LINES_PER_READ = 2_000;
const MIN_READS_OF_LASTING_FAILURE = 2;

export const floorToGrid = (at: Ms, gridMs: Ms): Ms => Math.floor(at / gridMs) * gridMs;

export const getContainerStartTime = (pod: KubeObject, container: string): Ms =>
  Date.parse(String(findContainerStatus(pod, container)?.state?.running?.startedAt)) || 0;

export interface PodLog {
  /** Adds the log's new lines to the counters. Returns why that failed, or null. */
  update(pod: KubeObject, from: Ms, until: Ms, signal: AbortSignal): Promise<string | null>;
  /** Returns null until the log has been read. */
  listSeries(from: Ms): PodSeries | null;
  hasLostLinesSince(from: Ms): boolean;
  wasRotatedSince(from: Ms): boolean;
  /** True if the last reads have all failed. The next read makes up for a single failure. */
  keepsFailing(): boolean;
  /** True if the lines name user agents, so that the action's own requests are left out. */
  hasUserAgents(): boolean;
  /** Returns the lines of the reads since this time, or null if those reads do not fit the period. */
  recallLines(from: Ms): readonly string[] | null;
}

export const createPodLog = (
  options: LogReaderOptions,
  { container, logsProbes }: AccessLogSelector,
  nameRoutes: RouteNamer,
): PodLog => {
  const tail = createLogTail(options, container);
  const readRequests = createAccessLogReader();
  let counters: PodCounters | null = null;
  let reads: { readonly from: Ms; readonly to: Ms; readonly lines: readonly string[] }[] = [];
  let [lostUntil, rotatedAt, failedReads] = [0, 0, 0];
  let [hasRequestLines, hasUserAgents] = [false, false];

  return {
    update: async (pod, from, until, signal) => {
      const probed = describeProbedPod(pod);
      const probes = probed.probes.filter(({ path, isStartup }) => path !== null && !isStartup);
      const now = options.clock.now();
      const oldest = now - MAX_LOOKBACK_MS;
      // The first read goes back far enough to include a probe.
      const firstSince = Math.min(from - READ_INTERVAL_MS, now - 2 * maxBy(probes, ({ intervalMs }) => intervalMs));
      const result = await tail.read(pod, counters === null ? Math.max(oldest, firstSince) : oldest, signal);
      // A pod that is still starting may not have been probed yet.
      if (probed.readySince !== null) failedReads += 1;
      if (!result.ok) return result.problem;
      if (result.value.isRotated) rotatedAt = now;
      const { lines } = result.value;
      const { users, requests } = readRequests(lines, probed);
      if (counters === null) {
        // The counters begin where the lines are complete. If that is too late for a point, they are a sample.
        const completeSince = floorToGrid(result.value.lostUntil, READ_INTERVAL_MS) + READ_INTERVAL_MS;
        const wanted = Math.max(oldest, from, getContainerStartTime(pod, container), completeSince);
        const start = Math.min(until, floorToGrid(wanted, READ_INTERVAL_MS));
        const grid = { start, gridMs: READ_INTERVAL_MS, maxAgeMs: MAX_LOOKBACK_MS };
        counters = createPodCounters({ ...grid, pod: pod.metadata.name, nameRoutes });
        if (result.value.lostUntil > start) lostUntil = result.value.lostUntil;
      } else lostUntil = Math.max(lostUntil, result.value.lostUntil);
      counters.add(users);
      counters.publish(until);
      hasRequestLines ||= requests.length > 0;
      hasUserAgents ||= requests.some(({ userAgent }) => userAgent !== null);
      const keptLines = lines.slice(-MAX_KEPT_LINES_PER_READ).map(({ raw }) => raw);
      const read = { from: reads.at(-1)?.to ?? 0, to: options.clock.now(), lines: keptLines };
      reads = [...reads.filter(({ to }) => to > now - KEEP_LINES_MS), read];
      // A pod that hangs still logs the probes that keep it ready.
      if (logsProbes && !hasRequestLines && probes.length > 0)
        return `pod ${pod.metadata.name} logs no requests in a known format, not even its probes`;
      failedReads = 0;
      return null;
    },
    listSeries: (from) => counters?.listSeries(from) ?? null,
    hasLostLinesSince: (from) => lostUntil > from,
    wasRotatedSince: (from) => rotatedAt > from,
    keepsFailing: () => failedReads >= MIN_READS_OF_LASTING_FAILURE,
    hasUserAgents: () => hasUserAgents,
    recallLines: (from) => {
      const recent = reads.filter(({ to }) => to > from);
      const startsInTime = (recent[0]?.from ?? 0) >= from - 2 * READ_INTERVAL_MS;
      return startsInTime ? recent.flatMap(({ lines }) => lines) : null;
    },
  };
};

export interface PodHistory {
  readonly pod: KubeObject;
  readonly users: readonly LoggedRequest[];
  /** Earlier lines are missing, because of a limit or a rotation. It is 0 if the log goes back far enough. */
  readonly completeSince: Ms;
}

/** A container's first line comes within this time, unless its log was rotated. */
const MAX_STARTUP_MS: Ms = 60_000;

export const readPodHistory = async (
  options: LogReaderOptions,
  pod: KubeObject,
  container: string,
  from: Ms,
  signal: AbortSignal,
): Promise<Result<PodHistory, string>> => {
  // Only a line from before the period shows that a quiet start is not a rotation.
  const result = await createLogTail(options, container).read(pod, from - MAX_LOOKBACK_MS, signal);
  if (!result.ok) return result;
  const { lines, lostUntil } = result.value;
  const firstAt = lines[0]?.at ?? 0;
  const mayBeRotated = firstAt > getContainerStartTime(pod, container) + MAX_STARTUP_MS;
  const { users } = createAccessLogReader()(lines, describeProbedPod(pod));
  return ok({ pod, users, completeSince: Math.max(lostUntil, mayBeRotated ? firstAt : 0) });
};
