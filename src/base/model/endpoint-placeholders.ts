import type { MetricEndpoint } from './endpoint.ts';
import { findPlaceholders } from './placeholders.ts';

type PlaceholderValues = Readonly<Record<string, string>>;

const replacePlaceholders = (
  text: string,
  values: PlaceholderValues,
  escapeValue: (value: string, name: string) => string,
): string => {
  let result = text;
  // The last placeholder is replaced first, so that the offsets of the earlier ones stay valid.
  for (const { name, startOffset, endOffset } of findPlaceholders(text).toReversed()) {
    if (!Object.hasOwn(values, name)) continue;
    result = `${result.slice(0, startOffset)}${escapeValue(values[name] ?? '', name)}${result.slice(endOffset)}`;
  }
  return result;
};

/**
 * Fills in the placeholders of a URL. The `{{pods}}` regular expression gets explicit anchors, because the endpoint
 * might otherwise match part of a pod name.
 */
export const bindUrlPlaceholders = (url: string, values: PlaceholderValues): string =>
  replacePlaceholders(url, values, (value, name) => encodeURIComponent(name === 'pods' ? `^(${value})$` : value));

/**
 * Fills in the placeholders of a JSON path or a label selector. Values in a JSON path are escaped, because a dot would
 * start another key. Kubernetes names need no escaping in a selector.
 */
export const bindEndpointQueryPlaceholders = (
  { kind }: Pick<MetricEndpoint, 'kind'>,
  text: string,
  values: PlaceholderValues,
): string => replacePlaceholders(text, values, (value) => (kind === 'web' ? value.replace(/[^\w-]/g, '\\$&') : value));

export const bindEndpointPlaceholders = (endpoint: MetricEndpoint, values: PlaceholderValues): MetricEndpoint =>
  endpoint.kind === 'web'
    ? { ...endpoint, url: bindUrlPlaceholders(endpoint.url, values) }
    : { ...endpoint, labels: bindEndpointQueryPlaceholders(endpoint, endpoint.labels, values) };
