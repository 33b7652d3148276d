import { setTimeout as sleep } from 'node:timers/promises';
import { formatTime } from '../../base/util/format.ts';
import type { Ms } from '../../base/util/units.ts';
import type { GitHubClient } from './client.ts';

/**
 * The longest wait for a GitHub rate limit while a command is being authorised. It outlasts GitHub's secondary rate
 * limit. A longer wait is not attempted, because a user who wrote `/canary abort` needs a prompt answer.
 */
const MAX_RATE_LIMIT_WAIT_MS: Ms = 90_000;

/**
 * Wraps the client for the requests that authorise a command. It waits for a rate limit that ends soon and then
 * retries, unless the job is cancelled.
 */
export const withRateLimitRetry = (
  client: GitHubClient,
  cancelled: AbortSignal,
  log: (text: string) => void,
): GitHubClient => {
  let loggedRetryAt: Ms | null = null;
  return {
    ...client,
    call: async (route, parameters) => {
      const response = await client.call(route, parameters);
      const retryAt = response.ok ? undefined : response.problem.retryAt;
      if (retryAt === undefined || retryAt - Date.now() > MAX_RATE_LIMIT_WAIT_MS) return response;
      if (loggedRetryAt === null)
        log(`GitHub's rate limit is reached. Verifying the command at ${formatTime(retryAt)}`);
      loggedRetryAt = retryAt;
      await sleep(Math.max(0, retryAt - Date.now()), undefined, { signal: cancelled }).catch(() => undefined);
      return cancelled.aborted ? response : client.call(route, parameters);
    },
  };
};
