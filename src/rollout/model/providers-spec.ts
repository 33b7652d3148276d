import type { AuthSpec } from './auth-spec.ts';
import type { Buckets } from './buckets.ts';
import type { WebSpec } from './endpoint.ts';

/** Where metrics come from. All null only when there are no metrics. */
export interface SourcesSpec {
  readonly prometheus: PrometheusSpec | null;
  /** The pods' own metrics. */
  readonly scrape: ScrapeSpec | null;
  /** `scrape: off`: pods are not read beside the store either. */
  readonly scrapeOff?: true;
  /** The metrics of the router's pods: those behind a Service. */
  readonly scrapeRouter: RouterScrapeSpec | null;
  /** A store of counts by time bucket; absent: none. */
  readonly store?: ProviderSpec;
  readonly web?: WebSpec;
}

/** It is reached as Prometheus is. */
export interface ProviderSpec extends PrometheusSpec, Buckets {
  readonly name: string;
  readonly settings: Readonly<Record<string, string>>;
  /** A query has `{{target-group}}`. */
  readonly readsTargetGroups?: true;
}

export type ScrapeSpec =
  /** By the usual annotations `prometheus.io/port`, `prometheus.io/path` and `prometheus.io/scheme`. */
  | { readonly kind: 'auto' }
  /** A number, or the name of a container port. */
  | { readonly kind: 'port'; readonly port: string; readonly path: string };

export interface RouterScrapeSpec {
  readonly namespace: string;
  readonly service: string;
  /** A number, or the name of a container port of its pods. */
  readonly port: string;
  readonly path: string;
}

export interface PrometheusSpec {
  readonly address: /** Its query, which may hold tokens, goes with each request. */
    | { readonly kind: 'url'; readonly url: string }
    /** GET through the API server's service proxy. */
    | {
        readonly kind: 'service';
        readonly namespace: string;
        readonly name: string;
        readonly port: string;
        /** What it speaks; absent: http. */
        readonly scheme?: 'https';
        /** What follows the port, such as `/prefix?partial_response=false`. */
        readonly path?: string;
      };
  readonly headers: readonly (readonly [name: string, value: string])[];
  /** PEM */
  readonly ca: string | null;
  readonly login?: AuthSpec;
}
