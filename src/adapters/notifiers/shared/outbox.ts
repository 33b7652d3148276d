import type { Http, HttpResult } from '../../../base/ports/http.ts';
import type { NotificationOutbox, NotificationTarget, PostOptions } from '../../../base/ports/notification-target.ts';
import type { Ms } from '../../../base/util/units.ts';

/**
 * Why a notification was not delivered. `passing` is a temporary failure, and `refused` a permanent one. `unanswered`
 * means that no response came, so the notification may have been delivered.
 */
type DeliveryFailureKind = 'passing' | 'unanswered' | 'refused';

/**
 * A failure to deliver a notification. The message never quotes the response of the notified service, which may repeat
 * the webhook URL or the token.
 */
export class DeliveryError extends Error {
  readonly problem: DeliveryFailureKind;
  readonly retryAfterMs: Ms;
  constructor(message: string, failureKind: DeliveryFailureKind, retryAfterMs: Ms = 0) {
    super(message);
    this.problem = failureKind;
    this.retryAfterMs = retryAfterMs;
  }
}

const JSON_CONTENT_TYPE = 'application/json; charset=utf-8';
const RESPONSE_TIMEOUT_MS: Ms = 15_000;
const MAX_RESPONSE_BYTES = 1024 * 1024;
/**
 * The maximum number of attempts to send a notification that gets no response. If the service accepts the requests but
 * responds too late, each retry shows up as a duplicate message. One duplicate is better than a lost notification, but
 * many are not.
 */
const MAX_ATTEMPTS_WITHOUT_RESPONSE = 2;

const buildUnreachableError = (
  { message, cause }: HttpResult & { kind: 'unreachable' },
  timeoutMs: Ms,
): DeliveryError => {
  if (cause === 'timeout') return new DeliveryError(`no response within ${timeoutMs / 1000}s`, 'unanswered');
  if (cause === 'certificate')
    return new DeliveryError('its certificate is not trusted. Add its CA to NODE_EXTRA_CA_CERTS', 'refused');
  const code = /\bE[A-Z_]{4,20}\b/.exec(message)?.[0] ?? 'the connection failed';
  const isUnsent = /REFUSED|NOTFOUND|EAI_|UNREACH/.test(code);
  return new DeliveryError(
    `it is unreachable (${code}). Check that this machine can reach it`,
    isUnsent ? 'passing' : 'unanswered',
  );
};

const getResponseBodyOrThrow = (
  response: HttpResult & { kind: 'answer' },
  advice: string,
  retryableStatuses: PostOptions['retryableStatuses'],
): string => {
  const { status, retryAfterMs } = response;
  if (status >= 200 && status < 300) return response.body;
  const isTransientStatus = status === 408 || status === 429 || status >= 500;
  const nextStep = status < 400 ? 'Redirects are not followed, so use the final URL' : advice;
  const message = `HTTP ${status}${isTransientStatus ? '' : `. ${nextStep}`}`;
  throw new DeliveryError(
    message,
    (retryableStatuses?.includes(status) ?? isTransientStatus) ? 'passing' : 'refused',
    retryAfterMs ?? 0,
  );
};

interface OutboxOptions {
  readonly http: Http<string | Buffer>;
  readonly signal: AbortSignal;
  readonly reportFailure: (reason: string) => void;
}

export const createNotificationOutbox = (
  { advice }: NotificationTarget,
  notifierState: NotificationOutbox['notifierState'],
  { http, signal, reportFailure }: OutboxOptions,
): NotificationOutbox => {
  const attemptCounts = new Map<string, number>();
  const abandonedKeys = new Set<string>();
  return {
    notifierState,
    jobState: new Map(),
    post: async (
      url,
      body,
      { headers = [], ca = null, timeoutMs = RESPONSE_TIMEOUT_MS, type = JSON_CONTENT_TYPE, retryableStatuses } = {},
    ) => {
      const hasContentType = headers.some(([name]) => name.toLowerCase() === 'content-type');
      const allHeaders = hasContentType ? headers : [...headers, ['content-type', type] as const];
      const content = body instanceof Uint8Array ? Buffer.from(body) : JSON.stringify(body);
      const options = { headers: allHeaders, ca, timeoutMs, signal, maxResponseBytes: MAX_RESPONSE_BYTES };
      const response = await http.send('POST', url, content, options);
      if (response.kind === 'unreachable') throw buildUnreachableError(response, timeoutMs);
      return getResponseBodyOrThrow(response, advice, retryableStatuses);
    },
    sendOnce: async (key, send) => {
      if (notifierState.has(key) || abandonedKeys.has(key)) return;
      try {
        await send();
        notifierState.set(key, '');
      } catch (error) {
        if (!(error instanceof DeliveryError) || error.problem === 'passing') throw error;
        const attempts = (attemptCounts.get(key) ?? 0) + 1;
        attemptCounts.set(key, attempts);
        if (error.problem === 'unanswered' && attempts < MAX_ATTEMPTS_WITHOUT_RESPONSE) throw error;
        abandonedKeys.add(key);
        reportFailure(error.message);
      }
    },
  };
};
