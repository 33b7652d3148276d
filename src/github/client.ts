import { setTimeout as sleep } from 'node:timers/promises';
import { getOctokit } from '@actions/github';
import { plain } from '../report/escape.ts';
import { formatTime } from '../util/format.ts';
import { redactor } from '../util/redact.ts';
import { type Ms, ok, problem, type Result } from '../util/units.ts';
import { field, numberAt, textAt } from './json.ts';
import { createWaits, type Waits } from './time-budget.ts';

/**
 * What GitHub's response headers say about the token's rate limit. The rules for waiting are those of github/docs@058fa63,
 * best-practices-for-using-the-rest-api.md: an integration that keeps sending while it is limited may be banned.
 */
interface RateLimit {
  /** Takes note of a response. `isLimited`: GitHub refused the request because of a rate limit. */
  observe(headers: unknown, isLimited: boolean): void;
  /** When the next request may be sent; null: now. */
  retryAt(): Ms | null;
  /** Whether the rest of this hour's requests should be kept for checks, commands and final reports. */
  isLow(): boolean;
}

const MINUTE_MS: Ms = 60_000;
const WINDOW_MS: Ms = 60 * MINUTE_MS;
const LONGEST_BACKOFF_MS: Ms = 8 * MINUTE_MS;
/** The headers have whole seconds. */
const MARGIN_MS: Ms = 1_000;
const RESERVED_SHARE = 0.1;

const numberIn = (headers: unknown, name: string): number | null => {
  const text = textAt(headers, name) ?? '';
  return /^\d+$/.test(text) ? Number(text) : null;
};

/** Measured on GitHub's clock: that of a self-hosted runner may be minutes off. */
const untilReset = (headers: unknown, now: Ms): Ms | null => {
  const reset = numberIn(headers, 'x-ratelimit-reset');
  const serverNow = Date.parse(textAt(headers, 'date') ?? '');
  return reset === null ? null : Math.max(0, reset * 1_000 - (Number.isNaN(serverNow) ? now : serverNow)) + MARGIN_MS;
};

/** GitHub answers 403 for a rate limit and for a missing permission. */
const isRateLimited = (status: number, headers: unknown, message: string): boolean =>
  status === 429 ||
  (status === 403 &&
    (textAt(headers, 'retry-after') !== null ||
      numberIn(headers, 'x-ratelimit-remaining') === 0 ||
      /rate limit/i.test(message)));

export const createRateLimit = (now: () => Ms = Date.now): RateLimit => {
  let blockedUntil = 0;
  let lowUntil = 0;
  let backoffMs = MINUTE_MS;
  const retryAt = (): Ms | null => (blockedUntil > now() ? blockedUntil : null);
  const backOff = (): Ms => {
    // Requests that were sent together are refused together, and count as one refusal.
    if (retryAt() !== null) return 0;
    const waitMs = backoffMs;
    backoffMs = Math.min(LONGEST_BACKOFF_MS, 2 * backoffMs);
    return waitMs;
  };
  return {
    retryAt,
    isLow: () => lowUntil > now(),
    observe: (headers, isLimited) => {
      const [remaining, limit] = [numberIn(headers, 'x-ratelimit-remaining'), numberIn(headers, 'x-ratelimit-limit')];
      const resetMs = untilReset(headers, now());
      if (remaining !== null && limit !== null && resetMs !== null)
        lowUntil = remaining < limit * RESERVED_SHARE ? now() + resetMs : 0;
      const seconds = isLimited ? numberIn(headers, 'retry-after') : null;
      const stated = [seconds === null ? null : seconds * 1_000, remaining === 0 ? resetMs : null].filter(
        (ms) => ms !== null,
      );
      if (!isLimited) backoffMs = MINUTE_MS;
      const waitMs = stated.length === 0 && isLimited ? backOff() : Math.max(0, ...stated);
      if (waitMs > 0) blockedUntil = Math.max(blockedUntil, now() + Math.min(waitMs, WINDOW_MS + MARGIN_MS));
    },
  };
};

export interface GitHubProblem {
  readonly kind: 'unauthorised' | 'forbidden' | 'not-found' | 'invalid' | 'rate-limited' | 'server' | 'unreachable';
  /** null when nothing answered. */
  readonly status: number | null;
  /** One line, without secrets. */
  readonly message: string;
  /** Of a rate limit: no request is sent before this time. */
  readonly retryAt?: Ms;
}

/** Sending the same request later may help. */
export const isTransient = ({ kind }: GitHubProblem): boolean =>
  ['rate-limited', 'server', 'unreachable'].includes(kind);

