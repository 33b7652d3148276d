import { setTimeout as sleep } from 'node:timers/promises';
import { formatTime } from '../util/format.ts';
import type { Ms } from '../util/units.ts';
import type { GitHubClient } from './client.ts';

/** Covers a secondary rate limit. Whoever wrote `/canary abort` is better served by a refusal than by a longer wait. */
const LONGEST_WAIT_MS: Ms = 90_000;

/** For the requests that authorise a command: waits out a rate limit that ends soon, unless the job is cancelled. */
export const patient = (client: GitHubClient, cancelled: AbortSignal, log: (text: string) => void): GitHubClient => {
  let announced: Ms | null = null;
  return {
    ...client,
    call: async (route, parameters) => {
      const answer = await client.call(route, parameters);
      const retryAt = answer.ok ? undefined : answer.problem.retryAt;
      if (retryAt === undefined || retryAt - Date.now() > LONGEST_WAIT_MS) return answer;
      if (announced === null) log(`GitHub's rate limit is reached. Verifying the command at ${formatTime(retryAt)}`);
      announced = retryAt;
      await sleep(Math.max(0, retryAt - Date.now()), undefined, { signal: cancelled }).catch(() => undefined);
      return cancelled.aborted ? answer : client.call(route, parameters);
    },
  };
};
