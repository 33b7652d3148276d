import type { HarmLimit } from '../../audit/harm.ts';
import type { RbacRule } from '../cluster/access.ts';
import type { ExposedSample } from '../counters.ts';
import type { PrometheusOptions } from '../prometheus/index.ts';
import type { AccessLogFormat } from './access-log.ts';
import type { Sessions } from './sessions.ts';

export interface Route {
  readonly name: string;
  /** The route's share of all user requests. */
  readonly share: number;
  /** The route's median latency. */
  readonly ms: number;
  /** A status that a healthy version returns for a share of this route's requests. */
  readonly clientError?: readonly [code: number, share: number];
}

export const DEFAULT_APP_ROUTES: readonly Route[] = [
  { name: '/products', share: 0.6, ms: 20, clientError: [404, 0.02] },
  { name: '/cart', share: 0.26, ms: 35, clientError: [401, 0.03] },
  { name: '/search', share: 0.12, ms: 90 },
  { name: '/checkout', share: 0.02, ms: 150 },
];

/**
 * A pseudo-status for a request to which the pod never responds. The pod does not count it, and the client gives up
 * after 30 s.
 */
export const STATUS_HANGS = 0;
/** A pseudo-status for a request whose connection the pod drops. The pod does not count it. */
export const STATUS_DROPS = -1;

export interface Response {
  readonly route: string;
  /** An HTTP status, `STATUS_HANGS` or `STATUS_DROPS`. */
  readonly code: number;
  readonly ms: number;
  /** The release made this response worse than stable's would have been. */
  readonly harmed?: boolean;
}

/** The facts about one user request that a scenario can base its response on. */
export interface Request {
  readonly isNew: boolean;
  /** True for a pod that was created after the app started, whichever its version. */
  readonly isFresh: boolean;
  readonly node: string;
  readonly random: () => number;
  /** The number of user requests that this pod has served so far. `busySeconds` is the time since the first one. */
  readonly served: number;
  readonly busySeconds: number;
  /** The pod's position among the new version's pods, from 0. It is -1 for pods of the old version. */
  readonly nth: number;
  /** The pod's position among all pods. */
  readonly pod: number;
  /** The new version's current share of the traffic. */
  readonly newShare: number;
  /** Seconds since the new version's first request, or -1 before that request. */
  readonly seconds: number;
  /** Seconds since the app started. A release begins after 900 to 1,000 seconds. */
  readonly age: number;
}

/**
 * A client, such as a bot, in addition to the users. It starts `from` seconds after the new version's first request.
 */
export interface ExtraClient extends Response {
  readonly rps: number;
  readonly from: number;
  readonly seconds: number;
  /** True if the client keeps its connection to the canary's first pod. */
  readonly sticks: boolean;
}

/**
 * The component that counts the requests. With `pods`, the app counts them with a `handler` label, including probes and
 * scrapes. With `express`, the app counts them without a path label, including probes (express-prom-bundle 8.0.0 with
 * its defaults). `spring` is Spring Boot's default, with `_count` and `_sum` but no buckets. `grpc` is go-grpc-middleware.
 */
export type Exporter = 'pods' | 'express' | 'spring' | 'grpc' | 'traefik' | 'istio' | 'nginx' | 'none';

/** What a pod has done since it started. */
export interface PodActivity {
  readonly isNew: boolean;
  readonly seconds: number;
  readonly userRequests: number;
  /** The probes and scrapes that the pod counted as requests. */
  readonly probes: number;
}

