import { setTimeout as sleep } from 'node:timers/promises';
import { getOctokit } from '@actions/github';
import { formatTime } from '../../base/util/format.ts';
import { createSecretRedactor } from '../../base/util/redact.ts';
import { type Ms, ok, problem, type Result } from '../../base/util/units.ts';
import { toSafeSingleLine } from '../../report/escape.ts';
import { getJsonField, getJsonNumber, getJsonString } from './json.ts';
import { createGitHubTimeouts, type GitHubTimeouts } from './time-budget.ts';

/**
 * Tracks the token's rate limit from GitHub's response headers. GitHub may ban an integration that keeps sending while
 * it is limited. The waiting rules follow github/docs@058fa63, best-practices-for-using-the-rest-api.md.
 */
interface RateLimit {
  /**
   * Records the rate limit headers of a response. `isLimited` is true if GitHub rejected the request because of a rate
   * limit.
   */
  observe(headers: unknown, isLimited: boolean): void;
  /** Returns the earliest time for the next request, or null if it may be sent immediately. */
  retryAt(): Ms | null;
  /**
   * True if less than 10% of the hourly rate limit remains. The remaining requests are then reserved for checks,
   * commands and final reports.
   */
  isLow(): boolean;
}

const MINUTE_MS: Ms = 60_000;
const RATE_LIMIT_WINDOW_MS: Ms = 60 * MINUTE_MS;
const MAX_BACKOFF_MS: Ms = 8 * MINUTE_MS;
/**
 * The margin added to each wait for a GitHub rate limit. The response headers only have whole seconds, so a wait could
 * otherwise end too early.
 */
const RESET_MARGIN_MS: Ms = 1_000;
const RESERVED_REQUEST_SHARE = 0.1;

const readIntegerHeader = (headers: unknown, name: string): number | null => {
  const text = getJsonString(headers, name) ?? '';
  return /^\d+$/.test(text) ? Number(text) : null;
};

/**
 * The time until the rate limit resets is measured on GitHub's clock, because a self-hosted runner's clock may be
 * minutes off.
 */
const computeMsUntilRateLimitReset = (headers: unknown, now: Ms): Ms | null => {
  const resetSeconds = readIntegerHeader(headers, 'x-ratelimit-reset');
  if (resetSeconds === null) return null;
  const serverDate = Date.parse(getJsonString(headers, 'date') ?? '');
  const serverNow = Number.isNaN(serverDate) ? now : serverDate;
  return Math.max(0, resetSeconds * 1_000 - serverNow) + RESET_MARGIN_MS;
};

/** GitHub returns 403 both for a rate limit and for a missing permission, so the headers and the message decide. */
const isRateLimited = (status: number, headers: unknown, message: string): boolean =>
  status === 429 ||
  (status === 403 &&
    (getJsonString(headers, 'retry-after') !== null ||
      readIntegerHeader(headers, 'x-ratelimit-remaining') === 0 ||
      /rate limit/i.test(message)));

export const createRateLimitTracker = (now: () => Ms = Date.now): RateLimit => {
  let blockedUntil = 0;
  let lowUntil = 0;
  let backoffMs = MINUTE_MS;
  const getRetryTime = (): Ms | null => (blockedUntil > now() ? blockedUntil : null);
  const takeNextBackoff = (): Ms => {
    // Concurrent requests hit the rate limit together. Only the first rejection doubles the backoff, and the others are
    // ignored while that wait lasts.
    if (getRetryTime() !== null) return 0;
    const waitMs = backoffMs;
    backoffMs = Math.min(MAX_BACKOFF_MS, 2 * backoffMs);
    return waitMs;
  };
  return {
    retryAt: getRetryTime,
    isLow: () => lowUntil > now(),
    observe: (headers, isLimited) => {
      const [remaining, limit] = [
        readIntegerHeader(headers, 'x-ratelimit-remaining'),
        readIntegerHeader(headers, 'x-ratelimit-limit'),
      ];
      const resetMs = computeMsUntilRateLimitReset(headers, now());
      if (remaining !== null && limit !== null && resetMs !== null)
        lowUntil = remaining < limit * RESERVED_REQUEST_SHARE ? now() + resetMs : 0;
      const seconds = isLimited ? readIntegerHeader(headers, 'retry-after') : null;
      const statedWaitsMs = [seconds === null ? null : seconds * 1_000, remaining === 0 ? resetMs : null].filter(
        (ms) => ms !== null,
      );
      if (!isLimited) backoffMs = MINUTE_MS;
      const waitMs = statedWaitsMs.length === 0 && isLimited ? takeNextBackoff() : Math.max(0, ...statedWaitsMs);
      if (waitMs > 0)
        blockedUntil = Math.max(blockedUntil, now() + Math.min(waitMs, RATE_LIMIT_WINDOW_MS + RESET_MARGIN_MS));
    },
  };
};

