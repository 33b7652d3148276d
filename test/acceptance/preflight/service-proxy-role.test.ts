import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { CLUSTER_ADMIN_RULES, isAllowedByRbac, type RbacRule } from '../../sandbox/cluster/access.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { expectRejected, inShop, type ReleaseRun, type Shop } from '../harness/shop.ts';

const parseMonitoringRoleRules = (yaml: string): readonly RbacRule[] =>
  parseAllDocuments(yaml)
    .map((document) => document.toJS() as { kind: string; metadata: { namespace: string }; rules: readonly RbacRule[] })
    .filter(({ kind, metadata }) => kind === 'Role' && metadata.namespace === 'monitoring')
    .flatMap(({ rules }) => rules.map((rule) => ({ ...rule, namespaces: ['monitoring'] })));

const runPlanWithRules = (shop: Shop, user: string, rules: readonly RbacRule[]): Promise<ReleaseRun> => {
  const shopAdminRules = CLUSTER_ADMIN_RULES.map((rule) => ({ ...rule, namespaces: ['shop'] }));
  return shop.release({
    command: 'plan',
    metrics: ERRORS_METRIC,
    prometheus: 'service://monitoring/prometheus:9090',
    kubeconfig: shop.cluster.kubeconfig(shop.cluster.token(user, [...shopAdminRules, ...rules])),
  });
};

const canProxyToService = (rules: readonly RbacRule[], name: string): boolean =>
  isAllowedByRbac(
    { user: 'ci', rules },
    { verb: 'get', group: '', resource: 'services/proxy', name, namespace: 'monitoring' },
  );

test(
  "the quick start's Role can proxy to Prometheus, but not to another Service",
  inShop({ rps: 50 }, async (shop) => {
    const rules = parseMonitoringRoleRules(
      readFileSync(join(import.meta.dirname, '../../../docs/account.yaml'), 'utf8'),
    );

    expectStatus(await runPlanWithRules(shop, 'quick-start', rules), 'planned', 'planned', 0);
    expect(canProxyToService(rules, 'alertmanager:9093')).toBe(false);
  }),
);

test(
  'the Role printed in a rejection can proxy to Prometheus, but not to another Service',
  inShop({ rps: 50 }, async (shop) => {
    const rejected = await runPlanWithRules(shop, 'without', []);
    expectRejected(shop, rejected, 'forbidden');
    const rules = parseMonitoringRoleRules(/```yaml\n([\s\S]*?)```/.exec(rejected.summary)?.[1] ?? '');

    expectStatus(await runPlanWithRules(shop, 'granted', rules), 'planned', 'planned', 0);
    expect(canProxyToService(rules, 'alertmanager:9093')).toBe(false);
  }),
);

test(
  'accepts a `services/proxy` Role without resourceNames',
  inShop({ rps: 50 }, async (shop) => {
    const rule = { apiGroups: [''], resources: ['services/proxy'], verbs: ['get'], namespaces: ['monitoring'] };

    expectStatus(await runPlanWithRules(shop, 'earlier', [rule]), 'planned', 'planned', 0);
  }),
);
