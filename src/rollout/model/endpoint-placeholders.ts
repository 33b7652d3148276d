import type { Endpoint } from './endpoint.ts';
import { placeholdersIn } from './placeholders.ts';

type PlaceholderValues = Readonly<Record<string, string>>;

const replacePlaceholders = (
  text: string,
  values: PlaceholderValues,
  escapeValue: (value: string, name: string) => string,
): string =>
  placeholdersIn(text).reduceRight(
    (result, { name, from, to }) =>
      Object.hasOwn(values, name)
        ? `${result.slice(0, from)}${escapeValue(values[name] ?? '', name)}${result.slice(to)}`
        : result,
    text,
  );

/**
 * Fills in the placeholders of a URL. The `{{pods}}` regular expression gets explicit anchors, because the endpoint
 * might otherwise match part of a pod name.
 */
export const bindUrl = (url: string, values: PlaceholderValues): string =>
  replacePlaceholders(url, values, (value, name) => encodeURIComponent(name === 'pods' ? `^(${value})$` : value));

/**
 * Fills in the placeholders of a JSON path or a label selector. Values in a JSON path are escaped, because a dot would
 * start another key. Kubernetes names need no escaping in a selector.
 */
export const bindText = ({ kind }: Pick<Endpoint, 'kind'>, text: string, values: PlaceholderValues): string =>
  replacePlaceholders(text, values, (value) => (kind === 'web' ? value.replace(/[^\w-]/g, '\\$&') : value));

export const bindEndpoint = (endpoint: Endpoint, values: PlaceholderValues): Endpoint =>
  endpoint.kind === 'web'
    ? { ...endpoint, url: bindUrl(endpoint.url, values) }
    : { ...endpoint, labels: bindText(endpoint, endpoint.labels, values) };
