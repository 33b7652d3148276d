// Types and schemas for the `load` input: the requests that the action generates, and their results.
import { z } from 'zod';
import type { Ms, VersionRole } from '../util/units.ts';
import { evidenceSchema } from './evidence.ts';
import { countSchema, durationSchema, flagSchema, type Infer, instantSchema, textSchema } from './schema.ts';

export const LOAD_METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE'] as const;
export type LoadMethod = (typeof LOAD_METHODS)[number];

/**
 * True for the load methods that RFC 9110 defines as safe (read-only):
 * https://www.rfc-editor.org/rfc/rfc9110#name-safe-methods
 */
export const isSafeHttpMethod = (method: LoadMethod): boolean => method === 'GET' || method === 'HEAD';

export const MAX_LOAD_REQUESTS = 10;
/**
 * The maximum sum of `rate` over all `load` entries, in requests per second. Both versions together get twice this
 * rate. With the pod proxy, the API server carries all of those requests.
 */
export const MAX_LOAD_RATE = { proxy: 25, url: 100 } as const;
/** Generated requests are sent and compared in rounds of this length. */
export const LOAD_ROUND_MS: Ms = 1_000;

const plannedRequestSchema = z.object({
  method: z.enum(LOAD_METHODS),
  /** The URL path, including the query string. */
  path: textSchema,
  /** A port number, or the name of a container port. It is '' if `load-url` is set. */
  port: textSchema,
  scheme: z.enum(['http', 'https']),
  /**
   * The number of requests per second to each version at an even split. Twice this rate is sent in total. If there are
   * metrics, the split follows the canary's weight.
   */
  requestsPerSecond: z.number().int().min(1).max(MAX_LOAD_RATE.url),
  /** The expected HTTP status. If null, any status from 200 to 399 passes. */
  expectedStatus: countSchema.nullable(),
  /** The time limit for the response to one generated request. */
  timeoutMs: durationSchema.max(30_000),
  /** The minimum size of the response body in bytes. If null, the size is compared with stable's responses. */
  minResponseBytes: countSchema.nullable(),
  comparesLatency: z.boolean(),
});
export type PlannedRequest = Infer<typeof plannedRequestSchema>;

export const sumRequestRates = (requests: readonly { readonly requestsPerSecond: number }[]): number =>
  requests.reduce((sum, { requestsPerSecond }) => sum + requestsPerSecond, 0);

/**
 * The part of the `load` configuration that is saved in the rollout state. The URL, headers and bodies are left out,
 * because they may be secret and more people may be able to read the state.
 */
export const plannedLoadSchema = z
  .object({
    requests: z.array(plannedRequestSchema).min(1).max(MAX_LOAD_REQUESTS),
    /**
     * The number of one-second rounds of generated requests that the first analysis needs. Until they are analysed, the
     * canary does not get traffic, or more traffic. The count does not restart at each step.
     */
    minRounds: countSchema,
    /** True if the requests go to `load-url`, and not through the API server's pod proxy. */
    hasUrl: flagSchema,
    /** True if the requests need the headers from `load-headers`. */
    hasHeaders: flagSchema,
  })
  .refine(
    ({ requests, hasUrl }) => sumRequestRates(requests) <= MAX_LOAD_RATE[hasUrl ? 'url' : 'proxy'],
    'is too fast',
  );
export type PlannedLoad = Infer<typeof plannedLoadSchema>;

export interface LoadRequest extends Omit<PlannedRequest, 'port' | 'scheme'> {
  /**
   * The pod port to call. If null, the Service's target port is used, or the first container port if there is no
   * Service.
   */
  readonly port: string | null;
  readonly scheme: 'http' | 'https' | null;
  readonly body: string | null;
}

export interface LoadSpec {
  readonly requests: readonly LoadRequest[];
  readonly headers: readonly (readonly [name: string, value: string])[];
  /**
   * The URL at which users reach the service, without a trailing slash. If null, requests go through the API server's
   * pod proxy.
   */
  readonly url: string | null;
}

/** Formats a generated request as `GET /api/orders`. The query string is left out, because it can contain a token. */
export const formatLoadRequest = ({ method, path }: Pick<PlannedRequest, 'method' | 'path'>): string =>
  `${method} ${path.replace(/\?.*/, '')}`;

export type LoadResponse =
  | { readonly kind: 'response'; readonly status: number; readonly bytes: number }
  | { readonly kind: 'timeout' | 'connection-error' };

/**
 * A generated request that failed on the runner or in the API server, before it reached a pod. It counts as a failure
 * of neither stable nor the canary.
 */
