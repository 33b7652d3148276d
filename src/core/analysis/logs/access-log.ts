// Finds the requests of users in a container's log.

import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { findStatusCondition, isReadyConditionTrue } from '../../../base/kube/conditions.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { listPodProbes, type PodProbe } from '../../../base/kube/pod-probes.ts';
import { isProbeRoute } from '../../../base/model/http-routes.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { ANSI_COLOUR_CODES, type LogLine } from './error-events.ts';
import { findLogMessage, findRequestPath, parseFieldsRequest, parseLogFields } from './request-fields.ts';
import type { RequestLine } from './request-line.ts';
import { parseTextRequest } from './request-text.ts';

const MAX_LINE_LENGTH = 64 * 1024;
const MAX_OPEN_REQUESTS = 2_000;

export interface LoggedRequest extends RequestLine {
  readonly at: Ms;
}

/** Creates a parser for the lines of one log, in their order. It returns null for a line that ends no request. */
export const createRequestLineParser = (): ((text: string) => RequestLine | null) => {
  // Fastify 5 logs the path when a request starts, and the status when it ends (lib/log-controller.js).
  const pathsById = new Map<string, string>();
  return (line) => {
    if (line.length > MAX_LINE_LENGTH) return null;
    const text = line.replace(ANSI_COLOUR_CODES, '').trim();
    // A line of text can contain fields, in its query string or user agent.
    const request = text.startsWith('{') ? null : parseTextRequest(text);
    const fields = request === null ? parseLogFields(text) : null;
    if (fields === null) return request;
    const id = `${fields.get('pid')} ${fields.get('reqid')}`.slice(0, 100);
    const path = fields.has('reqid') ? findRequestPath(fields) : null;
    if (path !== null && !pathsById.has(id)) pathsById.set(id, path);
    if (pathsById.size > MAX_OPEN_REQUESTS) pathsById.delete(pathsById.keys().next().value ?? '');
    const isEnd = fields.has('responsetime');
    const fieldsRequest = parseFieldsRequest(fields, isEnd ? (pathsById.get(id) ?? null) : null);
    if (isEnd) pathsById.delete(id);
    return fieldsRequest ?? parseTextRequest(findLogMessage(fields).replace(ANSI_COLOUR_CODES, '').trim());
  };
};

const rankDetail = ([request]: readonly RequestLine[]): number =>
  2 * Number(request?.seconds != null) + Number(request?.userAgent != null);

/**
 * Keeps one line of a request that two loggers have logged, such as nginx and php-fpm. For each status, the format with
 * the most lines counts. A status that only one of them logs is therefore kept.
 */
const withoutSecondLoggers = (requests: readonly LoggedRequest[]): readonly LoggedRequest[] =>
  [...Map.groupBy(requests, ({ status }) => status).values()]
    .flatMap((sameStatus) => {
      const formats = [...Map.groupBy(sameStatus, ({ format }) => format).values()];
      return formats.sort((a, b) => b.length - a.length || rankDetail(b) - rankDetail(a))[0] ?? [];
    })
    .sort((a, b) => a.at - b.at);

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

/** The probes of all containers are listed, because a proxy in the pod passes its own on to the app. */
export const describeProbedPod = (pod: KubeObject): ProbedPod => {
  const changedAt = findStatusCondition(asBuiltInKind('Pod', pod).status, 'Ready')?.['lastTransitionTime'];
  const readySince = isReadyConditionTrue(pod) ? Date.parse(String(changedAt)) || 0 : null;
  return { probes: listPodProbes(pod), readySince };
};

export interface AccessLogLines {
  readonly users: readonly LoggedRequest[];
  /** All requests, including probes and scrapes. */
  readonly requests: readonly LoggedRequest[];
  readonly hasProbes: boolean;
}

/** Creates a reader for one log. Each call takes the lines that follow those of the last call. */
export const createAccessLogReader = (): ((lines: readonly LogLine[], pod: ProbedPod) => AccessLogLines) => {
  const parseLine = createRequestLineParser();
  const allowances = new Map<string, { readonly at: Ms; readonly count: number }>();

  /** Without a user agent, a path such as `/` has probes and users. As many successes as are due count as probes. */
  const takeDueProbe = ({ at, path }: LoggedRequest, probes: readonly PodProbe[]): boolean => {
    const maxCount = 2 * probes.length;
    const last = allowances.get(path ?? '') ?? { at, count: maxCount };
    const added = sumBy(probes, ({ intervalMs, isStartup }) => (isStartup ? 0 : (at - last.at) / intervalMs));
    const count = Math.min(maxCount, last.count + added);
    allowances.set(path ?? '', { at, count: count >= 1 ? count - 1 : count });
    return count >= 1;
  };

  const isProbe = (request: LoggedRequest, { probes, readySince }: ProbedPod): boolean => {
    const { path, userAgent, status, at } = request;
    const pathProbes = probes.filter((probe) => path !== null && probe.path === path);
    if (pathProbes.length === 0 || (userAgent !== null && !PROBE_AGENT_PATTERN.test(userAgent))) return false;
    if (userAgent?.startsWith('kube-probe') || isProbeRoute(path ?? '')) return true;
    // The time of a condition is rounded down to seconds.
    if (readySince === null || at < readySince + 1_000) return true;
    return status < 400 && takeDueProbe(request, pathProbes);
  };

  return (lines, pod) => {
    const parsed: LoggedRequest[] = [];
    for (const { at, text } of lines) {
      const request = parseLine(text);
      if (request !== null) parsed.push({ ...request, at });
    }
    const requests = withoutSecondLoggers(parsed);
    const others = requests.filter((request) => !isProbe(request, pod));
    const users = others.filter(
      ({ path, userAgent }) => !isProbeRoute(path ?? '') && !MACHINE_AGENT_PATTERN.test(userAgent ?? ''),
    );
    return { users, requests, hasProbes: others.length < requests.length };
  };
};
