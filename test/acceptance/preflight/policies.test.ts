import { describe, expect, test } from 'vitest';
import type { AuditEntry } from '../../sandbox/cluster/requests.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { HOLDING_50_S } from '../harness/log-lines.ts';
import { startShopRelease } from '../harness/rollout-control.ts';
import type { ReleaseRun, Shop } from '../harness/shop.ts';
import { BAD_IMAGE, expectCleanedUp, expectRejected, filterApiCalls, GOOD_IMAGE, inShop } from '../harness/shop.ts';

const API_VERSION_BY_KIND = {
  NetworkPolicy: 'networking.k8s.io/v1',
  PodDisruptionBudget: 'policy/v1',
  PodMonitor: 'monitoring.coreos.com/v1',
} as const;
const CHECKOUT_SELECTOR = { matchLabels: { app: 'checkout' } };

const buildPolicy = (kind: keyof typeof API_VERSION_BY_KIND, name: string, spec: object): object => ({
  apiVersion: API_VERSION_BY_KIND[kind],
  kind,
  metadata: { name, namespace: 'shop', labels: { 'argocd.argoproj.io/instance': 'shop' } },
  spec,
});

/**
 * The policies of a well-run shop: restricted ingress to its pods and its database, a PodDisruptionBudget and a
 * PodMonitor.
 */
const POLICIES = [
  buildPolicy('NetworkPolicy', 'checkout', {
    podSelector: CHECKOUT_SELECTOR,
    policyTypes: ['Ingress'],
    ingress: [{ from: [{ namespaceSelector: { matchLabels: { role: 'gateway' } } }] }],
  }),
  buildPolicy('NetworkPolicy', 'database', {
    podSelector: { matchLabels: { app: 'database' } },
    policyTypes: ['Ingress'],
    ingress: [{ from: [{ podSelector: CHECKOUT_SELECTOR }], ports: [{ port: 5432, protocol: 'TCP' }] }],
  }),
  buildPolicy('PodDisruptionBudget', 'checkout', { selector: CHECKOUT_SELECTOR, minAvailable: 2 }),
  buildPolicy('PodMonitor', 'checkout', { selector: CHECKOUT_SELECTOR, podMetricsEndpoints: [{ port: 'http' }] }),
];
const ALLOW_ALL_POLICIES =
  'NetworkPolicy/checkout, NetworkPolicy/database, PodDisruptionBudget/checkout, PodMonitor/checkout';
const COPIED_KINDS = 'NetworkPolicy, PodDisruptionBudget, PodMonitor';
const EXPECTED_COPIES = [
  'networkpolicies checkout-canary',
  'networkpolicies database-canary-peers',
  'poddisruptionbudgets checkout-canary',
  'podmonitors checkout-canary',
];

const listPolicies = ({ cluster }: Shop) =>
  Object.entries(API_VERSION_BY_KIND).flatMap(([kind, apiVersion]) => cluster.list(apiVersion, kind, 'shop'));

/** Returns the kubeconfig of a user who may release, but may only read policies. */
const buildPolicyReaderKubeconfig = ({ cluster }: Shop): string => {
  const groups = ['', 'apps', 'autoscaling', 'coordination.k8s.io', 'gateway.networking.k8s.io'];
  const rules = [
    { apiGroups: ['*'], resources: ['*'], verbs: ['get', 'list', 'watch'] },
    { apiGroups: groups, resources: ['*'], verbs: ['*'] },
  ];
  return cluster.kubeconfig(cluster.token('narrow', rules));
};

/** Wraps a test body in a shop with the policies, and asserts afterwards that they are unchanged. */
const inShopWithPolicies = (options: Parameters<typeof inShop>[0], body: (shop: Shop) => Promise<void>) =>
  inShop(options, async (shop) => {
    shop.cluster.apply(POLICIES);
    const before = structuredClone(listPolicies(shop));
    await body(shop);
    expect(listPolicies(shop)).toEqual(before);
  });

/** A create request has the object's name only in its body. */
const getObjectName = ({ name, body }: AuditEntry): string =>
  name || String((body as { metadata?: { name?: unknown } } | null)?.metadata?.name ?? '');

const listPolicyWrites = (shop: Shop, verb: string): string[] =>
  shop.cluster
    .writes()
    .filter((call) => call.verb === verb && !call.dryRun && /policies|budgets|monitors/.test(call.resource))
    .map((call) => `${call.resource} ${getObjectName(call)}`)
    .sort();

const expectCopiesCreatedAndDeleted = (shop: Shop, { stdout }: ReleaseRun): void => {
  expect([listPolicyWrites(shop, 'create'), listPolicyWrites(shop, 'delete')], stdout).toEqual([
    EXPECTED_COPIES,
    EXPECTED_COPIES,
  ]);
};