export interface UnsentLoadRequest {
  readonly kind: 'unsent';
  readonly reason: string;
  readonly retryAfterMs?: Ms;
}

export interface LoadRequestResult {
  /** The index of the request in the plan's `load.requests`. */
  readonly requestIndex: number;
  readonly version: VersionRole;
  readonly response: LoadResponse;
  readonly latencyMs: Ms;
  /**
   * How long the canary pod had been receiving this job's generated requests when this one was sent. With `load-url`,
   * the canary counts as one pod. It is always infinite for stable.
   */
  readonly podAgeMs: Ms;
}

/**
 * The results of one second of generated requests. They are analysed only after all have ended, so that a request that
 * times out is compared with those sent at the same time.
 */
export interface LoadRound {
  readonly at: Ms;
  readonly results: readonly LoadRequestResult[];
  /**
   * Why some generated requests could not be sent, or why the round's results were discarded. Null if neither happened.
   */
  readonly problem: string | null;
}

/**
 * A generated request that a pod responded to. The pod's own request counters may include it. Requests to `load-url`
 * are not recorded.
 */
export interface GeneratedRequest {
  readonly pod: string;
  /** The time at which the pod's response to the generated request arrived. */
  readonly at: Ms;
  /** The response's sequence number among those that this process received from the pod, starting at 1. */
  readonly sequenceNumber: number;
  readonly path: string;
  readonly status: number;
}

export const LOAD_SIGNALS = ['errors', 'latency', 'size'] as const;
export type LoadSignal = (typeof LOAD_SIGNALS)[number];

/**
 * Returns the name that the `failed-metric` output shows if generated requests fail the rollout, such as `load:
 * latency`.
 */
export const formatLoadMetricName = (signal: LoadSignal): string => `load: ${signal}`;

const recentValuesSchema = z.array(countSchema).max(100);

/** The latency of generated requests is kept for this many windows of ten rounds, which is about four minutes. */
export const MAX_LATENCY_WINDOWS = 24;

const latencyWindowSchema = z.object({
  rounds: countSchema,
  canaryMs: countSchema,
  stableMs: countSchema,
  squaredDifferences: countSchema,
});
/** For consecutive rounds, the sums of each version's mean latency and of the squared difference between the two. */
export type LatencyWindow = Infer<typeof latencyWindowSchema>;

const loadLatencySchema = z.object({
  /** When the measured canary pods got their first generated request. */
  podsSince: z.number().finite(),
  updatedAt: instantSchema,
  windows: z.array(latencyWindowSchema).max(MAX_LATENCY_WINDOWS),
});
export type LoadLatency = Infer<typeof loadLatencySchema>;

const requestStateSchema = z.object({
  /** The statistical evidence that the canary's responses fail more often than stable's. */
  errors: evidenceSchema,
  /** The responses that exceeded stable's median by more than the tolerances. They are only reported. */
  latency: evidenceSchema.pick({ subject: true, reference: true }),
  /** The recent mean latencies, which decide. Unset until a canary pod is past its cold start. */
  meanLatency: loadLatencySchema.exactOptional(),
  /** The statistical evidence that the canary's response bodies are too small more often than stable's. */
  size: evidenceSchema,
  /** The latencies in ms of stable's latest successful responses. */
  stableLatencies: recentValuesSchema,
  /** The body sizes in bytes of stable's latest successful responses. */
  stableSizes: recentValuesSchema,
  /** The canary's most recent error, such as `status 404`. */
  lastError: textSchema.nullable(),
});
export type RequestState = Infer<typeof requestStateSchema>;

export const loadStateSchema = z.object({
  /** The analysis of each entry of the plan's `load.requests`, in the same order. */
  requests: z.array(requestStateSchema).max(MAX_LOAD_REQUESTS),
  /** The number of one-second rounds of generated requests that have been analysed. */
  analysedRounds: countSchema,
  /**
   * The start of the latest one-second round of generated requests in which the canary returned a successful response.
   */
  answeredAt: instantSchema.nullable(),
  /**
   * After the canary has looked worse than stable on generated requests, the rollout waits for more responses until
   * `analysedRounds` reaches this number. That wait extends a stage by at most a minute.
   */
  holdUntilRound: countSchema,
  /**
   * Why the latest round of generated requests could not be analysed. Null if it was analysed, or was skipped because
   * the canary's pods were still warming up.
   */
  problem: textSchema.nullable(),
  /** How the canary failed on generated requests (errors, latency or response size), or null if it has not failed. */
  failure: z.object({ signal: z.enum(LOAD_SIGNALS), explanation: textSchema }).nullable(),
});
export type LoadState = Infer<typeof loadStateSchema>;
