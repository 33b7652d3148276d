// Finds the requests of users in a container's log.

import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { findStatusCondition, isReadyConditionTrue } from '../../../base/kube/conditions.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { listPodProbes, type PodProbe } from '../../../base/kube/pod-probes.ts';
import { isProbeRoute } from '../../../base/model/http-routes.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { ANSI_COLOUR_CODES, type LogLine } from './error-events.ts';
import {
  findLogMessage,
  findRequestPath,
  type LogFields,
  parseFieldsRequest,
  parseLogFields,
} from './request-fields.ts';
import type { RequestLine } from './request-line.ts';
import { parseTextRequest } from './request-text.ts';

const MAX_LINE_LENGTH = 64 * 1024;
const MAX_OPEN_REQUESTS = 2_000;
const MAX_REQUEST_ID_LENGTH = 100;

export interface LoggedRequest extends RequestLine {
  readonly at: Ms;
}

/**
 * Returns the path with which a request started, if this line ends it. Fastify 5 logs the path when a request starts,
 * and the status when it ends (lib/log-controller.js). `openPaths` holds the paths of the requests in between.
 */
const trackOpenRequest = (openPaths: Map<string, string>, fields: LogFields): string | null => {
  // Each process numbers its own requests, and several may write to one log.
  const id = `${fields.get('pid')} ${fields.get('reqid')}`.slice(0, MAX_REQUEST_ID_LENGTH);
  const path = fields.has('reqid') ? findRequestPath(fields) : null;
  if (path !== null && !openPaths.has(id)) openPaths.set(id, path);
  // A request that hangs never ends, so the oldest is forgotten.
  const [oldestId] = openPaths.keys();
  if (oldestId !== undefined && openPaths.size > MAX_OPEN_REQUESTS) openPaths.delete(oldestId);
  const endsRequest = fields.has('responsetime');
  if (!endsRequest) return null;
  const startedPath = openPaths.get(id) ?? null;
  openPaths.delete(id);
  return startedPath;
};

const toPlainText = (text: string): string => text.replace(ANSI_COLOUR_CODES, '').trim();

/** Creates a parser for the lines of one log, in their order. It returns null for a line that ends no request. */
export const createRequestLineParser = (): ((text: string) => RequestLine | null) => {
  const openPaths = new Map<string, string>();
  return (line) => {
    if (line.length > MAX_LINE_LENGTH) return null;
    const text = toPlainText(line);
    // Text formats come first, because a line of text can contain fields, in its query string or user agent.
    const textRequest = text.startsWith('{') ? null : parseTextRequest(text);
    if (textRequest !== null) return textRequest;
    const fields = parseLogFields(text);
    if (fields === null) return null;
    const startedPath = trackOpenRequest(openPaths, fields);
    // A structured logger may wrap a line of a text format in its message.
    return parseFieldsRequest(fields, startedPath) ?? parseTextRequest(toPlainText(findLogMessage(fields)));
  };
};

/** Ranks a logger from 0 to 3 by what its first line shows. A duration is worth more than a user agent. */
const rankDetail = ([request]: readonly RequestLine[]): number =>
  2 * Number(request?.seconds != null) + Number(request?.userAgent != null);

/**
 * Keeps one line of a request that two loggers have logged, such as nginx and php-fpm. For each status, the format with
 * the most lines counts. A status that only one of them logs is therefore kept.
 */
const withoutSecondLoggers = (requests: readonly LoggedRequest[]): readonly LoggedRequest[] => {
  const linesByStatus = [...Map.groupBy(requests, ({ status }) => status).values()];
  const keptLines = linesByStatus.flatMap((lines) => {
    const linesByLogger = [...Map.groupBy(lines, ({ format }) => format).values()];
    const [best = []] = linesByLogger.sort((a, b) => b.length - a.length || rankDetail(b) - rankDetail(a));
    return best;
  });
  return keptLines.sort((a, b) => a.at - b.at);
};

/** The user agents of the kubelet, of metrics scrapers, of load balancers' health checks, and of this action. */
const MACHINE_AGENT_PATTERN =
  /^(?:kube-probe\/|Prometheus\/|vm_?(?:agent|promscrape)|GrafanaAgent\/|Alloy\/|Datadog Agent\/|ELB-HealthChecker\/|GoogleHC\/|Envoy\/HC|canary-rollout)|\(internal dummy connection\)$/;