type Params = Readonly<Record<string, unknown>>;

/** Never throws; how long it waits is what `waits` says, or twice that while nobody waits for it. */
export interface GitHubClient extends Pick<RateLimit, 'isLow'> {
  /** `route` as in GitHub's reference: `PATCH /repos/{owner}/{repo}/issues/comments/{comment_id}`. The answer's body. */
  call(route: string, parameters: Params): Promise<Result<unknown, GitHubProblem>>;
}

export interface ClientOptions {
  readonly token: string;
  /** `GITHUB_API_URL`: GitHub Enterprise Server has its own. Proxies are what `@actions/http-client` finds in the environment. */
  readonly apiUrl: string;
  readonly waits?: Waits;
  /** The longest rate limit that a call waits out. */
  readonly patienceMs?: number;
  /** How long to wait before a request that failed for no stated reason is sent again. */
  readonly retryMs?: number;
}

/** Not github.com, nor Enterprise Cloud with data residency. */
export const isEnterpriseServer = (apiUrl: string): boolean =>
  !/^https:\/\/api\.(github\.com|[\w-]+\.ghe\.com)$/.test(apiUrl);

const PATIENCE_MS = 5_000;
const RETRY_MS = 500;

type Send = (route: string, parameters: Params) => Promise<{ readonly data: unknown; readonly headers: unknown }>;

/**
 * Repeats a GET with the ETag of its last response. A 304 does not count against the rate limit: github/docs@058fa63,
 * best-practices-for-using-the-rest-api.md.
 */
const conditional = (send: Send): Send => {
  const cache = new Map<string, { readonly etag: string; readonly data: unknown }>();
  return async (route, parameters) => {
    if (!route.startsWith('GET ')) return send(route, parameters);
    const key = JSON.stringify([route, parameters]);
    const cached = cache.get(key);
    try {
      const response = await send(route, {
        ...parameters,
        ...(cached && { headers: { 'if-none-match': cached.etag } }),
      });
      const etag = textAt(response.headers, 'etag');
      if (etag !== null) cache.set(key, { etag, data: response.data });
      return response;
    } catch (error) {
      // Octokit throws for a 304.
      if (cached === undefined || numberAt(error, 'status') !== 304) throw error;
      return { data: cached.data, headers: field(error, 'response', 'headers') };
    }
  };
};

export const createClient = (options: ClientOptions): GitHubClient => {
  const { token, apiUrl, waits = createWaits(), patienceMs = PATIENCE_MS, retryMs = RETRY_MS } = options;
  // Node quotes a header that it refuses, such as a token with a line break in it.
  const redact = redactor([token]);
  const { request } = getOctokit(token, { baseUrl: apiUrl, userAgent: 'canary-rollout', log: SILENT });
  const limit = createRateLimit();
  const send = conditional((route, parameters) =>
    waits.request((signal) => request(route, { ...parameters, request: { signal } })),
  );
  let refusal: Refusal = { status: null, message: 'no requests remain' };
  const once = async (route: string, parameters: Params): Promise<Attempt> => {
    if (limit.retryAt() !== null) return rateLimited(limit, refusal);
    try {
      const { data, headers } = await send(route, parameters);
      limit.observe(headers, false);
      waits.answered();
      return { result: ok(data), retryMs: null };
    } catch (error) {
      const failed = failure(error, { retryMs, redact, limit });
      const met = failed.result.ok ? null : failed.result.problem;
      if (met?.kind === 'rate-limited') refusal = met;
      if (met !== null && met.status !== null) waits.answered();
      return failed;
    }
  };
  return {
    isLow: limit.isLow,
    call: async (route, parameters) => {
      const wasAwaited = waits.isAwaited();
      const first = await once(route, parameters);
      if (first.retryMs === null || first.retryMs > patienceMs || !mayRepeat(route, first)) return first.result;
      // Who came to wait meanwhile has newer things to send, and who waited has no time for the same again.
      if (waits.isAwaited() && (!wasAwaited || first.isLate)) return first.result;
      // A timer may fire a millisecond early.
      await sleep(first.retryMs + 1);
      return (await once(route, parameters)).result;
    },
  };
};

interface Attempt {
  readonly result: Result<unknown, GitHubProblem>;
  /** When the same request may help; null: it cannot. */
  readonly retryMs: number | null;
  /** It was given up before GitHub said anything. */
  readonly isLate?: boolean;
}

const nothing = (): void => {};
/** Octokit's own warnings would go to the console past the neutralising log. */
const SILENT = { debug: nothing, info: nothing, warn: nothing, error: nothing };

