// Lets a release that has not started yet wait for an API server that is briefly unreachable.

import type { Finding } from '../../base/findings/finding.ts';
import type { JobResult } from '../../base/model/outcome.ts';
import type { Ms } from '../../base/util/units.ts';
import type { ReleaseInput } from './release-input.ts';

/**
 * A release waits this long for an API server that is restarting or shedding load. A running rollout tolerates the same
 * outage.
 */
const API_OUTAGE_TIMEOUT_MS: Ms = 30_000;
const API_RETRY_INTERVAL_MS: Ms = 3_000;

/** Finds a transient API server error among the reasons why a release was rejected. Returns null if there is none. */
export const findTransientApiError = ({ outcome }: JobResult): Finding | null => {
  if (outcome.kind !== 'rejected') return null;
  const isTransient = ({ severity, code, expectedRecovery }: Finding): boolean =>
    severity === 'error' && code === 'cluster-unreachable' && expectedRecovery !== undefined;
  return outcome.findings.find(isTransient) ?? null;
};

/**
 * Retries `operation` while the API server is unreachable. `command: plan` does not retry, because the user may just be
 * testing the cluster's address.
 */
export const retryDuringApiOutage = async <Value>(
  input: ReleaseInput,
  operation: (isFirstAttempt: boolean) => Promise<Value>,
  findOutageError: (result: Value) => Finding | null,
): Promise<Value> => {
  const { clock, cancelSignal, spec } = input;
  let giveUpAt: Ms | null = null;
  for (;;) {
    const result = await operation(giveUpAt === null);
    const outageError = findOutageError(result);
    if (outageError === null || spec.command === 'plan' || cancelSignal.aborted) return result;
    if (giveUpAt === null) {
      const text = `${outageError.message}. Retrying for up to ${API_OUTAGE_TIMEOUT_MS / 1000}s`;
      input.log({ at: clock.now(), group: 'Prepare', level: 'info', text });
      giveUpAt = clock.now() + API_OUTAGE_TIMEOUT_MS;
    } else if (clock.now() >= giveUpAt) {
      return result;
    }
    await clock.sleepUntil(clock.now() + API_RETRY_INTERVAL_MS, cancelSignal).catch(() => undefined);
  }
};
