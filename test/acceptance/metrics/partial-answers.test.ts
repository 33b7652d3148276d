import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { BAD_IMAGE, inShop, type Shop } from '../harness/shop.ts';

const STORE_DOWN_WARNING = 'receive series from Addr: 10.0.0.1:10901: rpc error: code = Unavailable';

/**
 * Simulates a partial response: the backend that holds the canary's series is down, and the querier
 * responds without them.
 */
const dropCanarySeries = (shop: Shop): void => {
  shop.prometheus.faults.push({
    matches: (query) => query.includes('canary'),
    answer: { kind: 'result', data: { resultType: 'matrix', result: [] }, warnings: [STORE_DOWN_WARNING] },
  });
};

describe.concurrent('a partial response from the metrics provider', () => {
  test(
    'does not promote a bad release whose failures are missing from a partial response',
    inShop({ rps: 200 }, async (shop) => {
      dropCanarySeries(shop);
      const release = await shop.release({ image: BAD_IMAGE, metrics: ERRORS_METRIC, 'no-data-timeout': '2s' });

      expect(release.outputs).toMatchObject({
        status: 'rolled-back',
        'reason-code': 'metric-no-data',
        'failed-metric': 'errors',
      });
      expect(release.everything).toContain('partial response');
    }),
  );
});
