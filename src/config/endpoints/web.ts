import { atInput } from '../../findings/position.ts';
import { climbs, isBelow, serviceAddress, type WebSpec } from '../../rollout/model/endpoint.ts';
import type { SourcesSpec } from '../../rollout/model/providers-spec.ts';
import type { AskedMetric } from '../../rollout/model/spec.ts';
import { KEPT, readCertificates } from '../providers/prometheus.ts';
import { goesInClear } from '../providers/prometheus-address.ts';
import { readHeaders } from '../providers/prometheus-headers.ts';
import { type Reading, scalarOf } from '../text/fields.ts';
import { quote } from '../text/words.ts';

const SECRET_PARAMETER = /[?&](?:[\w-]*(?:token|secret|password|signature|api[-_]?key)|auth|pass|sig)=/i;

/** Why a URL is invalid. The URL is never quoted. */
export const urlProblem = (url: string): string | null => {
  if (/^\w+:\/\/[^/?]*@/.test(url) || SECRET_PARAMETER.test(url))
    return 'The URL must not contain credentials, because it is saved with the rollout. Pass them in `web-headers`';
  const isKnown = serviceAddress(url) !== null || (/^https?:\/\/[^/]/i.test(url) && URL.canParse(url));
  if (!isKnown) return 'Invalid URL. Use `https://…`, `http://…` or `service://NAMESPACE/NAME:PORT/PATH`';
  return climbs(url) || url.includes('#') ? 'The URL must not contain `..`, `\\` or `#`. Use the resolved path' : null;
};

/** Nothing, where it is not given or something of it is wrong and reported. */
export const readWeb = (reading: Reading): Pick<SourcesSpec, 'web'> => {
  const { report } = reading;
  const [address, headersTree, caTree] = [
    scalarOf(reading, 'web'),
    scalarOf(reading, 'web-headers'),
    scalarOf(reading, 'web-ca'),
  ];
  const headers = headersTree === null ? [] : readHeaders(headersTree, report);
  const ca = caTree === null ? null : readCertificates(caTree, report);
  if (address === null) {
    for (const tree of [headersTree, caTree])
      if (tree !== null) report(tree.place, 'This input requires `web`. Add `web: https://HOST`');
    return {};
  }
  const url = address.text.trim().replace(/\/+$/, '');
  const isLost = serviceAddress(url) !== null && (ca !== null || headers?.some(([name]) => KEPT.test(name)));
  const wrong = [
    urlProblem(url),
    /[?{]/.test(url) && "`web` cannot contain query parameters or placeholders. Put them in the metric's `url`",
    isLost &&
      'The API server proxies `service://` requests and does not forward `web-ca` or `Authorization`. Use another header, or an `https://…` URL',
  ].filter((message) => typeof message === 'string');
  for (const message of wrong) report(address.place, message);
  if (wrong.length > 0 || headers === null || (caTree !== null && ca === null)) return {};
  if (goesInClear(url, headers))
    reading.warn('credentials-over-http', 'Credentials are sent to `web` unencrypted, over `http://`');
  return { web: { url, headers, ca } };
};

/** Each `url` below `web` as a path: so a job that resumes the rollout knows that it needs `web` too. */
export const belowWeb = (
  reading: Reading,
  metrics: readonly AskedMetric[],
  web: WebSpec | undefined,
): readonly AskedMetric[] => {
  const all = metrics.map((metric): AskedMetric => {
    const { endpoint } = metric;
    return endpoint?.kind === 'web' && web !== undefined && endpoint.url.startsWith(`${web.url}/`)
      ? { ...metric, endpoint: { ...endpoint, url: endpoint.url.slice(web.url.length) } }
      : metric;
  });
  const below = all.find(
    ({ endpoint }) => endpoint?.kind === 'web' && (endpoint.url.startsWith('/') || (web && isBelow(endpoint.url, web))),
  );
  if (below !== undefined && reading.given('web') === null)
    reading.report(
      atInput('web'),
      `\`web\` is missing, and the \`url\` of metric ${quote(below.name)} is only a path. Add \`web: https://HOST\`, or use a full URL`,
    );
  if (below === undefined && web !== undefined)
    reading.warn('web-unused', "`web` is unused, because no metric's `url` is under it");
  return all;
};
