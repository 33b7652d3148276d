// Checks what a user sees first: the log, the annotations, and the report without its collapsed sections.
import { describe, expect, test } from 'vitest';
import { readStepTable } from '../../audit/step-table.ts';
import { runAppScenario } from '../../sandbox/app/release.ts';
import { type Scenario, STATUS_HANGS } from '../../sandbox/app/scenario.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, runCommandJob, startShopRelease } from '../harness/rollout-control.ts';
import { inShop } from '../harness/shop.ts';

const OUTPUT_METRIC_NAME = /\bhttp:? (?:failures|latency)/;

const readAtAGlance = ({ summary, stdout }: { summary: string; stdout: string }) => {
  const report = summary.replaceAll(/<details.*?<\/details>/gs, '');
  const log = stdout.split('\n').filter((line) => !line.startsWith('::debug'));
  return {
    report,
    log,
    errors: log.filter((line) => /^::error|Error: /.test(line)),
    table: readStepTable(report),
  };
};

const release = async (scenario: Partial<Scenario>) => {
  const inputs = { weights: '20, 50', ...scenario.inputs };
  const { run } = await runAppScenario({ name: 'glance', expect: 'limit', rps: 20, ...scenario, inputs }, 1);
  const seen = readAtAGlance(run);
  expect([seen.report, ...seen.log].filter((text) => OUTPUT_METRIC_NAME.test(text))).toEqual([]);
  return { ...seen, outputs: run.outputs, result: JSON.parse(run.outputs['result'] ?? '') };
};

describe('a good release', () => {
  test('shows a headline, one table and the chart, with the figures that the app produced', async () => {
    const { report, table, errors, result } = await release({
      change: (_response, { random }) => ({ code: random() < 0.05 ? 500 : 200, ms: random() < 0.05 ? 400 : 40 }),
    });
    const blocks = report
      .replaceAll(/```mermaid.*?```/gs, '')
      .trim()
      .split(/\n\n+/);

    expect(blocks.map(([firstCharacter]) => firstCharacter)).toEqual(['#', '`', '|', 'S', '🟧']);
    expect(errors).toEqual([]);
    const ranges = { 'Error rate': [2, 8], 'Latency p99': [250, 500] } as const;
    expect(table.map(({ title }) => title)).toEqual(Object.keys(ranges));
    for (const [index, [least, most]] of Object.values(ranges).entries())
      for (const figures of [table[index]?.steps[0], table[index]?.steps[1], table[index]?.overall])
        for (const cell of [figures?.canary ?? '', figures?.stable ?? '']) {
          expect(Number.parseFloat(cell)).toBeGreaterThan(least);
          expect(Number.parseFloat(cell)).toBeLessThan(most);
        }
    expect(result.steps[0].metrics).toMatchObject([{ name: 'http: failures' }, { name: 'http: latency' }]);
  });

  test('with `skip-analysis`, nothing is shown as passed', async () => {
    const { report, log, result } = await release({ inputs: { 'skip-analysis': 'true' } });

    expect(result.status).toBe('promoted');
    expect([report, ...log].filter((text) => /passed|tested|✅/i.test(text))).toEqual([]);
  });
});

describe('a bad release', () => {
  test.each([
    ['errors', { code: 500 }, 'http: failures', 'Error rate'],
    ['404s', { code: 404 }, 'http: failures', '3xx and 4xx responses'],
    ['slow responses', { ms: 900 }, 'http: latency', 'Latency, mean'],
    ['hangs', { code: STATUS_HANGS }, 'http: failures', null],
  ])('logs one error for %s, and shows the fault in or below the table', async (_name, response, metric, row) => {
    const { report, table, log, errors, outputs, result } = await release({
      change: (_response, { isNew, random }) => (isNew && random() < 0.8 ? { ...response, harmed: true } : null),
    });

    expect(outputs).toMatchObject({ status: 'rolled-back', 'failed-metric': metric });
    expect(errors).toHaveLength(1);
    expect(log.filter((line) => line.includes(result.reason))).toHaveLength(1);
    if (row === null) return expect(report).toMatch(/^\| ❌ .* without a response \|$/m);
    const below = new RegExp(`^${row}: canary (?<canary>.+), stable (?<stable>.+)`, 'm').exec(report)?.groups;
    const { canary = '', stable = '' } = table.find(({ title }) => title === row)?.overall ?? below ?? {};
    expect(Number.parseFloat(canary)).toBeGreaterThan(5 * Number.parseFloat(stable));
    expect(table[0]?.overall?.canary).toContain(`/${result.harm.canaryRequests.toLocaleString('en')})`);
  });
});

test(
  'an abort fails the step without logging an error',
  inShop({}, async (shop) => {
    const running = startShopRelease(shop, { interval: '60s' });
    await running.waitForLogLine(HOLDING_WEIGHT);
    await runCommandJob(shop, 'abort');
    const ended = await running.ended;

    expectStatus(ended, 'aborted', 'aborted-by-user', 1);
    expect(readAtAGlance(ended).errors).toEqual([]);
  }),
);
