import { expect, test } from 'vitest';
import type { Question } from '../../../src/base/model/planned-metric.ts';
import { toPlainText } from '../../../src/report/inline.ts';
import { describePlannedSources } from '../../../src/report/sources.ts';
import { buildTestPlan } from '../../fakes/rollout.ts';

test.each<[Question[], string | undefined]>([
  [['share', 'success', 'speed'], undefined],
  [['share', 'success'], 'latency'],
  [['speed'], 'error rate, unanswered requests'],
])('a metric that answers %j leaves open: %s', (questions, open) => {
  const plan = buildTestPlan();
  const metrics = plan.metrics.slice(0, 1).map((metric) => ({ ...metric, questions }));

  const line = describePlannedSources({ ...plan, metrics });

  expect(line && toPlainText(line).split('Not measured: ')[1]).toBe(open);
});
