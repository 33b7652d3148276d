// Parses `load`, `load-headers` and `load-url`.
import {
  isSafeMethod,
  LOAD_METHODS,
  type LoadMethod,
  type LoadRequest,
  type LoadSpec,
  MOST_LOAD_RATE,
  MOST_LOAD_REQUESTS,
  totalRate,
} from '../../rollout/model/load.ts';
import type { Spec } from '../../rollout/model/spec.ts';
import { isPodPath } from '../../util/pod-path.ts';
import { LOAD_KEYS } from '../inputs/config-file-shape.ts';
import { isMisspelt } from '../metrics/metric-fields.ts';
import { reportKeys } from '../metrics/metrics.ts';
import { KEPT } from '../providers/prometheus.ts';
import { goesInClear } from '../providers/prometheus-address.ts';
import { readHeaders } from '../providers/prometheus-headers.ts';
import { SECOND } from '../text/durations.ts';
import { type Reading, scalarOf, soundOf } from '../text/fields.ts';
import { entryOf, type MapTree, type ScalarTree } from '../text/tree.ts';
import { quote, suggestion } from '../text/words.ts';
import { portOf, statusOf, withinOf } from './checks.ts';

/** Entries without `rate` share this. */
const DEFAULT_RATE = 5;

const methodOf = (given: ScalarTree | null, { report }: Reading): LoadMethod => {
  const text = given?.text.trim().toUpperCase() ?? 'GET';
  const method = LOAD_METHODS.find((one) => one === text);
  if (given !== null && method === undefined)
    report(given.place, `Unsupported method ${quote(given.text)}${suggestion(text, LOAD_METHODS)}`);
  return method ?? 'POST';
};

/** A wrong path is not quoted: it may be a URL with credentials. */
const pathProblem = (path: string): string | null => {
  if (/^https?:/i.test(path))
    return '`path` cannot be a URL. Use only its path, and set `load-url` to send it to that host';
  return isPodPath(path)
    ? null
    : '`path` is not an HTTP path such as `/api/orders?limit=1`. Percent-encode special characters';
};

const readRequest = (tree: MapTree, defaultRate: number, reading: Reading): LoadRequest => {
  const { report } = reading;
  const scalar = (key: string): ScalarTree | null => {
    const value = entryOf(tree, key)?.value;
    return value?.kind === 'scalar' && !reading.broken(value.place.path) ? value : null;
  };
  const number = (key: string): number | null => {
    const value = scalar(key)?.value;
    return typeof value === 'number' ? value : null;
  };
  reportKeys(tree, 'load', LOAD_KEYS, report);
  const [path, body, method] = [scalar('path'), scalar('body'), methodOf(scalar('method'), reading)];
  if (entryOf(tree, 'path') === null && !isMisspelt(tree, ['path'], LOAD_KEYS))
    report(tree.place, 'A request needs `path`');
  const problem = path === null ? null : pathProblem(path.text.trim());
  if (path !== null && problem !== null) report(path.place, problem);
  if (body !== null && isSafeMethod(method))
    report(body.place, `\`body\` is the request body, which ${method} does not have. Remove it, or set \`method\``);
  return {
    method,
    path: path?.text.trim() ?? '/',
    ...portOf(scalar('port'), reading),
    body: body?.text ?? null,
    rate: number('rate') ?? defaultRate,
    status: statusOf(scalar('status'), reading),
    withinMs: withinOf(scalar('within'), SECOND, 30 * SECOND, reading) ?? 5 * SECOND,
    minSize: number('min-size'),
    comparesLatency: scalar('latency')?.value !== false,
  };
};

/** The URL is never quoted. */
const readUrl = (given: ScalarTree, reading: Reading): string => {
  const url = given.text.trim().replace(/\/+$/, '');
  if (!/^https?:\/\/[^/@?#\s]+(?:\/[^?#\s]*)?$/i.test(url) || !URL.canParse(url)) {
    reading.report(
      given.place,
      'Invalid URL. Use `https://HOST` without a query, and pass credentials in `load-headers`',
    );
    return '';
  }
  if (reading.given('preview') === null && !reading.unread('preview'))
    reading.report(
      given.place,
      '`load-url` needs `preview` to address the new version. Add `preview: header x-canary=always`, or remove `load-url`',
    );
  return url;
};

const headersOf = (reading: Reading, url: string | null): LoadSpec['headers'] => {
  const given = scalarOf(reading, 'load-headers');
  const headers = given === null ? [] : (readHeaders(given, reading.report) ?? []);
  if (given !== null && url === null && headers.some(([name]) => KEPT.test(name) || /^host$/i.test(name)))
    reading.report(
      given.place,
      'The API server does not forward `Authorization`, `Host` or impersonation headers to pods. Use another header, or set `load-url`',
    );
  if (url !== null && goesInClear(url, headers))
    reading.warn('credentials-over-http', 'Credentials are sent to `load-url` unencrypted, over `http://`');
  return headers;
};

export const readLoad = (reading: Reading): Pick<Spec, 'load'> => {
  const { report } = reading;
  const [tree, address] = [soundOf(reading, 'load'), scalarOf(reading, 'load-url')];
  if (reading.given('load') === null && !reading.unread('load'))
    for (const given of [address, scalarOf(reading, 'load-headers')])
      if (given !== null)
        report(given.place, 'This input requires `load`. Add the requests to send, such as `load: /`');
  if (tree?.kind !== 'list') return {};
  const entries = tree.items.filter((item) => item.kind === 'map');
  if (entries.length > MOST_LOAD_REQUESTS)
    report(tree.place, `Too many requests (${entries.length}). The maximum is ${MOST_LOAD_REQUESTS}`);
  const unrated = entries.filter((one) => entryOf(one, 'rate') === null).length;
  // An entry whose `rate` is invalid falls back to this too.
  const defaultRate = unrated === 0 ? 1 : Math.max(1, Math.floor(DEFAULT_RATE / unrated));
  const requests = entries.map((one) => readRequest(one, defaultRate, reading));
  const url = address === null ? null : readUrl(address, reading);
  const [rate, most] = [totalRate(requests), MOST_LOAD_RATE[url === null ? 'proxy' : 'url']];
  if (rate > most)
    report(
      tree.place,
      `The rates add up to ${rate} requests/s for each version. The maximum ${url === null ? 'through the API server ' : ''}is ${most}. Lower \`rate\`, or run a load test as a Job in \`checks\``,
    );
  return { load: { requests, headers: headersOf(reading, url), url } };
};
