import type { Http, HttpAnswer } from '../../ports/http.ts';
import type { Outbox, PostOptions, Receiver } from '../../ports/receiver.ts';
import type { Ms } from '../../util/units.ts';

/** `unanswered`: it may have arrived all the same. */
type Trouble = 'passing' | 'unanswered' | 'refused';

/** Its message is ours: an answer may repeat the address or the token, so none is quoted. */
export class DeliveryError extends Error {
  readonly trouble: Trouble;
  readonly retryAfterMs: Ms;
  constructor(message: string, trouble: Trouble, retryAfterMs: Ms = 0) {
    super(message);
    this.trouble = trouble;
    this.retryAfterMs = retryAfterMs;
  }
}

const JSON_TYPE = 'application/json; charset=utf-8';
const ANSWER_MS: Ms = 15_000;
const LARGEST_BYTES = 1024 * 1024;
/** A receiver that takes everything and answers too late shows each try. Twice is better than never; ten times is not. */
const MOST_UNANSWERED = 2;

const unreached = ({ message, cause }: HttpAnswer & { kind: 'unreachable' }, timeoutMs: Ms): DeliveryError => {
  if (cause === 'timeout') return new DeliveryError(`no response within ${timeoutMs / 1000}s`, 'unanswered');
  if (cause === 'certificate')
    return new DeliveryError('its certificate is not trusted. Add its CA to NODE_EXTRA_CA_CERTS', 'refused');
  const code = /\bE[A-Z_]{4,20}\b/.exec(message)?.[0] ?? 'the connection failed';
  const isUnsent = /REFUSED|NOTFOUND|EAI_|UNREACH/.test(code);
  return new DeliveryError(
    `it is unreachable (${code}). Check that the runner can reach it`,
    isUnsent ? 'passing' : 'unanswered',
  );
};

const bodyOf = (answer: HttpAnswer & { kind: 'answer' }, advice: string, passing: PostOptions['passing']): string => {
  const { status, retryAfterMs } = answer;
  if (status >= 200 && status < 300) return answer.body;
  const isTheirs = status === 408 || status === 429 || status >= 500;
  const next = status < 400 ? 'Redirects are not followed, so use the final URL' : advice;
  const message = `HTTP ${status}${isTheirs ? '' : `. ${next}`}`;
  throw new DeliveryError(message, (passing?.includes(status) ?? isTheirs) ? 'passing' : 'refused', retryAfterMs ?? 0);
};

interface Parts {
  readonly http: Http<string | Buffer>;
  readonly signal: AbortSignal;
  readonly complain: (why: string) => void;
}

export const createOutbox = (
  { advice }: Receiver,
  memos: Outbox['memos'],
  { http, signal, complain }: Parts,
): Outbox => {
  const unanswered = new Map<string, number>();
  const givenUp = new Set<string>();
  return {
    memos,
    notes: new Map(),
    post: async (url, body, { headers = [], ca = null, timeoutMs = ANSWER_MS, type = JSON_TYPE, passing } = {}) => {
      const isTyped = headers.some(([name]) => name.toLowerCase() === 'content-type');
      const typed = isTyped ? headers : [...headers, ['content-type', type] as const];
      const content = body instanceof Uint8Array ? Buffer.from(body) : JSON.stringify(body);
      const options = { headers: typed, ca, timeoutMs, signal, largestBytes: LARGEST_BYTES };
      const answer = await http.send('POST', url, content, options);
      if (answer.kind === 'unreachable') throw unreached(answer, timeoutMs);
      return bodyOf(answer, advice, passing);
    },
    once: async (key, send) => {
      if (memos.has(key) || givenUp.has(key)) return;
      try {
        await send();
        memos.set(key, '');
      } catch (error) {
        if (!(error instanceof DeliveryError) || error.trouble === 'passing') throw error;
        const tries = (unanswered.get(key) ?? 0) + 1;
        unanswered.set(key, tries);
        if (error.trouble === 'unanswered' && tries < MOST_UNANSWERED) throw error;
        givenUp.add(key);
        complain(error.message);
      }
    },
  };
};
