import type { Finding } from '../findings/finding.ts';
import type { ObjectCache } from '../kube/objects/objects.ts';
import type { Clock } from '../ports/clock.ts';
import type { Workload } from '../ports/workload.ts';
import type { Entry } from '../rollout/model/journal.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { Ms } from '../util/units.ts';

export interface Waiting {
  readonly clock: Clock;
  readonly log: (entry: Entry) => void;
  readonly signal: AbortSignal;
}

/** Stores scrape every 15 to 60 s, and a rate needs two scrapes. */
const YOUNG_MS: Ms = 90_000;
const SECOND_SCRAPE_MS: Ms = 150_000;
const PACE_MS: Ms = 5_000;

/**
 * Asks again while the store can only lack stable's data because its pods have just started: whoever releases twice in a row
 * would otherwise have to run again by hand.
 */
export const whenScraped = async <Checked extends { readonly findings: readonly Finding[] }>(
  check: (now: Ms) => Promise<Checked>,
  { clock, log, signal }: Waiting,
  bornAt: Ms | null,
): Promise<Checked> => {
  const start = clock.now();
  let checked = await check(start);
  for (let isLogged = false; !signal.aborted; isLogged = true) {
    const now = clock.now();
    const until = isOnceScraped(checked.findings) ? start + SECOND_SCRAPE_MS : (bornAt ?? 0) + YOUNG_MS;
    if (now >= until || !isMissing(checked.findings)) return checked;
    const text = `the store has not scraped stable's new pods often enough; waiting for that, at most ${Math.ceil((until - now) / 1000)} s`;
    if (!isLogged) log({ at: now, group: 'prepare', level: 'info', text });
    await clock.sleepUntil(now + PACE_MS, signal).catch(() => undefined);
    checked = await check(clock.now());
  }
  return checked;
};

const errorsIn = (findings: readonly Finding[]): readonly Finding[] =>
  findings.filter(({ severity }) => severity === 'error');

/** Nothing else is wrong. */
const isMissing = (findings: readonly Finding[]): boolean => {
  const errors = errorsIn(findings);
  return errors.length > 0 && errors.every(({ passes }) => passes !== undefined);
};

const isOnceScraped = (findings: readonly Finding[]): boolean =>
  errorsIn(findings).some(({ passes }) => passes === 'soon');

/** When the oldest of stable's pods was made; null: none was read. */
export const stableSince = (workload: Workload, cache: ObjectCache, target: Target): Ms | null => {
  const names = new Set(Object.keys(workload.observe(cache, target).stable?.lives ?? {}));
  const born = [...cache.lists.values()].flat().flatMap(({ metadata }) => {
    const at = names.has(metadata.name) ? Date.parse(metadata.creationTimestamp ?? '') : Number.NaN;
    return Number.isNaN(at) ? [] : [at];
  });
  return born.length === 0 ? null : Math.min(...born);
};
