// Converts the settings for reaching a metrics provider: its address, headers and TLS verification.
import type { SourceField } from '../read/field.ts';
import { Row, toActionsExpression } from '../row.ts';

const IN_CLUSTER_URL_PATTERN =
  /^(https?):\/\/([a-z0-9-]+)\.([a-z0-9-]+)(\.svc(?:\.[a-z0-9.-]*)?)?(?::(\d+))?(\/[\w./:-]*)?$/;
/**
 * Matches a top-level domain. This distinguishes a public host such as `example.com` from a Service host such as
 * `prometheus.monitoring`.
 */
const TOP_LEVEL_DOMAIN_PATTERN = /^(?:com|net|org|io|local|internal|cloud|[a-z]{2})$/;

/**
 * Converts an in-cluster URL to a `service://` address, and keeps a public URL unchanged. Returns null for a loopback
 * address, a host without a namespace, or a URL with credentials or parameters.
 */
export const toRunnerReachableUrl = (address: string): string | null => {
  const [, scheme, name, namespace = '', svc, port, path = ''] = IN_CLUSTER_URL_PATTERN.exec(address) ?? [];
  if (name === undefined || (svc === undefined && TOP_LEVEL_DOMAIN_PATTERN.test(namespace)))
    return /^https?:\/\/(?!127\.)[\w-]+(?:\.[\w-]+)+(?::\d+)?(?:\/[\w./:-]*)?$/.test(address) ? address : null;
  const service = scheme === 'https' ? `https:${name}:${port ?? 443}` : `${name}:${port ?? 80}`;
  return `service://${namespace}/${service}${path.replace(/\/$/, '')}`;
};

export const convertAddress = (field: SourceField, address: string = field.text()): Row => {
  const prometheus = toRunnerReachableUrl(address);
  if (prometheus !== null) return Row.config(field, { prometheus });
  const why = /[@?]/.test(address)
    ? 'The URL may contain credentials'
    : 'The sources do not show how a runner can reach Prometheus';
  const text = `${why}. Create the secret \`PROMETHEUS_URL\` with \`https://…\` or \`service://NAMESPACE/NAME:PORT\`.`;
  return { ...Row.manual(field, text), addedInputs: { prometheus: toActionsExpression('secrets.PROMETHEUS_URL') } };
};

export const buildHeadersRow = (field: SourceField): Row => ({
  ...Row.manual(
    field,
    'Create the secret `PROMETHEUS_HEADERS` with one `Name: value` per line. The API server does not forward `Authorization`, so that header needs an `https://` URL that the runner can reach.',
  ),
  addedInputs: { 'prometheus-headers': toActionsExpression('secrets.PROMETHEUS_HEADERS') },
});

/**
 * Builds the migration report row for a setting that disables TLS verification for Prometheus. This action always
 * verifies certificates.
 */
export const convertSkipTls = (field: SourceField): readonly Row[] => {
  if (!field.isSet()) return [];
  if (!field.isTrue()) return [Row.converted(field, 'Disabled.')];
  return [Row.manual(field, 'TLS certificates are always verified. Put a private CA in `prometheus-ca`.')];
};
