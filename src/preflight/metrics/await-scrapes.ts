// Waits for the metrics provider to scrape stable's new pods.

import type { Finding } from '../../base/findings/finding.ts';
import type { ObjectCache } from '../../base/kube/objects.ts';
import type { JournalEntry } from '../../base/model/journal.ts';
import type { Target } from '../../base/model/target.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Workload } from '../../base/ports/workload.ts';
import type { Ms } from '../../base/util/units.ts';

interface Attempt {
  readonly findings: readonly Finding[];
  /** True if there is no error, but a scrape could still bring the first source of request counts. */
  readonly lacksSource?: boolean;
}

interface WaitContext {
  readonly clock: Clock;
  readonly log: (entry: JournalEntry) => void;
  readonly signal: AbortSignal;
}

/**
 * How long to wait for the metrics provider to scrape new pods. Providers scrape every 15 to 60s, and a rate needs two
 * scrapes.
 */
const NEW_POD_SCRAPE_WAIT_MS: Ms = 90_000;
const SECOND_SCRAPE_WAIT_MS: Ms = 150_000;
const SCRAPE_POLL_MS: Ms = 5_000;

/**
 * Retries the validation of the metrics while stable's pods are too new to have been scraped. Back-to-back releases
 * then need no manual re-run.
 */
export const retryUntilNewPodsAreScraped = async <CheckResult extends Attempt>(
  validate: (now: Ms) => Promise<CheckResult>,
  { clock, log, signal }: WaitContext,
  oldestPodCreatedAt: Ms | null,
): Promise<CheckResult> => {
  const start = clock.now();
  let result = await validate(start);
  for (let isLogged = false; !signal.aborted; isLogged = true) {
    const now = clock.now();
    const deadline = needsSecondScrape(result.findings)
      ? start + SECOND_SCRAPE_WAIT_MS
      : (oldestPodCreatedAt ?? 0) + NEW_POD_SCRAPE_WAIT_MS;
    const mayImprove = result.lacksSource === true || hasOnlyTransientErrors(result.findings);
    if (now >= deadline || !mayImprove) return result;
    const text = `Waiting up to ${Math.ceil((deadline - now) / 1000)}s for the metrics provider to scrape stable's new pods`;
    if (!isLogged) log({ at: now, group: 'Prepare', level: 'info', text });
    await clock.sleepUntil(now + SCRAPE_POLL_MS, signal).catch(() => undefined);
    result = await validate(clock.now());
  }
  return result;
};

const selectErrorFindings = (findings: readonly Finding[]): readonly Finding[] =>
  findings.filter(({ severity }) => severity === 'error');

/** True if there are errors, and all of them may clear after further scrapes. */
const hasOnlyTransientErrors = (findings: readonly Finding[]): boolean => {
  const errors = selectErrorFindings(findings);
  return errors.length > 0 && errors.every(({ expectedRecovery }) => expectedRecovery !== undefined);
};

const needsSecondScrape = (findings: readonly Finding[]): boolean =>
  selectErrorFindings(findings).some(({ expectedRecovery }) => expectedRecovery === 'soon');

/** Returns the creation time of stable's oldest pod, or null if no pod was read. */
export const findOldestStablePodCreationTime = (workload: Workload, cache: ObjectCache, target: Target): Ms | null => {
  const names = new Set(Object.keys(workload.observe(cache, target).stable?.restartFingerprints ?? {}));
  const creationTimes = [...cache.lists.values()]
    .flat()
    .filter(({ metadata }) => names.has(metadata.name))
    .map(({ metadata }) => Date.parse(metadata.creationTimestamp ?? ''))
    .filter((createdAt) => !Number.isNaN(createdAt));
  return creationTimes.length === 0 ? null : Math.min(...creationTimes);
};
