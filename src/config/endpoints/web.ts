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

/** Why an address is refused; it is never quoted. */
export const urlProblem = (url: string): string | null => {
  if (/^\w+:\/\/[^/?]*@/.test(url) || SECRET_PARAMETER.test(url))
    return 'the address must not hold a user, password or token, because addresses are saved with the rollout; give them as `web-headers`';
  const isKnown = serviceAddress(url) !== null || (/^https?:\/\/[^/]/i.test(url) && URL.canParse(url));
  if (!isKnown) return 'this is no address; write `https://…`, `http://…` or `service://NAMESPACE/NAME:PORT/PATH`';
  return climbs(url) || url.includes('#') ? 'the address must have no `..`, `\\` or `#`; write the path itself' : null;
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
      if (tree !== null) report(tree.place, 'say which address this is for: add `web: https://HOST`');
    return {};
  }
  const url = address.text.trim().replace(/\/+$/, '');
  const isLost = serviceAddress(url) !== null && (ca !== null || headers?.some(([name]) => KEPT.test(name)));
  const wrong = [
    urlProblem(url),
    /[?{]/.test(url) && 'parameters and placeholders belong into the `url` of a metric',
    isLost &&
      'with `service://` the API server makes the request, and neither `web-ca` nor `Authorization` is passed on; use another header, or `https://…`',
  ].filter((message) => typeof message === 'string');
  for (const message of wrong) report(address.place, message);
  if (wrong.length > 0 || headers === null || (caTree !== null && ca === null)) return {};
  if (goesInClear(url, headers))
    reading.warn('credentials-over-http', 'credentials go to `web` over plain `http://`, readable on the way');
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
      `\`web\` is missing: the \`url\` of metric ${quote(below.name)} is a path; add \`web: https://HOST\`, or write the whole address`,
    );
  if (below === undefined && web !== undefined)
    reading.warn('web-unused', '`web` is not used: no metric has a `url` below it');
  return all;
};
