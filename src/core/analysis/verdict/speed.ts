// A warm-up must end. Holds or fails a canary whose slowness the comparison of rates has let pass.

import { LATENCY_SUM_KEY } from '../../../base/model/count-keys.ts';
import { assessSymptom } from '../experiments/doubt.ts';
import { findSlowdownDoubt, isSlowdownRelevant } from '../experiments/slowdown-doubt.ts';
import { buildVerdict } from '../questions/answer.ts';
import { isExcused } from '../questions/metric-score.ts';
import { findMissedWarmUp } from '../questions/speed/warm-up-end.ts';
import { listPodHistories } from '../windows/pod-history.ts';
import { measureRepairedShares } from '../windows/repairs.ts';
import { getKnownWarmUp, measureWarmUp } from '../windows/warm-up.ts';
import type { Check } from './check.ts';

/** Fails a canary whose slowness a warm-up excuses, if it lacks the improvement of that warm-up. */
const checkMissedWarmUp: Check = (rollout, spec, metric) => {
  // All requests of one scrape get its mean latency, so one or two scrapes of a busy pod look flat.
  if (listPodHistories(metric).every((periods) => periods.length <= 2)) return null;
  const extraLatencyByAge = measureWarmUp('latency', metric)?.extraLatency ?? [];
  const factor = findMissedWarmUp(extraLatencyByAge, getKnownWarmUp(rollout).extraLatency);
  if (factor === null || !isSlowdownRelevant(spec, metric, factor)) return null;
  // A canary that serves requests which stable fails may stay slower, because a failure is often faster.
  const hasRepairs = measureRepairedShares(rollout).size > 0;
  if (hasRepairs) return null;
  return buildVerdict(
    'failed',
    `the canary has ${factor.toFixed(1)}x stable's latency and is not getting faster, unlike new pods of the old version`,
  );
};

/**
 * Holds a canary that is still slow in its last step while it may get faster or new scrapes are due, and then fails it.
 * The failure starts a control where one is possible, and asks for a recheck if a client or incident may be the cause.
 */
const checkSlowdownHasEnded: Check = (rollout, spec, metric) => {
  const doubt = findSlowdownDoubt(rollout, spec, metric);
  if (doubt === null) return null;
  const assessment = assessSymptom(rollout, metric, { signal: 'slowness', countKind: LATENCY_SUM_KEY, route: null });
  if (isExcused(assessment)) return null;

  const finding = `the canary still has ${doubt.factor.toFixed(1)}x stable's latency in the last step`;
  if (doubt.experiment === 'hold' || assessment.kind === 'unmeasured')
    return buildVerdict('held', `${finding}. The weight is held to see whether it gets faster`);
  const failure = buildVerdict('failed', finding);
  return assessment.kind === 'doubtful' ? { ...failure, recheckCause: assessment.doubt } : failure;
};

export const askSpeed: Check = (rollout, spec, metric) =>
  checkMissedWarmUp(rollout, spec, metric) ?? checkSlowdownHasEnded(rollout, spec, metric);