/** An `exec` probe has the user agent of its command. */
const PROBE_AGENT_PATTERN = /^(?:kube-probe|curl|Wget)\b/;

export interface ProbedPod {
  readonly probes: readonly PodProbe[];
  /** When the pod last became ready, or null if it is not ready. */
  readonly readySince: Ms | null;
}

/**
 * Returns a pod's probes, and since when it is ready, which is 0 if that time cannot be read. The probes of all
 * containers are listed, because a proxy in the pod passes its own on to the app.
 */
export const describeProbedPod = (pod: KubeObject): ProbedPod => {
  const changedAt = findStatusCondition(asBuiltInKind('Pod', pod).status, 'Ready')?.['lastTransitionTime'];
  const readySince = isReadyConditionTrue(pod) ? Date.parse(String(changedAt)) || 0 : null;
  return { probes: listPodProbes(pod), readySince };
};

export interface AccessLogLines {
  readonly users: readonly LoggedRequest[];
  /** All requests, including probes and scrapes. */
  readonly requests: readonly LoggedRequest[];
  /** True if a request was taken for one of the probes in the pod's spec. Other health checks do not count. */
  readonly hasProbes: boolean;
}

/** For each path, how many probes were due and not yet seen at the time of its last request. */
type DueProbesByPath = Map<string, { readonly at: Ms; readonly count: number }>;

/**
 * Takes one of the probes that are due on a path, and returns false if none is. This is a token bucket, which fills at
 * the probes' rate and holds two of each, so that a late probe and the next one are both recognised. Startup probes add
 * nothing, because they have stopped by the time that the pod is ready.
 */
const takeDueProbe = (dueProbes: DueProbesByPath, path: string, at: Ms, probes: readonly PodProbe[]): boolean => {
  const maxCount = 2 * probes.length;
  const last = dueProbes.get(path) ?? { at, count: maxCount };
  const added = sumBy(probes, ({ intervalMs, isStartup }) => (isStartup ? 0 : (at - last.at) / intervalMs));
  const count = Math.min(maxCount, last.count + added);
  const isDue = count >= 1;
  dueProbes.set(path, { at, count: isDue ? count - 1 : count });
  return isDue;
};

const READY_TIME_PRECISION_MS: Ms = 1_000;

/** True if a request is taken for one of the pod's probes. It may use up one of `dueProbes`, so the order matters. */
const isProbe = (request: LoggedRequest, { probes, readySince }: ProbedPod, dueProbes: DueProbesByPath): boolean => {
  const { path, userAgent, status, at } = request;
  const pathProbes = probes.filter((probe) => probe.path === path);
  if (path === null || pathProbes.length === 0) return false;
  if (userAgent !== null && !PROBE_AGENT_PATTERN.test(userAgent)) return false;
  if (userAgent?.startsWith('kube-probe') || isProbeRoute(path)) return true;
  // A pod has no users until it is ready. The time of that condition is rounded down to seconds.
  if (readySince === null || at < readySince + READY_TIME_PRECISION_MS) return true;
  // On a path such as `/`, a request from curl, wget or an unknown agent may be a probe or a user. As many successes
  // as are due count as probes. A failure always counts as a user's, so that none is hidden.
  return status < 400 && takeDueProbe(dueProbes, path, at, pathProbes);
};

/**
 * Creates a reader that finds the requests in one log. Each call takes the lines that follow those of the last call.
 * `users` leaves out the pod's own probes, and then any other request to a health route or from a known machine.
 */
export const createAccessLogReader = (): ((lines: readonly LogLine[], pod: ProbedPod) => AccessLogLines) => {
  const parseLine = createRequestLineParser();
  const dueProbes: DueProbesByPath = new Map();
  return (lines, pod) => {
    const parsed: LoggedRequest[] = [];
    for (const { at, text } of lines) {
      const request = parseLine(text);
      if (request !== null) parsed.push({ ...request, at });
    }
    const requests = withoutSecondLoggers(parsed);
    const withoutProbes = requests.filter((request) => !isProbe(request, pod, dueProbes));
    const users = withoutProbes.filter(
      ({ path, userAgent }) => !isProbeRoute(path ?? '') && !MACHINE_AGENT_PATTERN.test(userAgent ?? ''),
    );
    return { users, requests, hasProbes: withoutProbes.length < requests.length };
  };
};