describe.concurrent('policies that select stable but not the canary', () => {
  test(
    'copies a policy whose first list timed out',
    inShopWithPolicies({}, async (shop) => {
      // Pre-flight chooses the copies before it lists the Deployments, so all of that list's retries fail.
      let hasListedDeployments = false;
      shop.cluster.faults.push({
        matches: ({ verb, resource }) => {
          hasListedDeployments ||= verb === 'list' && resource === 'deployments';
          return resource === 'networkpolicies' && !hasListedDeployments;
        },
        answer: { kind: 'status', code: 504, reason: 'Timeout', message: 'request did not complete' },
      });
      const release = await shop.release();

      expect(release.stdout).toContain('request did not complete');
      expect(release.outputs['status']).toBe('promoted');
      expectCopiesCreatedAndDeleted(shop, release);
    }),
  );

  test(
    'rejects and names all policies that it may not copy, and writes nothing',
    inShopWithPolicies({}, async (shop) => {
      const release = await shop.release({ kubeconfig: buildPolicyReaderKubeconfig(shop) });

      expectRejected(shop, release, 'policy-mismatch');
      for (const name of ALLOW_ALL_POLICIES.split(', ')) expect(release.everything).toContain(`\`allow: ${name}\``);
      expect(release.everything).toMatch(/resources: \[[^\]]*networkpolicies/);
    }),
  );

  test(
    'warns about policies in `allow`, and plans a copy of any that is not listed',
    inShopWithPolicies({}, async (shop) => {
      const planWithCopy = await shop.release({
        command: 'plan',
        allow: ALLOW_ALL_POLICIES.replace(', NetworkPolicy/database', ''),
      });
      const planAllAllowed = await shop.release({ command: 'plan', allow: ALLOW_ALL_POLICIES });

      expect(planWithCopy.outputs['status'], planWithCopy.stdout).toBe('planned');
      expect(planWithCopy.everything).toContain('NetworkPolicy shop/database-canary-peers');
      expect(planAllAllowed.outputs['status'], planAllAllowed.stdout).toBe('planned');
      expect(planAllAllowed.everything).not.toContain('database-canary-peers');
      expect(planAllAllowed.result.warnings.join('\n')).toContain('(allowed by `allow: NetworkPolicy/database`)');
    }),
  );

  test(
    'copies policies for the canary by default, and deletes the copies after the promotion',
    inShopWithPolicies({ rps: 50 }, async (shop) => {
      const release = await shop.release({ image: GOOD_IMAGE, metrics: ERRORS_METRIC });

      expect(release.outputs['status'], release.stdout).toBe('promoted');
      expect(shop.traffic.report().lost).toBe(0);
      expectCopiesCreatedAndDeleted(shop, release);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'creates policy copies before the canary, and deletes them after it in a rollback',
    inShopWithPolicies({ rps: 50 }, async (shop) => {
      const release = await shop.release({
        copy: COPIED_KINDS,
        image: BAD_IMAGE,
        metrics: ERRORS_METRIC,
        interval: '20s',
      });

      expect(release.outputs['status'], release.stdout).toBe('rolled-back');
      expectCopiesCreatedAndDeleted(shop, release);
      const order = shop.cluster
        .writes()
        .filter((call) => !call.dryRun && getObjectName(call) === 'checkout-canary' && call.verb !== 'patch')
        .map(({ verb, resource }) => `${verb} ${resource}`);
      expect(order.indexOf('create networkpolicies')).toBeLessThan(order.indexOf('create deployments'));
      expect(order.indexOf('delete networkpolicies')).toBeGreaterThan(order.indexOf('delete deployments'));
      await expectCleanedUp(shop);
    }),
  );

  test(
    'the next run deletes and recreates the policy copies that a dead runner left',
    inShopWithPolicies({}, async (shop) => {
      const run = startShopRelease(shop, { copy: COPIED_KINDS, interval: '50s' });
      await run.waitForLogLine(HOLDING_50_S);
      await run.die();
      expect(listPolicyWrites(shop, 'delete')).toEqual([]);

      const next = await shop.release({ copy: COPIED_KINDS, 'on-expired': 'rollback' });

      expect(next.outputs['status'], next.stdout).toBe('promoted');
      expect(listPolicyWrites(shop, 'create')).toEqual([...EXPECTED_COPIES, ...EXPECTED_COPIES].sort());
      expect(listPolicyWrites(shop, 'delete')).toEqual([...EXPECTED_COPIES, ...EXPECTED_COPIES].sort());
      await expectCleanedUp(shop);
    }),
    180_000,
  );

  test(
    'rejects a policy copy whose name is already taken',
    inShop({}, async (shop) => {
      const nameClash = buildPolicy('PodMonitor', 'checkout-canary', { selector: { matchLabels: { app: 'cart' } } });
      shop.cluster.apply([...POLICIES, nameClash]);
      const release = await shop.release({ copy: COPIED_KINDS });

      expect(release.outputs['reason-code'], release.stdout).toBe('object-exists');
      expect(filterApiCalls(shop.cluster.writes(), 'create', 'podmonitors')).toEqual([]);
    }),
  );
});