export interface GitHubProblem {
  readonly kind: 'unauthorised' | 'forbidden' | 'not-found' | 'invalid' | 'rate-limited' | 'server' | 'unreachable';
  /** The HTTP status. Null if GitHub sent no response. */
  readonly status: number | null;
  /** The error message, on one line and with secrets redacted. */
  readonly message: string;
  /** The time before which no request is sent. Set only for a rate limit. */
  readonly retryAt?: Ms;
}

/** True if retrying the same request later may succeed. */
export const isTransientProblem = ({ kind }: GitHubProblem): boolean =>
  ['rate-limited', 'server', 'unreachable'].includes(kind);

type Params = Readonly<Record<string, unknown>>;

/**
 * A GitHub API client that returns errors instead of throwing. Each request has a timeout from `GitHubTimeouts`. A
 * background call may take twice that long, because it is retried once after a timeout.
 */
export interface GitHubClient extends Pick<RateLimit, 'isLow'> {
  /**
   * Sends a request and returns the response body. `route` is written as in GitHub's API reference, such as `PATCH
   * /repos/{owner}/{repo}/issues/comments/{comment_id}`.
   */
  call(route: string, parameters: Params): Promise<Result<unknown, GitHubProblem>>;
}

export interface GitHubClientOptions {
  readonly token: string;
  /**
   * The value of `GITHUB_API_URL`, which differs on GitHub Enterprise Server. `@actions/http-client` reads the proxy
   * settings from the environment.
   */
  readonly apiUrl: string;
  readonly timeouts?: GitHubTimeouts;
  /** A rate-limited call is retried only if the limit ends within this time. */
  readonly maxRateLimitWaitMs?: number;
  /** The delay before a request is retried after a network error or a 5xx response. */
  readonly retryMs?: number;
}

/** True for any API URL other than those of github.com and of GitHub Enterprise Cloud with data residency. */
export const isGitHubEnterpriseServer = (apiUrl: string): boolean =>
  !/^https:\/\/api\.(github\.com|[\w-]+\.ghe\.com)$/.test(apiUrl);

const MAX_RATE_LIMIT_WAIT_MS = 5_000;
const RETRY_DELAY_MS = 500;

type SendRequest = (
  route: string,
  parameters: Params,
) => Promise<{ readonly data: unknown; readonly headers: unknown }>;

/**
 * Sends a repeated GET with the ETag of its last response, because a 304 does not count against GitHub's rate limit.
 * Source: github/docs@058fa63, best-practices-for-using-the-rest-api.md.
 */
const withEtagCache = (send: SendRequest): SendRequest => {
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
      const etag = getJsonString(response.headers, 'etag');
      if (etag !== null) cache.set(key, { etag, data: response.data });
      return response;
    } catch (error) {
      // Octokit throws an error for a 304 Not Modified response.
      if (cached === undefined || getJsonNumber(error, 'status') !== 304) throw error;
      return { data: cached.data, headers: getJsonField(error, 'response', 'headers') };
    }
  };
};

