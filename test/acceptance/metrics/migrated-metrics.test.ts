import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import {
  ARGO_ISTIO_ROUTING,
  buildArgoObject,
  buildArgoRolloutFixture,
  getMigratedConfig,
  migrateFromObjects,
} from '../../unit/migrate/fixtures.ts';
import { inShop } from '../harness/shop.ts';

const migrateArgoMetric = (query: string, successCondition: string): string => {
  const provider = { prometheus: { address: 'http://p.monitoring:9090', query } };
  const migration = migrateFromObjects(
    buildArgoRolloutFixture({ ...ARGO_ISTIO_ROUTING, analysis: { templates: [{ templateName: 'web' }] } }),
    buildArgoObject('AnalysisTemplate', { metrics: [{ name: 'm', successCondition, provider }] }),
  );
  return stringify(getMigratedConfig(migration).metrics);
};

const PER_POD_QUERY = 'rate(http_requests_total{pod=~"web-.*"}[1m])';

test.for([
  [PER_POD_QUERY, 'all(result, # < 1000)', 'promoted'],
  [PER_POD_QUERY, 'all(result, # < 0.001)', 'rolled-back'],
  ['sum(rate(http_requests_total{service="web"}[1m]))', 'result[0] >= 10', 'promoted'],
] as const)(
  'with the metrics that `migrate` prints for %s and %s, a good version is %s',
  ([query, condition, status]) =>
    inShop({ rps: 20, prometheus: { scrapeIntervalMs: 3_000 } }, async (shop) => {
      const inputs = {
        weights: '20',
        interval: '30s',
        'min-requests': '5',
        metrics: migrateArgoMetric(query, condition),
      };
      const { outputs } = await shop.release(inputs, { timeoutMs: 3_600_000 });
      expect(outputs['status'], outputs['reason']).toBe(status);
    })(),
);
