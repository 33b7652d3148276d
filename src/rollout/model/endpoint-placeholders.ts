import type { Endpoint } from './endpoint.ts';
import { placeholdersIn } from './placeholders.ts';

type Values = Readonly<Record<string, string>>;

const filled = (text: string, values: Values, written: (value: string, name: string) => string): string =>
  placeholdersIn(text).reduceRight(
    (rest, { name, from, to }) =>
      Object.hasOwn(values, name)
        ? `${rest.slice(0, from)}${written(values[name] ?? '', name)}${rest.slice(to)}`
        : rest,
    text,
  );

/** Nobody knows whether the endpoint matches a pattern against whole names: so the pattern says it. */
export const bindUrl = (url: string, values: Values): string =>
  filled(url, values, (value, name) => encodeURIComponent(name === 'pods' ? `^(${value})$` : value));

/** In a path into JSON the dot of a name would begin another key. Names of Kubernetes are plain words in a selector. */
export const bindText = ({ kind }: Pick<Endpoint, 'kind'>, text: string, values: Values): string =>
  filled(text, values, (value) => (kind === 'web' ? value.replace(/[^\w-]/g, '\\$&') : value));

export const bindEndpoint = (endpoint: Endpoint, values: Values): Endpoint =>
  endpoint.kind === 'web'
    ? { ...endpoint, url: bindUrl(endpoint.url, values) }
    : { ...endpoint, labels: bindText(endpoint, endpoint.labels, values) };