export const createGitHubClient = (options: GitHubClientOptions): GitHubClient => {
  const {
    token,
    apiUrl,
    timeouts = createGitHubTimeouts(),
    maxRateLimitWaitMs = MAX_RATE_LIMIT_WAIT_MS,
    retryMs = RETRY_DELAY_MS,
  } = options;
  // Node's error for an invalid header quotes its value, which would leak a token that contains a line break.
  const redact = createSecretRedactor([token]);
  const { request } = getOctokit(token, { baseUrl: apiUrl, userAgent: 'canary-rollout', log: SILENT_LOGGER });
  const rateLimit = createRateLimitTracker();
  const send = withEtagCache((route, parameters) =>
    timeouts.request((signal) => request(route, { ...parameters, request: { signal } })),
  );
  let lastRateLimitResponse: RateLimitResponse = { status: null, message: 'no requests remain' };
  const sendOnce = async (route: string, parameters: Params): Promise<Attempt> => {
    if (rateLimit.retryAt() !== null) return buildRateLimitedRequestResult(rateLimit, lastRateLimitResponse);
    try {
      const { data, headers } = await send(route, parameters);
      rateLimit.observe(headers, false);
      timeouts.onResponse();
      return { result: ok(data), retryMs: null };
    } catch (error) {
      const failedAttempt = classifyRequestError(error, { retryMs, redact, rateLimit });
      const requestProblem = failedAttempt.result.ok ? null : failedAttempt.result.problem;
      if (requestProblem?.kind === 'rate-limited') lastRateLimitResponse = requestProblem;
      if (requestProblem !== null && requestProblem.status !== null) timeouts.onResponse();
      return failedAttempt;
    }
  };
  return {
    isLow: rateLimit.isLow,
    call: async (route, parameters) => {
      const wasAwaited = timeouts.isAwaited();
      const firstAttempt = await sendOnce(route, parameters);
      if (
        firstAttempt.retryMs === null ||
        firstAttempt.retryMs > maxRateLimitWaitMs ||
        !canRetryRequest(route, firstAttempt)
      )
        return firstAttempt.result;
      // While the job is blocked on its outstanding GitHub calls, two kinds of request are not retried. A request that
      // began earlier is dropped, because the job has newer reports to send. A request that timed out is dropped,
      // because there is no time for a second timeout.
      if (timeouts.isAwaited() && (!wasAwaited || firstAttempt.isTimeout)) return firstAttempt.result;
      // The extra millisecond is needed because a timer may fire a millisecond early.
      await sleep(firstAttempt.retryMs + 1);
      return (await sendOnce(route, parameters)).result;
    },
  };
};

interface Attempt {
  readonly result: Result<unknown, GitHubProblem>;
  /** The delay after which a retry may succeed. Null if a retry cannot help. */
  readonly retryMs: number | null;
  /** True if the request timed out before GitHub responded. */
  readonly isTimeout?: boolean;
}

const discardLogMessage = (): void => {};
/** Octokit's logger is disabled, because its warnings would bypass the log that escapes workflow commands. */
const SILENT_LOGGER = {
  debug: discardLogMessage,
  info: discardLogMessage,
  warn: discardLogMessage,
  error: discardLogMessage,
};

/** Creating a commit status is safe to retry, because only the latest status with a given name counts. */
export const CREATE_STATUS_ROUTE = 'POST /repos/{owner}/{repo}/statuses/{sha}';

/**
 * True if a failed GitHub request is safe to retry. Most POSTs are not, because one may have succeeded without a
 * response, and a retry could duplicate a comment. A rate-limited POST had no effect, so it can be retried.
 */
const canRetryRequest = (route: string, attempt: Attempt): boolean =>
  !route.startsWith('POST ') ||
  route === CREATE_STATUS_ROUTE ||
  (!attempt.result.ok && attempt.result.problem.kind === 'rate-limited');

interface FailureContext {
  readonly retryMs: Ms;
  readonly redact: (text: string) => string;
  readonly rateLimit: RateLimit;
}

type RateLimitResponse = Pick<GitHubProblem, 'status' | 'message'>;

const buildRateLimitedRequestResult = (limit: RateLimit, response: RateLimitResponse): Attempt => {
  const retryAt = limit.retryAt() ?? Date.now();
  return {
    result: problem({ ...response, kind: 'rate-limited', retryAt }),
    retryMs: Math.max(0, retryAt - Date.now()),
  };
};