/** Of a commit's statuses with the same name only the last counts. */
export const STATUS = 'POST /repos/{owner}/{repo}/statuses/{sha}';

/** A POST that nobody answered may have worked: a second one would make a second comment. One that was refused did not. */
const mayRepeat = (route: string, attempt: Attempt): boolean =>
  !route.startsWith('POST ') ||
  route === STATUS ||
  (!attempt.result.ok && attempt.result.problem.kind === 'rate-limited');

interface Failing {
  readonly retryMs: Ms;
  readonly redact: (text: string) => string;
  readonly limit: RateLimit;
}

type Refusal = Pick<GitHubProblem, 'status' | 'message'>;

const rateLimited = (limit: RateLimit, said: Refusal): Attempt => {
  const retryAt = limit.retryAt() ?? Date.now();
  return { result: problem({ ...said, kind: 'rate-limited', retryAt }), retryMs: Math.max(0, retryAt - Date.now()) };
};

const failure = (error: unknown, { retryMs, redact, limit }: Failing): Attempt => {
  const status = numberAt(error, 'status');
  const headers = field(error, 'response', 'headers');
  if (status === null || headers === null) {
    const { message, isLate } = networkMessage(error);
    const unreachable = { kind: 'unreachable', status: null, message: plain(redact(message), 200) } as const;
    return { result: problem(unreachable), retryMs, isLate };
  }
  const said = textAt(error, 'response', 'data', 'message') ?? `HTTP ${status}`;
  const message = plain(redact(said), 200);
  const isLimited = isRateLimited(status, headers, said);
  limit.observe(headers, isLimited);
  if (isLimited) return rateLimited(limit, { status, message });
  return { result: problem({ kind: kindOf(status), status, message }), retryMs: status >= 500 ? retryMs : null };
};

const kindOf = (status: number): GitHubProblem['kind'] => {
  if (status === 401) return 'unauthorised';
  if (status === 403) return 'forbidden';
  if (status === 404 || status === 410) return 'not-found';
  return status >= 500 ? 'server' : 'invalid';
};

/** Octokit and undici put the useful error into `cause`. */
const networkMessage = (error: unknown): { readonly message: string; readonly isLate: boolean } => {
  const chain = [error, field(error, 'cause'), field(error, 'cause', 'cause')];
  const late = chain.find((link) => link instanceof Error && link.name === 'TimeoutError');
  if (late instanceof Error) return { message: late.message, isLate: true };
  const code = chain.map((link) => textAt(link, 'code')).find((text) => text !== null);
  return { message: code ?? (error instanceof Error ? error.message : 'no response'), isLate: false };
};

/** One warning for a reporter in a whole run, and no more requests once it is clear that none can work. */
interface Trouble {
  readonly isHopeless: () => boolean;
  readonly meet: (problem: GitHubProblem) => void;
  readonly say: (text: string) => void;
}

/** `what`: "comment on the pull request"; `permission`: the key of `permissions:` that allows it. */
export const createTrouble = (what: string, permission: string, warn: (text: string) => void): Trouble => {
  let said = false;
  let hopeless = false;
  const say = (text: string): void => {
    if (!said) warn(text);
    said = true;
  };
  return {
    isHopeless: () => hopeless,
    meet: (problem) => {
      hopeless = hopeless || problem.kind === 'forbidden' || problem.kind === 'unauthorised';
      say(`Could not ${what}: ${problemText(problem, permission)}. The rollout is not affected.`);
    },
    say,
  };
};

/** `permission`: as in `createTrouble`. */
export const problemText = ({ kind, status, message, retryAt }: GitHubProblem, permission: string): string => {
  switch (kind) {
    case 'forbidden':
      return `GitHub returned 403 (${message}). The job needs \`permissions: ${permission}\``;
    case 'unauthorised':
      return `GitHub rejected the token (401, ${message}). A GitHub App token expires after 1h, \`GITHUB_TOKEN\` after 24h at most`;
    case 'not-found':
      return `GitHub returned ${status ?? 404} (${message}). Check that the token can access this repository with \`permissions: ${permission}\``;
    case 'rate-limited': {
      const said = status === null ? '' : ` (${status}, ${message})`;
      return `GitHub's rate limit is reached${said}${retryAt === undefined ? '' : ` until ${formatTime(retryAt)}`}`;
    }
    case 'invalid':
    case 'server':
      return `GitHub returned ${status ?? ''} (${message})`;
    case 'unreachable':
      return `GitHub is unreachable (${message})`;
  }
};
