import { z } from 'zod';
import { type Infer, text } from './schema.ts';

export const endpointSchema = z.union([
  /** `https://…`, `service://…`, or a path below the input `web`. The metric's queries are paths into its JSON. */
  z.object({ kind: z.literal('web'), url: text }),
  /** The cluster's External Metrics API. The metric's query is a name there; `labels` is a label selector. */
  z.object({ kind: z.literal('external'), labels: text }),
]);
/** Where a metric is read that needs no provider. */
export type Endpoint = Infer<typeof endpointSchema>;

/** The one web address that gets credentials. */
export interface WebSpec {
  /** Without a slash at its end. */
  readonly url: string;
  readonly headers: readonly (readonly [name: string, value: string])[];
  /** PEM */
  readonly ca: string | null;
}

export interface ServiceAddress {
  readonly namespace: string;
  readonly name: string;
  readonly port: string;
  readonly scheme?: 'https';
  readonly path: string;
}

/** null: it is no `service://NAMESPACE/NAME:PORT/PATH`. */
export const serviceAddress = (url: string): ServiceAddress | null => {
  const [, namespace, secure, name = '', port = '', rest = ''] =
    /^service:\/\/([a-z0-9-]+)\/(https:)?([a-z0-9-]+):([a-z0-9-]+)([/?].*)?$/.exec(url) ?? [];
  if (namespace === undefined) return null;
  return { namespace, name, port, path: `/${rest.replace(/^\//, '')}`, ...(secure && { scheme: 'https' }) };
};

/** Whether its path could escape its prefix: out of `web`, or from a Service to the API server itself. */
export const climbs = (url: string): boolean => /(?:\.|%2e){2}|\\|\p{Cc}/iu.test(url.replace(/\?.*/s, ''));

export const isBelow = (url: string, web: WebSpec): boolean =>
  url.startsWith(web.url) && /^(?:[/?]|$)/.test(url.slice(web.url.length));

/** null: it is a path, and there is no `web`. */
export const wholeUrl = (url: string, web: WebSpec | undefined): string | null => {
  if (!url.startsWith('/')) return url;
  return web === undefined ? null : `${web.url}${url}`;
};
