import { expect, test } from 'vitest';
import { inControllerShop } from '../harness/controller-shop.ts';
import { BAD_IMAGE, GOOD_IMAGE, inShop } from '../harness/shop.ts';

const ERRORS_BY_WORKLOAD_METRIC = `- name: errors
  query: |
    sum(rate(http_requests_total{workload="{{deployment}}", code=~"5.."}[5m]))
    / sum(rate(http_requests_total{workload="{{deployment}}"}[5m]))
  max: 0.05
`;

const relabel = [{ source_labels: ['pod'], regex: '(.+)-[^-]+-[^-]+', target_label: 'workload' }];

/** `abs` keeps the value, but the query is no longer recognised. */
const UNRECOGNISED_METRIC = ERRORS_BY_WORKLOAD_METRIC.replace(/sum.*\)/s, 'abs($&)');

test.each([
  ['a recognised query', ERRORS_BY_WORKLOAD_METRIC, false],
  ['a query that Prometheus evaluates', UNRECOGNISED_METRIC, true],
])(
  '%s does not count the errors of a rolled-back canary against the next canary of the same name',
  (_, metrics, isRangeShortened) =>
    inShop({ rps: 50, prometheus: { scrapeIntervalMs: 1_000, relabel } }, async (shop) => {
      const bad = await shop.release({ image: BAD_IMAGE, metrics });
      const fix = await shop.release({ image: GOOD_IMAGE, metrics });

      expect(bad.outputs).toMatchObject({ status: 'rolled-back', 'reason-code': 'metric-failed' });
      expect(bad.everything).not.toContain('an earlier canary');
      expect(fix.outputs, fix.stdout).toMatchObject({ status: 'promoted' });
      expect(fix.result.warnings.join().includes('an earlier canary')).toBe(isRangeShortened);
    })(),
);

test(
  "does not count an earlier canary's errors against the next one when Flagger runs the release",
  inControllerShop('Flagger', async (shop) => {
    const metrics = ERRORS_BY_WORKLOAD_METRIC.replaceAll(
      'workload="{{deployment}}"',
      'pod=~"{{deployment}}-[^-]+-[^-]+"',
    );
    await shop.users();
    const bad = await shop.start({ image: BAD_IMAGE, metrics }).ended;
    const fix = await shop.start({ image: GOOD_IMAGE, metrics }).ended;

    expect(bad.outputs, bad.stdout).toMatchObject({ status: 'rolled-back', 'reason-code': 'metric-failed' });
    expect(fix.outputs, fix.stdout).toMatchObject({ status: 'promoted' });
    expect(fix.result.warnings).toContainEqual(expect.stringContaining('an earlier canary'));
  }),
);
