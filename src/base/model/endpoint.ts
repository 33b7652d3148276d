import { z } from 'zod';
import { type Infer, textSchema } from './schema.ts';

export const metricEndpointSchema = z.union([
  /**
   * A JSON endpoint at `https://…`, `http://…` or `service://…`, or at a path below the `web` input. The metric's
   * queries are paths into the JSON response.
   */
  z.object({ kind: z.literal('web'), url: textSchema }),
  /**
   * The cluster's External Metrics API. The metric's query is the name of an external metric, and `labels` is a label
   * selector.
   */
  z.object({ kind: z.literal('external'), labels: textSchema }),
]);
/** The source of a metric that is read directly, without a metrics provider. */
export type MetricEndpoint = Infer<typeof metricEndpointSchema>;

/**
 * The `web` input: the base URL for metrics that are read from a JSON endpoint. Credentials are sent only to URLs below
 * it.
 */
export interface WebSpec {
  /** The base URL, without a trailing slash. */
  readonly url: string;
  readonly headers: readonly (readonly [name: string, value: string])[];
  /** The CA certificate to trust, in PEM format. */
  readonly ca: string | null;
}

export interface ServiceAddress {
  readonly namespace: string;
  readonly name: string;
  readonly port: string;
  readonly scheme?: 'https';
  readonly path: string;
}

/** Parses `service://NAMESPACE/NAME:PORT/PATH`. Returns null if the URL has any other form. */
export const parseServiceAddress = (url: string): ServiceAddress | null => {
  const [, namespace, httpsPrefix, name = '', port = '', rest = ''] =
    /^service:\/\/([a-z0-9-]+)\/(https:)?([a-z0-9-]+):([a-z0-9-]+)([/?].*)?$/.exec(url) ?? [];
  if (namespace === undefined) return null;
  return { namespace, name, port, path: `/${rest.replace(/^\//, '')}`, ...(httpsPrefix && { scheme: 'https' }) };
};

/**
 * True if the URL's path contains `..`, a backslash or a control character. Such a path could leave the `web` base URL
 * or, through the Service proxy, reach the API server instead of the Service.
 */
export const hasPathTraversal = (url: string): boolean => /(?:\.|%2e){2}|\\|\p{Cc}/iu.test(url.replace(/\?.*/s, ''));

export const isUnderWebBaseUrl = (url: string, web: WebSpec): boolean =>
  url.startsWith(web.url) && /^(?:[/?]|$)/.test(url.slice(web.url.length));

/**
 * Resolves a path against the `web` base URL, and returns an absolute URL unchanged. Returns null for a path if `web`
 * is not set.
 */
export const resolveWebUrl = (url: string, web: WebSpec | undefined): string | null => {
  if (!url.startsWith('/')) return url;
  return web === undefined ? null : `${web.url}${url}`;
};
