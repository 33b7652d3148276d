// A busy app without route labels does not show whether it counts its health probes, so they are subtracted. If it does
// not count them, that removes the canary's few successes and inflates its error rate. The canary has so little traffic
// that it can often disprove the assumption. Until it does, the comparison gives it the benefit of the doubt.

import { REQUESTS_KEY, toCountKey } from '../../../base/model/count-keys.ts';
import { addRouteCounts, type ScrapeReading } from '../../../base/model/readings.ts';
import type { Signals } from '../../../base/model/signals.ts';
import type { Ms } from '../../../base/util/units.ts';
import type { Cursors } from './increments.ts';

const DISPROVED_KEY = 'probes-not-counted';
/** The kubelet may be late by this share of a probe's period. */
const PROBE_DELAY_SHARE = 0.2;

export const withProbesDisproved = (cursors: Cursors, at: Ms): Cursors => ({ [DISPROVED_KEY]: [at, 0], ...cursors });

export const isGuessingProbes = ({ areProbesAssumed }: Signals, cursors: Cursors): boolean =>
  areProbesAssumed === true && cursors[DISPROVED_KEY] === undefined;

/** Disproves the assumption if a canary pod has counted fewer requests than its probes alone would have sent. */
export const checkAssumedProbes = (readings: readonly ScrapeReading[], cursors: Cursors, signals: Signals): Cursors => {
  if (!isGuessingProbes(signals, cursors)) return cursors;
  const probes = signals.probes.filter(({ route, isStartup }) => route === null && !isStartup);
  const updated = { ...cursors };
  for (const { pod, to, requests } of readings) {
    // Direct scrapes are too frequent for each to contain a probe, so they are added up until one is due.
    const key = `probe-window|${pod}`;
    const window = updated[key];
    const [from, counted] = window === undefined ? [to, 0] : [window[0], window[1] + requests];
    const due = probes.reduce(
      (sum, { intervalMs }) => sum + Math.max(0, Math.floor((to - from) / intervalMs - PROBE_DELAY_SHARE)),
      0,
    );
    if (counted < due) return withProbesDisproved(updated, to);
    updated[key] = due === 0 ? [from, counted] : [to, 0];
  }
  return updated;
};

/** An app that leaves its probes out of its metrics is not assumed to count its scrapes either. */
export const withoutDisprovedAssumptions = (signals: Signals, cursors: Cursors): Signals => {
  if (!signals.areProbesAssumed || isGuessingProbes(signals, cursors)) return signals;
  const probes = signals.probes.filter(({ route }) => route !== null);
  if (!signals.areScrapesAssumed) return { ...signals, probes };
  const { directScrape: _unused, areScrapesAssumed: _disproved, ...certain } = signals;
  return { ...certain, probes, scrapeCounting: 'not-counted' };
};

/**
 * Counts the assumed probes as successful users again, so that a wrong assumption cannot fail a version. A mean latency
 * is computed from the counts by route, which for an error metric also measure the traffic share and must not change.
 */
export const withAssumedProbesAsUsers = (reading: ScrapeReading, kind: 'counted' | 'latency'): ScrapeReading => {
  const { assumedProbes = 0, requests, counts } = reading;
  if (assumedProbes === 0) return reading;
  return {
    ...reading,
    requests: requests + assumedProbes,
    counts: kind === 'latency' ? addRouteCounts([counts, { [toCountKey(REQUESTS_KEY, '')]: assumedProbes }]) : counts,
  };
};
