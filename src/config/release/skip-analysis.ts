// `skip-analysis`: one step to all traffic, as soon as the pods are ready.
import type { Step } from '../../rollout/model/spec.ts';
import { ALL_TRAFFIC } from '../../util/units.ts';
import { SECOND } from '../text/durations.ts';
import { choiceOf, type Reading, textOf } from '../text/fields.ts';

/**
 * They stay valid next to `skip-analysis`, so that one workflow or config file serves both cases. `strategy` is still read,
 * because blue-green may do without a route.
 */
const SKIPPED: readonly string[] = [
  ...['weights', 'interval', 'steps', 'keep-stable', 'canary-replicas', 'min-canary-replicas'],
  ...['metrics', 'require-evidence', 'min-requests', 'prometheus', 'scrape', 'store'],
  ...['checks', 'load', 'mirror', 'preview', 'match', 'match-for', 'sticky'],
];

const isSkipped = (reading: Reading, name: string): boolean =>
  SKIPPED.some(
    (one) => name === one || (['prometheus', 'store', 'load'].includes(one) && name.startsWith(`${one}-`)),
  ) ||
  (name === 'until' && textOf(reading, name) !== 'promotion');

export const skipsAnalysis = (reading: Reading): boolean =>
  choiceOf(reading, 'skip-analysis', ['true', 'false'], 'false') === 'true';

/** The inputs without those that configure steps and analysis. */
export const withoutAnalysis = (reading: Reading): Reading => ({
  ...reading,
  given: (name) => (isSkipped(reading, name) ? null : reading.given(name)),
  warn: (rule, message) => (rule === 'metrics-not-configured' ? undefined : reading.warn(rule, message)),
});

/** Where stable is updated in place, it keeps traffic until its own rolling update is over. */
export const onlyStep = (isInPlace: boolean): Step => ({
  weight: isInPlace ? ALL_TRAFFIC / 2 : ALL_TRAFFIC,
  intervalMs: SECOND,
  approval: false,
});
