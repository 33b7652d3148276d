import type { Ms } from '../util/units.ts';

export interface WaitLimits {
  /** An answer that nobody waits for may take so long. */
  readonly unawaitedMs: Ms;
  /** One that somebody waits for: a slow GitHub takes two to three seconds. */
  readonly answerMs: Ms;
  /** All that a job may wait for a GitHub that says nothing. */
  readonly silenceMs: Ms;
  /** What is left of that for the next request when one from before is given up: GitHub may be back. */
  readonly nextMs: Ms;
}

export const WAIT_LIMITS: WaitLimits = { unawaitedMs: 10_000, answerMs: 3_500, silenceMs: 4_500, nextMs: 1_000 };

/**
 * How long GitHub is waited for. During a rollout nobody does, so that its answers may take their time. Before and after it
 * the job stands still: each request is bounded then, and so is the silence of all of them together, over the whole job.
 * Whatever GitHub answers ends the silence. Who may steer or release is not asked in that time: without an answer nothing is
 * done, and an `abort` must not be refused because GitHub is slow.
 */
export interface Waits {
  /** The job stands still until `work` is over. */
  during<Value>(work: () => Promise<Value>): Promise<Value>;
  isAwaited(): boolean;
  /** One request, whose signal fires when it has taken too long. */
  request<Value>(send: (signal: AbortSignal) => Promise<Value>): Promise<Value>;
  answered(): void;
  /** How long the job has stood still since GitHub last said anything. */
  silentMs(): Ms;
}

interface Request {
  readonly sentAt: Ms;
  readonly stop: AbortController;
  /** Nobody waited yet when it was sent. */
  isEarlier: boolean;
  timer: NodeJS.Timeout | undefined;
}

export const createWaits = (limits: WaitLimits = WAIT_LIMITS, now: () => Ms = () => performance.now()): Waits => {
  const requests = new Set<Request>();
  let awaiting = 0;
  let silentMs = 0;
  let countedUntil = now();
  const count = (): void => {
    const at = now();
    if (awaiting > 0 && requests.size > 0) silentMs += at - countedUntil;
    countedUntil = at;
  };
  const endOf = ({ sentAt, isEarlier }: Request): Ms => {
    if (awaiting === 0) return sentAt + limits.unawaitedMs;
    const left = limits.silenceMs - silentMs - (isEarlier ? limits.nextMs : 0);
    return Math.min(sentAt + limits.answerMs, countedUntil + left);
  };
  const schedule = (request: Request): void => {
    clearTimeout(request.timer);
    const end = endOf(request);
    const giveUp = (): void => request.stop.abort(new DOMException(textOf(end - request.sentAt), 'TimeoutError'));
    request.timer = setTimeout(giveUp, Math.max(0, end - now()));
  };
  /** Counts what was so until now, changes it, and gives every request its new end. */
  const change = (act: () => void): void => {
    count();
    act();
    for (const request of requests) schedule(request);
  };
  return {
    isAwaited: () => awaiting > 0,
    silentMs: () => {
      count();
      return silentMs;
    },
    answered: () =>
      change(() => {
        silentMs = 0;
      }),
    during: async (work) => {
      change(() => {
        for (const request of requests) request.isEarlier = true;
        awaiting += 1;
      });
      try {
        return await work();
      } finally {
        change(() => {
          awaiting -= 1;
        });
      }
    },
    request: async (send) => {
      const request: Request = { sentAt: now(), stop: new AbortController(), isEarlier: false, timer: undefined };
      change(() => requests.add(request));
      try {
        return await send(request.stop.signal);
      } finally {
        clearTimeout(request.timer);
        change(() => requests.delete(request));
      }
    },
  };
};

const textOf = (waitedMs: Ms): string =>
  waitedMs <= 0 ? 'skipped after an earlier request timed out' : `no response within ${round(waitedMs)}s`;

const round = (ms: Ms): number => Math.round(ms / 100) / 10;
