import type { Ms } from '../../base/util/units.ts';

export interface GitHubTimeLimits {
  /** The timeout of a background request, which does not block the job. */
  readonly backgroundTimeoutMs: Ms;
  /** The timeout of a request that blocks the job. GitHub takes two to three seconds when it is slow. */
  readonly blockingTimeoutMs: Ms;
  /** The total time for which a job may be blocked without any response from GitHub. */
  readonly maxBlockedMs: Ms;
  /**
   * The part of `maxBlockedMs` that is reserved for one more request, in case GitHub has recovered. Requests that
   * were already running in the background time out this much earlier.
   */
  readonly reserveMs: Ms;
}

export const GITHUB_TIME_LIMITS: GitHubTimeLimits = {
  backgroundTimeoutMs: 10_000,
  blockingTimeoutMs: 3_500,
  maxBlockedMs: 4_500,
  reserveMs: 1_000,
};

/**
 * Limits how long the job waits for GitHub. During a rollout, requests run in the background and may be slow. Before
 * and after the rollout, requests block the job. Each then has a short timeout, and the total time since GitHub's last
 * response is limited too.
 *
 * Authorisation checks are exempt from the short timeouts, because an `abort` must not be refused when GitHub is slow.
 */
export interface GitHubTimeouts {
  /** Runs `work` with the short timeouts, because the job is blocked until it finishes. */
  withShortTimeouts<Value>(work: () => Promise<Value>): Promise<Value>;
  isAwaited(): boolean;
  /** Sends one request, with a signal that aborts when the request times out. */
  request<Value>(send: (signal: AbortSignal) => Promise<Value>): Promise<Value>;
  onResponse(): void;
  /** Returns how long the job has been blocked since GitHub's last response. */
  silentMs(): Ms;
}

interface PendingRequest {
  readonly sentAt: Ms;
  readonly abortController: AbortController;
  /** True if the request was sent before the job became blocked on GitHub. */
  wasSentInBackground: boolean;
  timer: NodeJS.Timeout | undefined;
}

export const createGitHubTimeouts = (
  limits: GitHubTimeLimits = GITHUB_TIME_LIMITS,
  now: () => Ms = () => performance.now(),
): GitHubTimeouts => {
  const requests = new Set<PendingRequest>();
  let blockedCallerCount = 0;
  let silentMs = 0;
  let countedUntil = now();
  const accumulateBlockedTime = (): void => {
    const at = now();
    if (blockedCallerCount > 0 && requests.size > 0) silentMs += at - countedUntil;
    countedUntil = at;
  };
  const computeDeadline = ({ sentAt, wasSentInBackground }: PendingRequest): Ms => {
    if (blockedCallerCount === 0) return sentAt + limits.backgroundTimeoutMs;
    const remainingMs = limits.maxBlockedMs - silentMs - (wasSentInBackground ? limits.reserveMs : 0);
    return Math.min(sentAt + limits.blockingTimeoutMs, countedUntil + remainingMs);
  };
  const scheduleTimeout = (request: PendingRequest): void => {
    clearTimeout(request.timer);
    const deadline = computeDeadline(request);
    const giveUp = (): void =>
      request.abortController.abort(new DOMException(describeTimeout(deadline - request.sentAt), 'TimeoutError'));
    request.timer = setTimeout(giveUp, Math.max(0, deadline - now()));
  };
  /** Records the blocked time so far, applies the change, and recomputes the deadline of every pending request. */
  const updateAndReschedule = (applyChange: () => void): void => {
    accumulateBlockedTime();
    applyChange();
    for (const request of requests) scheduleTimeout(request);
  };
  return {
    isAwaited: () => blockedCallerCount > 0,
    silentMs: () => {
      accumulateBlockedTime();
      return silentMs;
    },
    onResponse: () =>
      updateAndReschedule(() => {
        silentMs = 0;
      }),
    withShortTimeouts: async (work) => {
      updateAndReschedule(() => {
        for (const request of requests) request.wasSentInBackground = true;
        blockedCallerCount += 1;
      });
      try {
        return await work();
      } finally {
        updateAndReschedule(() => {
          blockedCallerCount -= 1;
        });
      }
    },
    request: async (send) => {
      const request: PendingRequest = {
        sentAt: now(),
        abortController: new AbortController(),
        wasSentInBackground: false,
        timer: undefined,
      };
      updateAndReschedule(() => requests.add(request));
      try {
        return await send(request.abortController.signal);
      } finally {
        clearTimeout(request.timer);
        updateAndReschedule(() => requests.delete(request));
      }
    },
  };
};

const describeTimeout = (waitedMs: Ms): string =>
  waitedMs <= 0 ? 'skipped after an earlier request timed out' : `no response within ${toRoundedSeconds(waitedMs)}s`;

const toRoundedSeconds = (ms: Ms): number => Math.round(ms / 100) / 10;
