import type { MetricState, MetricVerdict, Stream, Tally } from '../rollout/model/rollout.ts';
import type { MetricSpec } from '../rollout/model/spec.ts';
import { failureRatio } from './evidence.ts';
import { rates } from './verdict-text.ts';

/**
 * Requests are looked at in blocks of so many, so that a failure in the last minute of an hour is not thinned out by the rest.
 * A cohort of which every fifth request fails anyway has half of a block fail twice in a million.
 */
const BLOCK = 50;

const isTotalFailure = (cohort: Tally, others: Tally): boolean =>
  cohort.failures >= BLOCK / 2 && failureRatio(cohort) >= 0.5 && failureRatio(others) < failureRatio(cohort) / 2;

const SHOWN: MetricVerdict = {
  kind: 'ignored',
  odds: null,
  explanation: 'not analysed, because a cohort is not a random sample of users',
};

const nextBlock = (stream: Stream): Stream => ({ ...stream, pending: { stable: null, canary: null } });

/** Chosen users differ from the others whatever version they have: only what no choice of people explains is a verdict. */
export const analyseCohort = (spec: MetricSpec | undefined, metric: MetricState): MetricState => {
  const { canary = null, stable = null } = metric.streams[0]?.pending ?? {};
  if (spec?.kind !== 'counted' || canary === null || stable === null) return { ...metric, verdict: SHOWN };
  if (!isTotalFailure(canary, stable))
    return {
      ...metric,
      verdict: SHOWN,
      streams: canary.requests < BLOCK ? metric.streams : metric.streams.map(nextBlock),
    };
  const explanation = `${rates({ canary, stable })}. The canary fails for most of the cohort`;
  return { ...metric, verdict: { kind: 'failed', odds: null, explanation } };
};
