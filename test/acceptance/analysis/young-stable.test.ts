import { describe, expect, test } from 'vitest';
import { inShop } from '../harness/shop.ts';

const ERROR_RATE_METRIC = `- name: error rate
  query: |
    sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[5m]))
      / sum(rate(http_requests_total{pod=~"{{pods}}"}[5m]))
  max: 0.05
`;

describe.concurrent('a stable that has just started', () => {
  test.each([
    ['a query', ERROR_RATE_METRIC],
    ['a preset', '- preset: http\n'],
  ])('waits until Prometheus has scraped a newly started stable, with %s', (_, metrics) =>
    inShop({ prometheus: { scrapeIntervalMs: 15_000 } }, async (shop) => {
      shop.traffic.start({ rps: 20, target: 'httproute/checkout' });
      const release = await shop.release({ command: 'plan', metrics });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'planned' });
      expect(release.everything).toContain("for the metrics provider to scrape stable's new pods");
    })(),
  );
});
