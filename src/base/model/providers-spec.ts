import type { AuthSpec } from './auth-spec.ts';
import type { TimeBuckets } from './buckets.ts';
import type { WebSpec } from './endpoint.ts';

/**
 * The sources of a rollout's metrics. All may be unset even if there are metrics. For example, the External Metrics API
 * needs no source, and a command on an existing rollout may lack the inputs.
 */
export interface ProvidersSpec {
  readonly prometheus: PrometheusSpec | null;
  /**
   * How to scrape the metrics endpoints of the application's pods directly. It is null if `scrape` is unset or off. If
   * it is unset, `withDirectScrape` may still scrape the pods in addition to Prometheus.
   */
  readonly podScrape: ScrapeSpec | null;
  /**
   * True with `scrape: off`. The application's pods are then never scraped directly, not even in addition to
   * Prometheus. It does not affect `routerScrape`.
   */
  readonly isPodScrapeOff?: true;
  /** How to scrape the router's own pods, which are found through their Service. */
  readonly routerScrape: RouterScrapeSpec | null;
  /**
   * A metrics provider, such as CloudWatch, that reports request counts in fixed time buckets instead of cumulative
   * counters. Unset if none is configured.
   */
  readonly provider?: ProviderSpec;
  readonly webEndpoint?: WebSpec;
}

/**
 * The settings of a metrics provider, such as CloudWatch, that reports counts in fixed time buckets. It has the same
 * connection settings as Prometheus.
 */
export interface ProviderSpec extends PrometheusSpec, TimeBuckets {
  readonly name: string;
  readonly settings: Readonly<Record<string, string>>;
  /** True if a query uses the `{{target-group}}` placeholder. */
  readonly readsTargetGroups?: true;
}

export type ScrapeSpec =
  /**
   * Finds the metrics endpoint from the pod annotations `prometheus.io/port`, `prometheus.io/path` and
   * `prometheus.io/scheme`.
   */
  | { readonly kind: 'auto' }
  /** Scrapes a fixed port, given as a number or as the name of a container port. */
  | { readonly kind: 'port'; readonly port: string; readonly path: string };

export interface RouterScrapeSpec {
  readonly namespace: string;
  readonly service: string;
  /** A port number, or the name of a container port of the router's pods. */
  readonly port: string;
  readonly path: string;
}

export interface PrometheusSpec {
  readonly address: /** A direct URL. Its query string, which may contain tokens, is sent with every request. */
    | { readonly kind: 'url'; readonly url: string }
    /** A Service that is queried with GET requests through the API server's service proxy. */
    | {
        readonly kind: 'service';
        readonly namespace: string;
        readonly name: string;
        readonly port: string;
        /** The protocol of the Service's port. If unset, it is HTTP. */
        readonly scheme?: 'https';
        /** The path and query string after the port, such as `/prefix?partial_response=false`. */
        readonly path?: string;
      };
  readonly headers: readonly (readonly [name: string, value: string])[];
  /** The CA certificates to trust instead of the system's, in PEM format. If null, the system's are used. */
  readonly ca: string | null;
  readonly login?: AuthSpec;
}
