import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { BAD, expectRejected, inShop, type Shop } from './shop.ts';

const DOWN = 'receive series from Addr: 10.0.0.1:10901: rpc error: code = Unavailable';

/** The store that has the failures is down: the one before it answers without them. */
const loseFailures = (shop: Shop, of: RegExp): void => {
  shop.prometheus.faults.push({
    matches: (query) => query.includes('5..') && of.test(query),
    answer: { kind: 'result', data: { resultType: 'matrix', result: [] }, warnings: [DOWN] },
  });
};

describe.concurrent('failures that the metrics store could not reach', () => {
  test(
    'are no good news: a bad release is not promoted',
    inShop({ rps: 200 }, async (shop) => {
      loseFailures(shop, /canary/);
      const release = await shop.release({ image: BAD, metrics: ERRORS_METRIC, 'no-data-timeout': '2s' });

      expect(release.outputs).toMatchObject({
        status: 'rolled-back',
        'reason-code': 'metric-no-data',
        'failed-metric': 'errors',
      });
      expect(release.everything).toContain('partial response');
    }),
  );

  test(
    'of stable are found before anything is written',
    inShop({ rps: 100 }, async (shop) => {
      loseFailures(shop, /./);
      const release = await shop.release({ metrics: ERRORS_METRIC });

      expectRejected(shop, release, 'metrics-unreachable');
      expect(release.outputs['reason']).toContain('partial response: receive series from');
    }),
  );
});
