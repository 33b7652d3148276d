// `load`: requests that the action generates, and what it observes of them.
import { z } from 'zod';
import type { Arm, Ms } from '../../util/units.ts';
import { evidenceSchema } from './metric.ts';
import { count, duration, flag, type Infer, instant, text } from './schema.ts';

export const LOAD_METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE'] as const;
export type LoadMethod = (typeof LOAD_METHODS)[number];

/** https://www.rfc-editor.org/rfc/rfc9110#name-safe-methods */
export const isSafeMethod = (method: LoadMethod): boolean => method === 'GET' || method === 'HEAD';

export const MOST_LOAD_REQUESTS = 10;
/** Requests per second to each version, over all entries. The API server forwards twice that. */
export const MOST_LOAD_RATE = { proxy: 25, url: 100 } as const;
/** Requests are sent and compared in rounds of this length. */
export const ROUND_MS: Ms = 1_000;

const plannedRequest = z.object({
  method: z.enum(LOAD_METHODS),
  /** With its query. */
  path: text,
  /** A number, or the name of a container port; '' with `load-url`. */
  port: text,
  scheme: z.enum(['http', 'https']),
  /** Per second and version. */
  rate: z.number().int().min(1).max(MOST_LOAD_RATE.url),
  /** null: any from 200 to 399. */
  status: count.nullable(),
  withinMs: duration.max(30_000),
  /** In bytes; null: relative to stable's body. */
  minSize: count.nullable(),
  comparesLatency: z.boolean(),
});
export type PlannedRequest = Infer<typeof plannedRequest>;

export const totalRate = (requests: readonly { readonly rate: number }[]): number =>
  requests.reduce((sum, { rate }) => sum + rate, 0);

/** The URL, headers and bodies are never saved: they can be secret, and more people may be able to write the state. */
export const plannedLoadSchema = z
  .object({
    requests: z.array(plannedRequest).min(1).max(MOST_LOAD_REQUESTS),
    /** Rounds that must be analysed before the canary may get traffic, or more of it. */
    rounds: count,
    hasUrl: flag,
    hasHeaders: flag,
  })
  .refine(({ requests, hasUrl }) => totalRate(requests) <= MOST_LOAD_RATE[hasUrl ? 'url' : 'proxy'], 'is too fast');
export type PlannedLoad = Infer<typeof plannedLoadSchema>;

export interface LoadRequest extends Omit<PlannedRequest, 'port' | 'scheme'> {
  /** null: that of the Service. */
  readonly port: string | null;
  readonly scheme: 'http' | 'https' | null;
  readonly body: string | null;
}

export interface LoadSpec {
  readonly requests: readonly LoadRequest[];
  readonly headers: readonly (readonly [name: string, value: string])[];
  /** The users' address, without a trailing slash; null: through the API server. */
  readonly url: string | null;
}

/** `GET /api/orders`. The query is left out, because it can hold a token. */
export const requestText = ({ method, path }: Pick<PlannedRequest, 'method' | 'path'>): string =>
  `${method} ${path.replace(/\?.*/, '')}`;

export type LoadResponse =
  | { readonly kind: 'response'; readonly status: number; readonly bytes: number }
  | { readonly kind: 'timeout' | 'connection-error' };

/** The request did not get past the API server or the runner, so it says nothing about a version. */
export interface Unsent {
  readonly kind: 'unsent';
  readonly why: string;
  readonly retryAfterMs?: Ms;
}

export interface LoadResult {
  /** Index in the plan's requests. */
  readonly request: number;
  readonly arm: Arm;
  readonly response: LoadResponse;
  readonly ms: Ms;
  /** How long the pod had been under load. */
  readonly podAgeMs: Ms;
}

/** Reported once all of its requests have ended, so that a timeout is compared with the requests sent beside it. */
export interface LoadRound {
  readonly at: Ms;
  readonly results: readonly LoadResult[];
  /** Why requests could not be sent; null: all were. */
  readonly trouble: string | null;
}

/** A generated request that a pod answered, and that its own counters may include. */
export interface Generated {
  readonly pod: string;
  /** When the response arrived. */
  readonly at: Ms;
  /** Its number among those that this process sent to the pod, from 1. */
  readonly nth: number;
  readonly path: string;
  readonly status: number;
}

export const LOAD_SIGNALS = ['errors', 'latency', 'size'] as const;
export type LoadSignal = (typeof LOAD_SIGNALS)[number];

/** Its name in `failed-metric`. */
export const loadMetric = (signal: LoadSignal): string => `load: ${signal}`;

const recent = z.array(count).max(100);

const requestState = z.object({
  errors: evidenceSchema,
  latency: evidenceSchema,
  size: evidenceSchema,
  /** Of stable's latest successful responses: latency in ms, and bytes. */
  times: recent,
  sizes: recent,
  /** How the canary last failed: `status 404`. */
  lastError: text.nullable(),
});
export type RequestState = Infer<typeof requestState>;

export const loadStateSchema = z.object({
  requests: z.array(requestState).max(MOST_LOAD_REQUESTS),
  /** Rounds that were analysed. */
  rounds: count,
  /** The start of the latest round in which the canary answered successfully. */
  answeredAt: instant.nullable(),
  /** The canary looks worse than stable until `rounds` reaches this. */
  suspectUntil: count,
  /** Why the latest round could not be analysed. */
  trouble: text.nullable(),
  failure: z.object({ signal: z.enum(LOAD_SIGNALS), explanation: text }).nullable(),
});
export type LoadState = Infer<typeof loadStateSchema>;
