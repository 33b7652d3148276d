// Parses the inputs for generated load: `load`, `load-headers` and `load-url`.

import {
  isSafeHttpMethod,
  LOAD_METHODS,
  type LoadMethod,
  type LoadRequest,
  type LoadSpec,
  MAX_LOAD_RATE,
  MAX_LOAD_REQUESTS,
  sumRequestRates,
} from '../../base/model/load.ts';
import type { Spec } from '../../base/model/spec.ts';
import { isSafePodProxyPath } from '../../base/util/pod-path.ts';
import { LOAD_KEYS } from '../inputs/config-file-shape.ts';
import { API_SERVER_CONSUMED_HEADER } from '../providers/prometheus.ts';
import { sendsCredentialsUnencrypted } from '../providers/prometheus-address.ts';
import { readHeadersInput } from '../providers/prometheus-headers.ts';
import { hasMisspeltKey, reportUnknownKeys } from '../reader/entry-keys.ts';
import {
  type ConfigReader,
  getScalarField,
  getScalarInput,
  getValidInput,
  isInputCertainlyUnset,
} from '../reader/fields.ts';
import { MS_PER_SECOND } from '../text/durations.ts';
import { findMapEntry, type MapTree, type ScalarTree } from '../text/tree.ts';
import { quoteUserValue, suggestClosestName } from '../text/words.ts';
import { readCheckTimeout, readExpectedStatusCode, readPortAndScheme } from './checks.ts';

/** The requests per second that are divided among the `load` entries without a `rate`. */
const DEFAULT_TOTAL_RATE = 5;

const readLoadMethod = (node: ScalarTree | null, { report }: ConfigReader): LoadMethod => {
  const text = node?.text.trim() ?? 'GET';
  const method = LOAD_METHODS.find((candidate) => candidate === text);
  if (node !== null && method === undefined)
    report(node.place, `Unsupported method ${quoteUserValue(node.text)}${suggestClosestName(text, LOAD_METHODS)}`);
  return method ?? 'POST';
};

/**
 * Explains why a `load` path is invalid, or returns null. The message does not quote the path, which may be a URL with
 * credentials.
 */
const findLoadPathProblem = (path: string): string | null => {
  if (/^https?:/i.test(path))
    return '`path` cannot be a URL. Use only its path, and set `load-url` to send it to that host';
  return isSafePodProxyPath(path)
    ? null
    : '`path` is not an HTTP path such as `/api/orders?limit=1`. Percent-encode special characters, and write a method as `{ path: /cart, method: POST }`';
};

const readLoadRequest = (tree: MapTree, defaultRate: number, reader: ConfigReader): LoadRequest => {
  const { report } = reader;
  const getScalar = (key: string): ScalarTree | null => getScalarField(reader, tree, key);
  const getNumber = (key: string): number | null => {
    const value = getScalar(key)?.value;
    return typeof value === 'number' ? value : null;
  };
  reportUnknownKeys(tree, LOAD_KEYS, report);
  const [path, body, method] = [getScalar('path'), getScalar('body'), readLoadMethod(getScalar('method'), reader)];
  if (findMapEntry(tree, 'path') === null && !hasMisspeltKey(tree, ['path'], LOAD_KEYS))
    report(tree.place, 'A request needs `path`');
  const problem = path === null ? null : findLoadPathProblem(path.text.trim());
  if (path !== null && problem !== null) report(path.place, problem);
  if (body !== null && isSafeHttpMethod(method))
    report(body.place, `\`body\` is the request body, which ${method} does not have. Remove it, or set \`method\``);
  return {
    method,
    path: path?.text.trim() ?? '/',
    ...readPortAndScheme(getScalar('port'), reader),
    body: body?.text ?? null,
    requestsPerSecond: getNumber('rate') ?? defaultRate,
    expectedStatus: readExpectedStatusCode(getScalar('status'), reader),
    timeoutMs: readCheckTimeout(getScalar('within'), MS_PER_SECOND, 30 * MS_PER_SECOND, reader) ?? 5 * MS_PER_SECOND,
    minResponseBytes: getNumber('min-size'),
    comparesLatency: getScalar('latency')?.value !== false,
  };
};

/** Reads `load-url`. Error messages never quote the URL, which may hold credentials. */
const readLoadUrl = (node: ScalarTree, reader: ConfigReader): string => {
  const url = node.text.trim().replace(/\/+$/, '');
  if (!/^https?:\/\/[^/@?#\s]+(?:\/[^?#\s]*)?$/i.test(url) || !URL.canParse(url)) {
    reader.report(
      node.place,
      'Invalid URL. Use `https://HOST` without a query, and pass credentials in `load-headers`',
    );
    return '';
  }
  if (isInputCertainlyUnset(reader, 'preview'))
    reader.report(
      node.place,
      '`load-url` needs `preview` to address the new version. Add `preview: header x-canary=always`, or remove `load-url`',
    );
  return url;
};

const readLoadHeaders = (reader: ConfigReader, url: string | null): LoadSpec['headers'] => {
  const node = getScalarInput(reader, 'load-headers');
  const headers = node === null ? [] : (readHeadersInput(node, reader.report) ?? []);
  if (
    node !== null &&
    url === null &&
    headers.some(([name]) => API_SERVER_CONSUMED_HEADER.test(name) || /^host$/i.test(name))
  )
    reader.report(
      node.place,
      'The API server does not forward `Authorization`, `Host` or impersonation headers to pods. Use another header, or set `load-url`',
    );
  if (url !== null && sendsCredentialsUnencrypted(url, headers))
    reader.warn('credentials-over-http', 'Credentials are sent to `load-url` unencrypted, over `http://`');
  return headers;
};

export const readLoadSpec = (reader: ConfigReader): Pick<Spec, 'load'> => {
  const { report } = reader;
  const [tree, address] = [getValidInput(reader, 'load'), getScalarInput(reader, 'load-url')];
  if (isInputCertainlyUnset(reader, 'load'))
    for (const node of [address, getScalarInput(reader, 'load-headers')])
      if (node !== null) report(node.place, 'This input requires `load`. Add the requests to send, such as `load: /`');
  if (tree?.kind !== 'list') return {};
  const entries = tree.items.filter((item) => item.kind === 'map');
  if (entries.length > MAX_LOAD_REQUESTS)
    report(tree.place, `Too many requests (${entries.length}). The maximum is ${MAX_LOAD_REQUESTS}`);
  const entriesWithoutRate = entries.filter((entry) => findMapEntry(entry, 'rate') === null).length;
  const defaultRate = Math.max(1, Math.floor(DEFAULT_TOTAL_RATE / Math.max(1, entriesWithoutRate)));
  const requests = entries.map((entry) => readLoadRequest(entry, defaultRate, reader));
  const url = address === null ? null : readLoadUrl(address, reader);
  // A `load` entry with an invalid `rate` is left out of the total request rate. It already has an error, and its
  // fallback rate could cause a second one for exceeding the maximum.
  const isRateInvalid = entries.map(
    (entry) => findMapEntry(entry, 'rate') !== null && getScalarField(reader, entry, 'rate') === null,
  );
  const rate = sumRequestRates(requests.filter((_request, index) => !isRateInvalid[index]));
  const maxRate = MAX_LOAD_RATE[url === null ? 'proxy' : 'url'];
  if (rate > maxRate)
    report(
      tree.place,
      `The rates add up to ${rate} requests/s for each version. The maximum ${url === null ? 'through the API server ' : ''}is ${maxRate}. Lower \`rate\`, or run a load test as a Job in \`checks\``,
    );
  return { load: { requests, headers: readLoadHeaders(reader, url), url } };
};
