// Sends one HTTP request to a metrics vendor, and classifies its errors.

import type { ProviderSpec } from '../../../base/model/providers-spec.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import type {
  BucketCountRow,
  CountProvider,
  ProviderQueryError,
  ProviderQueryRange,
  ProviderRequest,
} from '../../../base/ports/count-provider.ts';
import type { Http, HttpResult } from '../../../base/ports/http.ts';
import { type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import { extractResponseErrorText } from '../prometheus/error-text.ts';
import { createProviderSecretRedactor, getProviderBaseUrl } from '../prometheus/query.ts';
import type { QueryProblem } from '../prometheus/response.ts';
import { toHttpResult } from '../proxied-result.ts';

/**
 * The timeout for one request to a vendor. It expires before the timeout of the whole poll, so that the user sees an
 * error that names the vendor.
 */
const TIMEOUT_MS: Ms = 9_500;

export interface VendorRequestOptions {
  readonly vendor: CountProvider;
  readonly spec: ProviderSpec;
  readonly http: Http;
  readonly cluster: Pick<Cluster, 'proxy' | 'list'>;
}

export interface ProviderProblem extends Omit<QueryProblem, 'code'> {
  readonly code: QueryProblem['code'] | 'metric-not-found';
}

type RowsResult = Result<readonly BucketCountRow[], ProviderProblem>;

const createProviderProblem = (
  code: ProviderProblem['code'],
  message: string,
  retryAfterMs: Ms | null = null,
): RowsResult => problem({ code, message, retryAfterMs });

const PROBLEM_BY_ERROR_KIND: Readonly<
  Record<ProviderQueryError['kind'], readonly [code: ProviderProblem['code'], state: string]>
> = {
  partial: ['metrics-unreachable', 'returned a partial response'],
  invalid: ['metric-invalid', 'rejected the query'],
  'not-found': ['metric-not-found', 'could not find the metric'],
  denied: ['metrics-unreachable', 'rejected the credentials'],
  limited: ['metrics-unreachable', 'is rate limiting requests'],
};

const toVendorProblem = (
  { title }: CountProvider,
  kind: ProviderQueryError['kind'],
  detail: string,
  retryAfterMs: Ms | null = null,
): RowsResult =>
  createProviderProblem(
    PROBLEM_BY_ERROR_KIND[kind][0],
    `${title} ${PROBLEM_BY_ERROR_KIND[kind][1]}${detail}`,
    retryAfterMs,
  );

/**
 * Sends one request to the vendor and parses its rows. The promise never rejects. The vendor's error text is redacted
 * and cut to one line.
 */
export const fetchVendorRows = async (
  options: VendorRequestOptions,
  range: ProviderQueryRange,
  signal: AbortSignal,
): Promise<RowsResult> => {
  const { vendor, spec } = options;
  const redact = createProviderSecretRedactor(spec);
  const response = await sendVendorHttpRequest(options, vendor.buildRequest(range), signal);
  if (response.kind === 'unreachable') {
    const hint = response.cause === 'too-large' ? '. Filter or sum the query, so that it returns fewer series' : '';
    return createProviderProblem('metrics-unreachable', `${redact(response.message)}${hint}`);
  }
  const formatErrorSuffix = (text: string): string => {
    const errorText = extractResponseErrorText(JSON.stringify(redact(text)));
    return errorText === null ? '' : `: ${errorText}`;
  };
  if (response.status >= 300 || response.status === 206) {
    const vendorError = vendor.parseErrorResponse?.(response.status, redact(response.body)) ?? null;
    const detail = ` (${response.status})${formatErrorSuffix(vendorError?.message ?? extractVendorErrorReason(redact(response.body)))}`;
    return vendorError === null
      ? classifyHttpError(vendor, response, detail)
      : toVendorProblem(vendor, vendorError.kind, detail);
  }
  const parsed = tryParseVendorResponse(vendor, response.body, range);
  if (parsed === null)
    return createProviderProblem(
      'metrics-unreachable',
      `the response is not from the ${vendor.title} API. Check \`store-url\``,
    );
  if (parsed.ok) return ok(parsed.value.filter(({ at }) => at >= range.from && at < range.to));
  return toVendorProblem(vendor, parsed.problem.kind, formatErrorSuffix(parsed.problem.message));
};

/**
 * Parses a vendor's response, or returns null if it is malformed. One row without a known query or a valid time
 * discards the whole response, because that row could hold the failed requests.
 */
const tryParseVendorResponse = (
  vendor: CountProvider,
  body: string,
  range: ProviderQueryRange,
): ReturnType<CountProvider['parseResponse']> | null => {
  const hasQueryAndTime = ({ query, at }: BucketCountRow): boolean =>
    range.queries[query] !== undefined && Number.isFinite(at);
  try {
    const parsed = vendor.parseResponse(body, range);
    return parsed.ok && !parsed.value.every(hasQueryAndTime) ? null : parsed;
  } catch {
    return null;
  }
};

/** Vendors nest their error reason inside lists and causes, so it is found by pattern rather than by path. */
const extractVendorErrorReason = (body: string): string => {
  const reason = /"(?:reason|text|Message|errors)"\s*:\s*\[?\s*("(?:\\.|[^"\\])*")/.exec(body.slice(0, 8_192))?.[1];
  const innermostMessage = [...body.slice(0, 8_192).matchAll(/"message"\s*:\s*("(?:\\.|[^"\\])*")/g)].at(-1)?.[1];
  return extractResponseErrorText(reason ?? innermostMessage ?? body) ?? '';
};

const classifyHttpError = (
  vendor: CountProvider,
  response: HttpResult & { readonly kind: 'answer' },
  detail: string,
): RowsResult => {
  const { status, body, retryAfterMs } = response;
  // AWS reports both throttling and denied access as HTTP 400, and distinguishes them in `__type`.
  const type = /"__type"\s*:\s*"([^"]*)"/.exec(body)?.[1] ?? '';
  if (status === 429 || type.includes('Throttling')) return toVendorProblem(vendor, 'limited', detail, retryAfterMs);
  if (status === 401 || status === 403 || type.includes('AccessDenied'))
    return toVendorProblem(vendor, 'denied', detail);
  if (status === 400 || status === 422) return toVendorProblem(vendor, 'invalid', detail);
  if (status === 206) return toVendorProblem(vendor, 'partial', detail);
  const outcome = status < 400 ? 'a redirect, which is not followed' : 'an error';
  return createProviderProblem('metrics-unreachable', `${vendor.title} returned ${outcome}${detail}`, retryAfterMs);
};

const sendVendorHttpRequest = async (
  { spec: { address, headers: userHeaders, ca }, http, cluster }: VendorRequestOptions,
  { path, parameters = [], headers: vendorHeaders = [], body }: ProviderRequest,
  signal: AbortSignal,
): Promise<HttpResult> => {
  const url = getProviderBaseUrl(address);
  url.pathname = url.pathname.replace(/\/+$/, '') + path;
  for (const [name, value] of parameters) url.searchParams.append(name, String(value));
  const headers = [...userHeaders.filter(([name]) => name.toLowerCase() !== 'content-type'), ...vendorHeaders];
  if (address.kind === 'service') {
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
    return toHttpResult(await cluster.proxy(address, `${url.pathname}${url.search}`, deadline, headers));
  }
  // One retry is allowed, because an idle connection may have been closed since the last poll. A query changes nothing,
  // even as a POST.
  const options = { headers, ca, timeoutMs: TIMEOUT_MS, signal, retries: 1 };
  return body === undefined
    ? http.get(url.href, options)
    : http.send('POST', url.href, body.text, { ...options, headers: [...headers, ['Content-Type', body.type]] });
};

export type VendorProviderOptions = VendorRequestOptions & { readonly clock: Pick<Clock, 'now'> };
