import { describe, expect, test } from 'vitest';
import { inShop } from './shop.ts';

const RATIO = `- name: error rate
  query: |
    sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[5m]))
      / sum(rate(http_requests_total{pod=~"{{pods}}"}[5m]))
  max: 0.05
`;

describe.concurrent('a stable that has just started', () => {
  test.each([
    ['a query', RATIO],
    ['a preset', '- preset: http\n'],
  ])('is waited for until the store has read it, judged by %s', (_, metrics) =>
    inShop({ prometheus: { scrapeIntervalMs: 15_000 } }, async (shop) => {
      shop.traffic.start({ rps: 20, target: 'httproute/checkout' });
      const release = await shop.release({ command: 'plan', metrics });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'planned' });
      expect(release.everything).toContain("for the metrics provider to scrape stable's new pods");
    })(),
  );
});
