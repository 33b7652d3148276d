import { expect, test } from 'vitest';
import { under } from './followed.ts';
import { BAD, GOOD, inShop } from './shop.ts';

const BY_NAME = `- name: errors
  query: |
    sum(rate(http_requests_total{workload="{{deployment}}", code=~"5.."}[5m]))
    / sum(rate(http_requests_total{workload="{{deployment}}"}[5m]))
  max: 0.05
`;

const relabel = [{ source_labels: ['pod'], regex: '(.+)-[^-]+-[^-]+', target_label: 'workload' }];

test(
  'the fix right after a rollback is not judged by what the canary before it did under the same name',
  inShop({ rps: 50, prometheus: { scrapeIntervalMs: 1_000, relabel } }, async (shop) => {
    const bad = await shop.release({ image: BAD, metrics: BY_NAME });
    const fix = await shop.release({ image: GOOD, metrics: BY_NAME });

    expect(bad.outputs).toMatchObject({ status: 'rolled-back', 'reason-code': 'metric-failed' });
    expect(bad.everything).not.toContain('an earlier canary');
    expect(fix.outputs, fix.stdout).toMatchObject({ status: 'promoted' });
    expect(fix.result.warnings).toContainEqual(expect.stringContaining('an earlier canary'));
  }),
);

test(
  'nor is it where Flagger carries the release out',
  under('Flagger', async (shop) => {
    const metrics = BY_NAME.replaceAll('workload="{{deployment}}"', 'pod=~"{{deployment}}-[^-]+-[^-]+"');
    await shop.users();
    const bad = await shop.start({ image: BAD, metrics }).ended;
    const fix = await shop.start({ image: GOOD, metrics }).ended;

    expect(bad.outputs, bad.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'metric-failed' });
    expect(fix.outputs, fix.stdout).toMatchObject({ status: 'promoted' });
    expect(fix.result.warnings).toContainEqual(expect.stringContaining('an earlier canary'));
  }),
);
