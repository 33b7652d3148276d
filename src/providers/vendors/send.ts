import type { Cluster } from '../../ports/cluster.ts';
import type { CountProvider, ProviderQueryRange, ProviderRequest, Refusal, Row } from '../../ports/count-provider.ts';
import type { Http, HttpAnswer } from '../../ports/http.ts';
import type { ProviderSpec } from '../../rollout/model/providers-spec.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { wordsOf } from '../prometheus/error-text.ts';
import { baseOf, redactorOf } from '../prometheus/query.ts';
import type { QueryProblem } from '../prometheus/response.ts';

/** Less than a look has in all, so that the reason is the store's silence. */
const TIMEOUT_MS: Ms = 9_500;

export interface SendOptions {
  readonly vendor: CountProvider;
  readonly spec: ProviderSpec;
  readonly http: Http;
  readonly cluster: Pick<Cluster, 'proxy' | 'list'>;
}

export interface ProviderProblem extends Omit<QueryProblem, 'code'> {
  readonly code: QueryProblem['code'] | 'metric-not-found';
}

export type Rows = Result<readonly Row[], ProviderProblem>;

export const trouble = (code: ProviderProblem['code'], message: string, retryAfterMs: Ms | null = null): Rows =>
  problem({ code, message, retryAfterMs });

const REFUSALS: Readonly<Record<Refusal['kind'], readonly [code: ProviderProblem['code'], state: string]>> = {
  partial: ['metrics-unreachable', 'answered only in part'],
  invalid: ['metric-invalid', 'cannot answer the query'],
  'not-found': ['metric-not-found', 'does not know the metric'],
  denied: ['metrics-unreachable', 'refused the credentials'],
  limited: ['metrics-unreachable', 'is asked too often'],
};

const refusal = (
  { title }: CountProvider,
  kind: Refusal['kind'],
  detail: string,
  retryAfterMs: Ms | null = null,
): Rows => trouble(REFUSALS[kind][0], `${title} ${REFUSALS[kind][1]}${detail}`, retryAfterMs);

/** One request. Never rejects; what the store says is cut, on one line and without secrets. */
export const send = async (options: SendOptions, question: ProviderQueryRange, signal: AbortSignal): Promise<Rows> => {
  const { vendor, spec } = options;
  const redact = redactorOf(spec);
  const answer = await deliver(options, vendor.ask(question), signal);
  if (answer.kind === 'unreachable') return trouble('metrics-unreachable', redact(answer.message));
  const said = (text: string): string => {
    const words = wordsOf(JSON.stringify(redact(text)));
    return words === null ? '' : `: ${words}`;
  };
  if (answer.status >= 300 || answer.status === 206) {
    const own = vendor.refusalOf?.(answer.status, redact(answer.body)) ?? null;
    const detail = ` (${answer.status})${said(own?.words ?? reasonIn(redact(answer.body)))}`;
    return own === null ? refused(vendor, answer, detail) : refusal(vendor, own.kind, detail);
  }
  const read = readSafely(vendor, answer.body, question);
  if (read === null)
    return trouble(
      'metrics-unreachable',
      `the answer is not one of ${vendor.title}; is \`store-url\` that of its API?`,
    );
  if (read.ok) return ok(read.value.filter(({ at }) => at >= question.from && at < question.to));
  return refusal(vendor, read.problem.kind, said(read.problem.words));
};

/** A row that belongs to no query or no time might be the failures: the whole answer is then none. */
const readSafely = (
  vendor: CountProvider,
  body: string,
  question: ProviderQueryRange,
): ReturnType<CountProvider['read']> | null => {
  const isPlaced = ({ query, at }: Row): boolean => question.queries[query] !== undefined && Number.isFinite(at);
  try {
    const read = vendor.read(body, question);
    return read.ok && !read.value.every(isPlaced) ? null : read;
  } catch {
    return null;
  }
};

/** Vendors nest their reason in lists and causes. */
const reasonIn = (body: string): string => {
  const found = /"(?:reason|text|Message|errors)"\s*:\s*\[?\s*("(?:\\.|[^"\\])*")/.exec(body.slice(0, 8_192))?.[1];
  const innermost = [...body.slice(0, 8_192).matchAll(/"message"\s*:\s*("(?:\\.|[^"\\])*")/g)].at(-1)?.[1];
  return wordsOf(found ?? innermost ?? body) ?? '';
};

const refused = (vendor: CountProvider, answer: HttpAnswer & { readonly kind: 'answer' }, detail: string): Rows => {
  const { status, body, retryAfterMs } = answer;
  // AWS says both with a 400.
  const type = /"__type"\s*:\s*"([^"]*)"/.exec(body)?.[1] ?? '';
  if (status === 429 || type.includes('Throttling')) return refusal(vendor, 'limited', detail, retryAfterMs);
  if (status === 401 || status === 403 || type.includes('AccessDenied')) return refusal(vendor, 'denied', detail);
  if (status === 400 || status === 422) return refusal(vendor, 'invalid', detail);
  if (status === 206) return refusal(vendor, 'partial', detail);
  const what = status < 400 ? 'a redirect, which is not followed' : 'an error';
  return trouble('metrics-unreachable', `${vendor.title} answered with ${what}${detail}`, retryAfterMs);
};

/** An address that was copied with the beginning of the API's own path has it once. */
const joined = (base: string, path: string): string => {
  const parts = path.split('/');
  const heads = parts.map((_, index) => parts.slice(0, parts.length - index).join('/'));
  return base + path.slice(heads.find((head) => base.endsWith(head))?.length ?? 0);
};

const deliver = async (
  { spec: { address, headers: given, ca }, http, cluster }: SendOptions,
  { path, parameters = [], headers: own = [], body }: ProviderRequest,
  signal: AbortSignal,
): Promise<HttpAnswer> => {
  const url = baseOf(address);
  url.pathname = joined(url.pathname.replace(/\/+$/, ''), path);
  for (const [name, value] of parameters) url.searchParams.append(name, String(value));
  const headers = [...given.filter(([name]) => name.toLowerCase() !== 'content-type'), ...own];
  if (address.kind === 'service') {
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
    const answer = await cluster.proxy(address, `${url.pathname}${url.search}`, deadline, headers);
    return answer.kind === 'ok'
      ? { kind: 'answer', retryAfterMs: null, ...answer.value }
      : { kind: 'unreachable', message: `through the API server: ${answer.message}` };
  }
  // A connection that lay idle for a bucket may have been closed; a question changes nothing, also as a POST.
  const options = { headers, ca, timeoutMs: TIMEOUT_MS, signal, retries: 1 };
  return body === undefined
    ? http.get(url.href, options)
    : http.send('POST', url.href, body.text, { ...options, headers: [...headers, ['Content-Type', body.type]] });
};
