// Selects the metrics that stand for a rollout in its step table and its log. Several sources count the same requests,
// and each question is shown once.

import type { PlannedMetric } from './planned-metric.ts';
import { canAnswer } from './planned-metric.ts';
import { isMetricInUse } from './query-value.ts';
import type { Rollout } from './rollout.ts';

/** Returns the added metric to show for a question, or undefined if the team's own metric stands for it. */
const findShownAddedMetric = (rollout: Rollout, candidates: readonly PlannedMetric[]): PlannedMetric | undefined => {
  const added = candidates.filter(({ origin }) => origin === 'added');
  const failed = candidates.find(({ name }) => name === rollout.reason?.metric);
  if (failed !== undefined || added.length < candidates.length) return added.find((metric) => metric === failed);

  const hasSeenCanary = ({ name }: PlannedMetric): boolean =>
    rollout.analysis.metrics.some((state) => state.name === name && state.total.canary.requests > 0);
  return added.find(hasSeenCanary) ?? added[0];
};

/** Lists the team's metrics, and one added metric for each question that they leave open or that it has failed. */
export const listMainMetrics = (rollout: Rollout): readonly PlannedMetric[] => {
  const usable = rollout.plan.metrics.filter(({ name }) => isMetricInUse(rollout, name));
  const main = usable.filter(({ origin }) => origin !== 'added');
  for (const question of ['success', 'speed'] as const) {
    const candidates = usable.filter((metric) => canAnswer(metric, question) && !metric.dryRun);
    const shown = findShownAddedMetric(rollout, candidates);
    if (shown === undefined) continue;
    const replacedIndex = main.findIndex((metric) => candidates.includes(metric));
    if (replacedIndex === -1) main.push(shown);
    else main[replacedIndex] = shown;
  }
  return main;
};

/** True for a metric of the plan that another one stands for, or whose counts are unusable. */
export const isSecondaryMetric = (rollout: Rollout, name: string): boolean =>
  rollout.plan.metrics.some((metric) => metric.name === name) &&
  !listMainMetrics(rollout).some((metric) => metric.name === name);
