import { expect, test } from 'vitest';
import { updateRollout } from '../../../src/base/model/update-rollout.ts';
import { renderRolloutView } from '../../../src/front-ends/cli/view.ts';
import { buildChartSection } from '../../../src/report/chart/section.ts';
import { describeWeakGates } from '../../../src/report/gates.ts';
import { buildHarmOutput } from '../../../src/report/harm.ts';
import { toPlainText } from '../../../src/report/inline.ts';
import { buildRolloutChatLines } from '../../../src/report/notification/chat-lines.ts';
import { readCharts } from '../../pictures/mermaid.ts';
import { QUERY_RELEASES } from './query-fixtures.ts';

const WEAK = QUERY_RELEASES['query-weak-gates'];

test('a latency query gives the impact its requests, but no failures', () => {
  expect(buildHarmOutput(QUERY_RELEASES['query-latency-hangs'])).toMatchObject({
    canaryRequests: 1_600,
    canaryFailures: null,
  });
});

test("a chart has its threshold in the unit of the chart's title", () => {
  const [, ...charts] = readCharts(buildChartSection(QUERY_RELEASES['query-errors'], 0)?.body ?? '');

  expect(charts.map(({ title, lines }) => `${title} ${lines.at(-1)?.y}`)).toEqual([
    'error rate (%) 1,1',
    'p99 (ms) 500,500',
  ]);
});

test('the headline does not name a service-wide, unmeasured or dry-run gate', () => {
  const metrics = WEAK.analysis.metrics.map((metric) => ({ ...metric, readsCanary: true as const }));
  const plan = { ...WEAK.plan, metrics: WEAK.plan.metrics.map((spec) => ({ ...spec, dryRun: true })) };
  const rollouts = [{}, { analysis: { metrics } }, { record: { steps: [] } }, { plan }].map((changes) =>
    updateRollout(WEAK, changes),
  );

  expect(rollouts.map((rollout) => describeWeakGates(rollout.plan, rollout).length)).toEqual([2, 1, 1, 0]);
});

test('the live view and the chat message of queries match their golden file', async () => {
  const lines = [QUERY_RELEASES['query-promoted'], WEAK].flatMap((rollout) => [
    renderRolloutView(rollout, rollout.record.finishedAt ?? 0, (_style, text) => text),
    ...buildRolloutChatLines(rollout).map(toPlainText),
  ]);

  await expect(`${lines.join('\n\n')}\n`).toMatchFileSnapshot('golden/query-view-and-chat.golden.txt');
});
