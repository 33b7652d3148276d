import { isDeepStrictEqual } from 'node:util';
import { toJsonRecord } from '../../harness/json.ts';
import type { ProxyCase } from './case.ts';
import {
  createProxyConnection,
  type ProbeRequest,
  type ProbeResponse,
  type ProxyAddress,
  sendProbeRequest,
} from './users.ts';

/** The response that a user got, and the request that the pod received. */
type Observation = Readonly<Record<string, unknown>>;

export interface ProbeResults {
  readonly observations: readonly Observation[];
  /** The cookies that each probe request sends from then on. */
  readonly cookies: readonly string[];
}

/** Headers that differ in every response, or that are compared separately. */
const VOLATILE_HEADERS = ['date', 'x-service', 'x-pod', 'set-cookie', 'content-length'];

const buildCookieHeader = ({ headers }: ProbeResponse): string =>
  (headers['set-cookie'] ?? []).map((text) => text.split(';')[0]).join('; ');

/** Returns each cookie's name and attributes, without its value. */
const listCookiesWithoutValues = ({ headers }: ProbeResponse): readonly string[] =>
  (headers['set-cookie'] ?? []).map((text) => text.replace(/=[^;]*/, ''));

const parseJsonOrText = (text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
};

const toObservation = (reply: ProbeResponse, keepsPod: boolean): Observation => {
  const stableHeaders = Object.fromEntries(
    Object.entries(reply.headers).filter(([name]) => !VOLATILE_HEADERS.includes(name)),
  );
  const { headers, ...receivedRequest } = toJsonRecord(parseJsonOrText(reply.body));
  return {
    status: reply.problem ?? reply.code,
    'response headers': stableHeaders,
    cookies: listCookiesWithoutValues(reply),
    'request at the pod': receivedRequest,
    'request headers at the pod': headers,
    ...(keepsPod && { pod: reply.headers['x-pod'] }),
  };
};

const MAX_PROBE_ATTEMPTS = 400;

/**
 * The probes test stable's users while there are any. Each probe is repeated until the response is not the canary's, or
 * the attempts run out.
 */
const probeStable = async (
  address: ProxyAddress,
  probe: ProbeRequest,
  canaryWeight: number,
): Promise<ProbeResponse> => {
  for (let attempt = 1; ; attempt += 1) {
    const agent = createProxyConnection(address, false);
    const reply = await sendProbeRequest(address, agent, probe);
    agent.destroy();
    if (canaryWeight === 1 || attempt === MAX_PROBE_ATTEMPTS || reply.headers['x-service'] !== 'checkout-canary')
      return reply;
  }
};

const withCookie = (probe: ProbeRequest, cookie: string | undefined): ProbeRequest =>
  cookie ? { ...probe, headers: { ...probe.headers, cookie } } : probe;

/** Sends all of a case's probe requests. A user who must stay on one pod sends the cookies of the first response. */
export const runProbeRequests = async (
  address: ProxyAddress,
  { probes, keepsPod = false }: ProxyCase,
  canaryWeight: number,
  baseline: ProbeResults | null,
): Promise<ProbeResults> => {
  const observations: Observation[] = [];
  const cookies: string[] = [];
  for (const [index, probe] of probes.entries()) {
    const cookie =
      baseline?.cookies[index] ?? (keepsPod ? buildCookieHeader(await probeStable(address, probe, canaryWeight)) : '');
    const reply = await probeStable(address, withCookie(probe, cookie), canaryWeight);
    cookies.push(cookie);
    observations.push(toObservation(reply, keepsPod && canaryWeight < 1));
  }
  return { observations, cookies };
};

const formatTruncatedJson = (value: unknown): string => {
  const text = JSON.stringify(value) ?? 'nothing';
  return text.length > 160 ? `${text.slice(0, 159)}…` : text;
};

/** Describes the difference between two values. For objects, it lists only the keys that changed. */
const describeChangedValues = (before: unknown, current: unknown): string => {
  const [a, b] = [toJsonRecord(before), toJsonRecord(current)];
  const names = [...new Set([...Object.keys(a), ...Object.keys(b)])].filter(
    (name) => !isDeepStrictEqual(a[name], b[name]),
  );
  if (names.length === 0) return `${formatTruncatedJson(current)} instead of ${formatTruncatedJson(before)}`;
  return names
    .map((name) => `${name} ${formatTruncatedJson(b[name])} instead of ${formatTruncatedJson(a[name])}`)
    .join(', ');
};

export const listProbeDifferences = (baseline: ProbeResults, current: ProbeResults): readonly string[] =>
  current.observations.flatMap((observation, index) => {
    const before = baseline.observations[index] ?? {};
    const changed = Object.keys(observation).filter((name) => !isDeepStrictEqual(observation[name], before[name]));
    // Only the first difference is reported. If the status changed, the others mean nothing.
    const [firstChanged = ''] = changed;
    return changed.length === 0
      ? []
      : [`${firstChanged}: ${describeChangedValues(before[firstChanged], observation[firstChanged])}`];
  });
