import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { EVERYTHING, isAllowed, type Rule } from '../sandbox/cluster/access.ts';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { expectRejected, inShop, type Release, type Shop } from './shop.ts';
import { expectStatus } from './steering.ts';

const rulesForMonitoring = (yaml: string): readonly Rule[] =>
  parseAllDocuments(yaml)
    .map((one) => one.toJS() as { kind: string; metadata: { namespace: string }; rules: readonly Rule[] })
    .filter(({ kind, metadata }) => kind === 'Role' && metadata.namespace === 'monitoring')
    .flatMap(({ rules }) => rules.map((rule) => ({ ...rule, namespaces: ['monitoring'] })));

const plan = (shop: Shop, user: string, rules: readonly Rule[]): Promise<Release> => {
  const inShopOnly = EVERYTHING.map((rule) => ({ ...rule, namespaces: ['shop'] }));
  return shop.release({
    command: 'plan',
    metrics: ERRORS_METRIC,
    prometheus: 'service://monitoring/prometheus:9090',
    kubeconfig: shop.cluster.kubeconfig(shop.cluster.token(user, [...inShopOnly, ...rules])),
  });
};

const reaches = (rules: readonly Rule[], name: string): boolean =>
  isAllowed(
    { user: 'ci', rules },
    { verb: 'get', group: '', resource: 'services/proxy', name, namespace: 'monitoring' },
  );

test(
  'the Role of the quick start reaches Prometheus and no other Service',
  inShop({ rps: 50 }, async (shop) => {
    const rules = rulesForMonitoring(readFileSync(join(import.meta.dirname, '../../docs/account.yaml'), 'utf8'));

    expectStatus(await plan(shop, 'quick-start', rules), 'planned', 'planned', 0);
    expect(reaches(rules, 'alertmanager:9093')).toBe(false);
  }),
);

test(
  'the Role in a refusal reaches Prometheus and no other Service',
  inShop({ rps: 50 }, async (shop) => {
    const refused = await plan(shop, 'without', []);
    expectRejected(shop, refused, 'forbidden');
    const rules = rulesForMonitoring(/```yaml\n([\s\S]*?)```/.exec(refused.summary)?.[1] ?? '');

    expectStatus(await plan(shop, 'granted', rules), 'planned', 'planned', 0);
    expect(reaches(rules, 'alertmanager:9093')).toBe(false);
  }),
);

test(
  'a Role without resourceNames keeps working',
  inShop({ rps: 50 }, async (shop) => {
    const rule = { apiGroups: [''], resources: ['services/proxy'], verbs: ['get'], namespaces: ['monitoring'] };

    expectStatus(await plan(shop, 'earlier', [rule]), 'planned', 'planned', 0);
  }),
);