/** Describes an application, its users, and the way its new version behaves. */
export interface Scenario {
  readonly name: string;
  /** The correct outcome. `limit` means that request counts cannot decide it (docs/concepts/analysis-limits.md). */
  readonly expect: 'promoted' | 'rolled-back' | 'limit';
  /** The limit that lets this harmful version through. Without one, its promotion fails the audit. */
  readonly harmLimit?: HarmLimit;
  /** A pattern that the job summary must match as well. */
  readonly summaryPattern?: RegExp;
  /** User requests per second. Defaults to 50. */
  readonly rps?: number;
  /** Returns the multiple of `rps` that arrives, from the seconds since the app started. Defaults to 1. */
  readonly rpsFactor?: (age: number) => number;
  /** The number of stable pods. Defaults to 3. */
  readonly replicas?: number;
  /** The number of worker processes that share a pod's port, each with its own counters. Defaults to 1. */
  readonly workers?: number;
  /** The new version's `workers`, if they differ. */
  readonly newWorkers?: number;
  /** The number of nodes. Defaults to 1. */
  readonly nodes?: number;
  /** Each pod's latency is multiplied by a factor that differs from 1 by up to this much. */
  readonly podSpeedSpread?: number;
  /** If set, a pod serves one request at a time, and a request that takes this long fails with 504. */
  readonly queueTimeoutMs?: number;
  /** The share of requests that fail with 500 on both versions. Defaults to 0.5%. */
  readonly errorRate?: number;
  readonly routes?: readonly Route[];
  /** The standard deviation of the logarithm of latency. Defaults to 0.5. */
  readonly spread?: number;
  readonly exporter?: Exporter;
  /** A router that counts the requests as well as `exporter`. */
  readonly routerExporter?: Exporter;
  /** Gives each pod a sidecar that measures the latency of its user requests. */
  readonly hasIstioSidecar?: boolean;
  /** Returns a pod's further series at each scrape. They get the labels `namespace` and `pod`. */
  readonly listOwnSeries?: (pod: PodActivity) => readonly ExposedSample[];
  /** The scrape interval of a whole release. By default, the seed decides it. */
  readonly scrapeSeconds?: number;
  /** True if two Prometheus replicas scrape the app at different moments, and either may answer a query. */
  readonly hasTwoPrometheusReplicas?: boolean;
  /** What answers the queries, if that is not a plain Prometheus. */
  readonly prometheus?: Pick<PrometheusOptions, 'store' | 'needsExactNames'>;
  /** How long the app has had users before the release. By default, that is longer than the action reads back. */
  readonly historyMs?: number;
  /** Gives the route a cookie of its own, which has pinned every session to stable before the rollout. */
  readonly hasRouteCookie?: boolean;
  /** Makes the `traefik` exporter delete a version's series at weight 0, as Envoy Gateway does. */
  readonly deletesSeriesAtWeightZero?: boolean;
  /** Whether the app counts readiness probes, liveness probes and scrapes as requests. Defaults to true. */
  readonly countsProbes?: boolean;
  readonly probePath?: string;
  /** Makes the probes `exec` probes with this command. They request `probePath`, whatever the command shows. */
  readonly probeCommand?: readonly string[];
  /** The period of the readiness and liveness probes. Defaults to 10. */
  readonly probeSeconds?: number;
  /** True if all pods are scraped at the same moment. Otherwise each pod has its own offset, as in Prometheus. */
  readonly scrapedTogether?: boolean;
  /** Seconds until a new pod is ready. Defaults to 10. */
  readonly startSeconds?: number;
  /** True if a new pod listens after 5 s, and fails its readiness probe with 503 until it is ready. */
  readonly listensEarly?: boolean;
  /** The share of users that bypass the route and call stable's Service directly. */
  readonly bypass?: number;
  /** Sends all requests over this many connections. Each stays on its pod for `seconds`, or until the pod is gone. */
  readonly connections?: { readonly count: number; readonly seconds: number };
  /** Returns the fields that differ from the healthy response, or null to leave it unchanged. */
  readonly change?: (response: Response, request: Request) => Partial<Response> | null;
  readonly client?: ExtraClient;
  /** Gives users sessions, which keep them on one version. If unset, every request comes from a different user. */
  readonly sessions?: Sessions;
  /** The new version's histogram bounds, in seconds. */
  readonly newBuckets?: readonly number[];
  /** True if the new version exports OpenTelemetry's metric names. */
  readonly newNames?: boolean;
  /** Pods of the new version are OOM-killed after this many seconds. */
  readonly oomSeconds?: number;
  /** Makes the pods log each response, including those to probes. A request that hangs or is dropped is not logged. */
  readonly accessLog?: AccessLogFormat;
  /** The new version's `accessLog`, if it differs. */
  readonly newAccessLog?: AccessLogFormat;
  /** True if the new version logs an error for each request that it harms. */
  readonly logsErrors?: boolean;
  /** Set for a service's second release: what was different during its first, promoted release. */
  readonly earlierRelease?: Pick<Scenario, 'change' | 'bypass' | 'rps'>;
  readonly inputs?: Readonly<Record<string, string>>;
  /** RBAC permissions beyond those of the quick start. */
  readonly extraRbacRules?: readonly RbacRule[];
}