const classifyRequestError = (error: unknown, { retryMs, redact, rateLimit }: FailureContext): Attempt => {
  const status = getJsonNumber(error, 'status');
  const headers = getJsonField(error, 'response', 'headers');
  if (status === null || headers === null) {
    const { message, isTimeout } = describeNetworkError(error);
    const unreachable = { kind: 'unreachable', status: null, message: toSafeSingleLine(redact(message), 200) } as const;
    return { result: problem(unreachable), retryMs, isTimeout };
  }
  const responseMessage = getJsonString(error, 'response', 'data', 'message') ?? `HTTP ${status}`;
  const message = toSafeSingleLine(redact(responseMessage), 200);
  const isLimited = isRateLimited(status, headers, responseMessage);
  rateLimit.observe(headers, isLimited);
  if (isLimited) return buildRateLimitedRequestResult(rateLimit, { status, message });
  return {
    result: problem({ kind: classifyHttpStatus(status), status, message }),
    retryMs: status >= 500 ? retryMs : null,
  };
};

const classifyHttpStatus = (status: number): GitHubProblem['kind'] => {
  if (status === 401) return 'unauthorised';
  if (status === 403) return 'forbidden';
  if (status === 404 || status === 410) return 'not-found';
  return status >= 500 ? 'server' : 'invalid';
};

/** Octokit and undici wrap the underlying network error in `cause`, so the chain of causes is searched. */
const describeNetworkError = (error: unknown): { readonly message: string; readonly isTimeout: boolean } => {
  const chain = [error, getJsonField(error, 'cause'), getJsonField(error, 'cause', 'cause')];
  const timeoutError = chain.find((link) => link instanceof Error && link.name === 'TimeoutError');
  if (timeoutError instanceof Error) return { message: timeoutError.message, isTimeout: true };
  const code = chain.map((link) => getJsonString(link, 'code')).find((text) => text !== null);
  return { message: code ?? (error instanceof Error ? error.message : 'no response'), isTimeout: false };
};

/** Limits a reporter to one warning for each run, and stops its requests after GitHub returns 401 or 403. */
interface ErrorTracker {
  readonly isAccessDenied: () => boolean;
  readonly recordProblem: (problem: GitHubProblem) => void;
  readonly warnOnce: (text: string) => void;
}

/**
 * Creates the tracker that warns once about a reporter's failed GitHub requests. `action` completes the warning "Could
 * not …", such as "comment on the pull request". `permission` is the entry in the workflow's `permissions:` that the
 * requests need.
 */
export const createErrorTracker = (action: string, permission: string, warn: (text: string) => void): ErrorTracker => {
  let hasWarned = false;
  let isAccessDenied = false;
  const warnOnce = (text: string): void => {
    if (!hasWarned) warn(text);
    hasWarned = true;
  };
  return {
    isAccessDenied: () => isAccessDenied,
    recordProblem: (problem) => {
      isAccessDenied = isAccessDenied || problem.kind === 'forbidden' || problem.kind === 'unauthorised';
      warnOnce(`Could not ${action}: ${describeGitHubProblem(problem, permission)}. The rollout is not affected.`);
    },
    warnOnce,
  };
};

/**
 * Describes a failed GitHub request. `permission` is the entry in the workflow's `permissions:` that the request needs.
 */
export const describeGitHubProblem = (
  { kind, status, message, retryAt }: GitHubProblem,
  permission: string,
): string => {
  switch (kind) {
    case 'forbidden':
      return `GitHub returned 403 (${message}). The job needs \`permissions: ${permission}\``;
    case 'unauthorised':
      return `GitHub rejected the token (401, ${message}). A GitHub App token expires after 1h, \`GITHUB_TOKEN\` after 24h at most`;
    case 'not-found':
      return `GitHub returned ${status ?? 404} (${message}). Check that the token can access this repository with \`permissions: ${permission}\``;
    case 'rate-limited': {
      const details = status === null ? '' : ` (${status}, ${message})`;
      return `GitHub's rate limit is reached${details}${retryAt === undefined ? '' : ` until ${formatTime(retryAt)}`}`;
    }
    case 'invalid':
    case 'server':
      return `GitHub returned ${status ?? ''} (${message})`;
    case 'unreachable':
      return `GitHub is unreachable (${message})`;
  }
};
