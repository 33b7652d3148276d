// When an analysis of a Rollout runs, and how many bad measurements it tolerates.
// argo-rollouts 9f8d111, analysis/analysis.go (`assessMetricStatus`).

import { formatDuration } from '../../config/text/durations.ts';
import { canonical } from '../../util/shape.ts';
import { MINUTE } from '../course.ts';
import { at, durationIn, type Field, itemsOf, keyOf, numberAt, numberIn, specOf } from '../read/field.ts';
import { byHand, changed, fatesIn, type Keys, type Row, remark } from '../row.ts';
import { type Measuring, settingOf } from './templates.ts';

const isBackground = (analysis: Field): boolean => keyOf(analysis) === 'analysis' && !analysis.path.includes('steps');

/** Whether Argo ran it only after the canary had had a smaller share without it. */
export const isLate = (analysis: Field): boolean => {
  if (keyOf(analysis) !== 'analysis') return keyOf(analysis) === 'postPromotionAnalysis';
  const index = isBackground(analysis) ? (numberAt(analysis, 'startingStep') ?? 0) : Number(analysis.path.at(-2));
  const before = itemsOf(at(specOf(analysis.source), 'strategy', 'canary', 'steps')).slice(0, index + 1);
  const first = before.findIndex((step) => canonical(at(step, 'analysis').value ?? null) === canonical(analysis.value));
  const weights = before.slice(0, first < 0 ? undefined : first).map((step) => numberAt(step, 'setWeight') || null);
  return new Set(weights.filter((weight) => weight !== null)).size > 1;
};

export const lateRows = (analysis: Field): readonly Row[] => {
  const when = keyOf(analysis) === 'analysis' ? 'from a later step on' : 'after the switch, with all traffic';
  const text = `Argo applied these limits only ${when}. Here they apply from the first weight on. If a good canary cannot meet them that early, loosen them, set \`ignore-first\`, or add \`dry-run: true\` to the metric.`;
  return isLate(analysis) ? [remark(byHand(analysis, text))] : [];
};

const HOUR = 60 * MINUTE;

/** The keys for how many bad measurements roll back, and what that means beside Argo's `failureLimit`. */
const toleranceOf = (measuring: Measuring): readonly [Keys, string] => {
  const numberOf = (key: string): number | null => numberIn(settingOf(measuring, key));
  const limit = numberOf('failureLimit') ?? 0;
  if (limit < 0) {
    const inAnHour = Math.ceil(HOUR / (durationIn(settingOf(measuring, 'interval')) || MINUTE));
    const count = numberOf('count') ?? 0;
    const checks = count > 0 ? Math.max(1, count - (numberOf('consecutiveSuccessLimit') ?? 1) + 1) : inAnHour;
    return [
      { 'failed-checks': checks },
      `In Argo a bad measurement never failed it. Here a \`query\` holds the step while it is bad, and rolls back at ${checks} bad measurements: raise \`failed-checks\` to wait longer. Counted metrics roll back as soon as the evidence is enough.`,
    ];
  }
  if (limit > 0 && isBackground(measuring.analysis))
    return [
      { 'failed-checks': limit + 1 },
      '`failed-checks` of a `query`, counted over the whole release as in Argo. No step ends while a measurement is bad. Counted metrics need none.',
    ];
  return [
    limit > 0 ? { 'failure-limit': limit } : {},
    '`failure-limit` of a `query`, counted anew in each step. Counted metrics need none.',
  ];
};

export const paceOf = (measuring: Measuring): Keys => {
  const every = durationIn(settingOf(measuring, 'interval'));
  return { ...(every === null ? {} : { every: formatDuration(every) }), ...toleranceOf(measuring)[0] };
};

export const toleranceRows = (measuring: Measuring): readonly Row[] =>
  fatesIn(measuring.metric, [['failureLimit', changed, toleranceOf(measuring)[1]]]);
