import type { Sessions } from './sessions.ts';

export interface Route {
  readonly name: string;
  /** Of all user requests. */
  readonly share: number;
  /** Median latency. */
  readonly ms: number;
  /** A status that a healthy version returns for a share of this route's requests. */
  readonly clientError?: readonly [code: number, share: number];
}

export const ROUTES: readonly Route[] = [
  { name: '/products', share: 0.6, ms: 20, clientError: [404, 0.02] },
  { name: '/cart', share: 0.26, ms: 35, clientError: [401, 0.03] },
  { name: '/search', share: 0.12, ms: 90 },
  { name: '/checkout', share: 0.02, ms: 150 },
];

/** The pod never answers, and counts nothing. The client gives up after 30 s. */
export const HANGS = 0;
/** The pod drops the connection, and counts nothing. */
export const DROPS = -1;

export interface Response {
  readonly route: string;
  /** An HTTP status, HANGS or DROPS. */
  readonly code: number;
  readonly ms: number;
  /** The release made this response worse than stable's would have been. */
  readonly harmed?: boolean;
}

/** What a scenario knows about one user request. */
export interface Request {
  readonly isNew: boolean;
  readonly random: () => number;
  /** User requests that this pod has served before, and seconds since the first one. */
  readonly served: number;
  readonly busySeconds: number;
  /** 0 for the first pod of the new version; -1 for pods of the old one. */
  readonly nth: number;
  /** The pod's position among all pods. */
  readonly pod: number;
  /** The new version's current share of the traffic. */
  readonly newShare: number;
  /** Seconds since the new version's first request; -1 before it. */
  readonly seconds: number;
  /** Seconds since the app started. A release begins after 900 to 1,000. */
  readonly age: number;
}

/** One more client beside the users. It starts `from` seconds after the new version's first request. */
export interface Client extends Response {
  readonly rps: number;
  readonly from: number;
  readonly seconds: number;
  /** It keeps its connection to the canary's first pod. */
  readonly sticks: boolean;
}

/**
 * Who counts the requests. `pods`: the app, with a `handler` label, probes and scrapes included. `express`: the app without a
 * path label, probes included (express-prom-bundle 8.0.0 with its defaults).
 */
export type Exporter = 'pods' | 'express' | 'traefik' | 'istio' | 'nginx';

/** An application, its users, and what a release changes. */
export interface Scenario {
  readonly name: string;
  /** The right outcome. `limit`: request counts cannot decide it (docs/concepts/analysis-limits.md). */
  readonly expect: 'promoted' | 'rolled-back' | 'limit';
  /** Default 50. */
  readonly rps?: number;
  /** Default 3. */
  readonly replicas?: number;
  /** Share of requests that both versions answer with 500; default 0.5%. */
  readonly errorRate?: number;
  readonly routes?: readonly Route[];
  /** Standard deviation of the logarithm of latency; default 0.5. */
  readonly spread?: number;
  readonly exporter?: Exporter;
  /** Whether the app counts its readiness and liveness probes and its scrapes; default true. */
  readonly countsProbes?: boolean;
  readonly probePath?: string;
  /** Default 10. */
  readonly probeSeconds?: number;
  /** All pods are scraped at the same moment. Prometheus gives each target an offset of its own. */
  readonly scrapedTogether?: boolean;
  /** Until a new pod is ready; default 10. */
  readonly startSeconds?: number;
  /** A new pod listens after 5 s, and answers its readiness probe with 503 until it is ready. */
  readonly listensEarly?: boolean;
  /** Share of the users that reach stable's Service without the route. */
  readonly bypass?: number;
  /** What differs from the healthy response; null: nothing. */
  readonly change?: (response: Response, request: Request) => Partial<Response> | null;
  readonly client?: Client;
  /** Users have sessions, and stay on one version. Absent: every request is another user's. */
  readonly sessions?: Sessions;
  /** The new version's histogram bounds, in seconds. */
  readonly newBuckets?: readonly number[];
  /** The new version exports OpenTelemetry's metric names. */
  readonly newNames?: boolean;
  /** Pods of the new version are OOM-killed after so many seconds. */
  readonly oomSeconds?: number;
  /** The new version logs errors. */
  readonly logsErrors?: boolean;
  readonly inputs?: Readonly<Record<string, string>>;
}
