import { hasPathTraversal, isUnderWebBaseUrl, parseServiceAddress, type WebSpec } from '../../base/model/endpoint.ts';
import type { ConfiguredMetric } from '../../base/model/metric-spec.ts';
import type { ProvidersSpec } from '../../base/model/providers-spec.ts';
import { API_SERVER_CONSUMED_HEADER, readCaCertificates } from '../providers/prometheus.ts';
import { sendsCredentialsUnencrypted } from '../providers/prometheus-address.ts';
import { readHeadersInput } from '../providers/prometheus-headers.ts';
import { type ConfigReader, getScalarInput, locateInput } from '../reader/fields.ts';
import { quoteUserValue } from '../text/words.ts';

const SECRET_PARAMETER = /[?&](?:[\w-]*(?:token|secret|password|signature|api[-_]?key)|auth|pass|sig)=/i;

/**
 * Explains why a metric's URL is invalid, or returns null. The message never quotes the URL, which may hold
 * credentials.
 */
export const findMetricUrlProblem = (url: string): string | null => {
  if (/^\w+:\/\/[^/?]*@/.test(url) || SECRET_PARAMETER.test(url))
    return 'The URL must not contain credentials, because it is saved with the rollout. Pass them in `web-headers`';
  const isSupportedUrl = parseServiceAddress(url) !== null || (/^https?:\/\/[^/]/i.test(url) && URL.canParse(url));
  if (!isSupportedUrl) return 'Invalid URL. Use `https://…`, `http://…` or `service://NAMESPACE/NAME:PORT/PATH`';
  return hasPathTraversal(url) || url.includes('#')
    ? 'The URL must not contain `..`, `\\` or `#`. Use the resolved path'
    : null;
};

/**
 * Reads the `web`, `web-headers` and `web-ca` inputs. Returns an empty object if `web` is unset or any of them is
 * invalid.
 */
export const readWebMetricsInputs = (reader: ConfigReader): Pick<ProvidersSpec, 'webEndpoint'> => {
  const { report } = reader;
  const [address, headersTree, caTree] = [
    getScalarInput(reader, 'web'),
    getScalarInput(reader, 'web-headers'),
    getScalarInput(reader, 'web-ca'),
  ];
  const headers = headersTree === null ? [] : readHeadersInput(headersTree, report);
  const ca = caTree === null ? null : readCaCertificates(caTree, report);
  if (address === null) {
    for (const tree of [headersTree, caTree])
      if (tree !== null) report(tree.place, 'This input requires `web`. Add `web: https://HOST`');
    return {};
  }
  const url = address.text.trim().replace(/\/+$/, '');
  const isDroppedByProxy =
    parseServiceAddress(url) !== null &&
    (ca !== null || headers?.some(([name]) => API_SERVER_CONSUMED_HEADER.test(name)));
  const errors: string[] = [];
  const urlProblem = findMetricUrlProblem(url);
  if (urlProblem !== null) errors.push(urlProblem);
  if (/[?{]/.test(url))
    errors.push("`web` cannot contain query parameters or placeholders. Put them in the metric's `url`");
  if (isDroppedByProxy)
    errors.push(
      'The API server proxies `service://` requests and does not forward `web-ca` or `Authorization`. Use another header, or an `https://…` URL',
    );
  for (const message of errors) report(address.place, message);
  if (errors.length > 0 || headers === null || (caTree !== null && ca === null)) return {};
  if (sendsCredentialsUnencrypted(url, headers))
    reader.warn('credentials-over-http', 'Credentials are sent to `web` unencrypted, over `http://`');
  return { webEndpoint: { url, headers, ca } };
};

/**
 * Shortens each metric `url` that starts with the `web` input's base URL to a path. A job that resumes the rollout can
 * then tell from the saved metric that it needs the `web` input too.
 */
export const relativiseMetricUrls = (
  reader: ConfigReader,
  metrics: readonly ConfiguredMetric[],
  web: WebSpec | undefined,
): readonly ConfiguredMetric[] => {
  const relativeMetrics = metrics.map((metric): ConfiguredMetric => {
    const { metricEndpoint } = metric;
    return metricEndpoint?.kind === 'web' && web !== undefined && metricEndpoint.url.startsWith(`${web.url}/`)
      ? { ...metric, metricEndpoint: { ...metricEndpoint, url: metricEndpoint.url.slice(web.url.length) } }
      : metric;
  });
  const metricNeedingWeb = relativeMetrics.find(
    ({ metricEndpoint }) =>
      metricEndpoint?.kind === 'web' &&
      (metricEndpoint.url.startsWith('/') || (web && isUnderWebBaseUrl(metricEndpoint.url, web))),
  );
  if (metricNeedingWeb !== undefined && reader.getInput('web') === null)
    reader.report(
      locateInput(reader, 'web'),
      `\`web\` is missing, and the \`url\` of metric ${quoteUserValue(metricNeedingWeb.name)} is only a path. Add \`web: https://HOST\`, or use a full URL`,
    );
  if (metricNeedingWeb === undefined && web !== undefined)
    reader.warn('web-unused', "`web` is unused, because no metric's `url` is under it");
  return relativeMetrics;
};
