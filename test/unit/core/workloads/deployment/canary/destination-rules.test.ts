import { describe, expect, test } from 'vitest';
import { listSubsetsLosingPods } from '../../../../../../src/core/workloads/deployment/canary/destination-rules.ts';
import { buildTrackedPolicy } from '../policies.ts';
import { buildClusterIpService, buildHealthyDeployment, resolveTargetOrThrow } from '../world.ts';

type Labels = Readonly<Record<string, string>>;

const LABELS = { app: 'checkout', version: 'v1', track: 'stable' };
const STABLE_OBJECTS = [
  buildHealthyDeployment({ labels: LABELS, selector: { matchLabels: { app: 'checkout' } } }),
  buildClusterIpService('checkout', { app: 'checkout' }),
];

const planDestinationRuleCopies = (...rules: readonly Record<string, unknown>[]) =>
  resolveTargetOrThrow(
    [...STABLE_OBJECTS, ...rules.map((spec, index) => buildTrackedPolicy('DestinationRule', `rule-${index}`, spec))],
    {
      copiedKinds: ['DestinationRule'],
    },
  ).copiedResources.map(({ ref, manifest }) => ({ name: ref.name, spec: (manifest as { spec: unknown }).spec }));

const trafficPolicy = {
  loadBalancer: { consistentHash: { httpHeaderName: 'x-user' } },
  tls: { mode: 'ISTIO_MUTUAL' },
  portLevelSettings: [{ port: { number: 80 }, outlierDetection: { consecutive5xxErrors: 7 } }],
};

describe('copying a DestinationRule', () => {
  test.each([
    ['checkout', 'checkout-canary'],
    ['checkout.shop', 'checkout-canary.shop'],
    ['checkout.shop.svc', 'checkout-canary.shop.svc'],
    ['checkout.shop.svc.k8s.example', 'checkout-canary.shop.svc.k8s.example'],
  ])('copies a DestinationRule for host %s to host %s, with the same traffic policy', (host, canaryHost) => {
    expect(planDestinationRuleCopies({ host, trafficPolicy, exportTo: ['.'] })).toEqual([
      { name: 'rule-0-canary', spec: { host: canaryHost, trafficPolicy, exportTo: ['.'] } },
    ]);
  });

  test("keeps the subsets that contain stable's pods, without the labels that differ on the canary", () => {
    const [copy] = planDestinationRuleCopies({
      host: 'checkout',
      subsets: [
        { name: 'v1', labels: { version: 'v1' }, trafficPolicy },
        { name: 'own', labels: { app: 'checkout', track: 'stable' } },
        { name: 'v2', labels: { version: 'v2' } },
        { name: 'other', labels: { app: 'cart' } },
        { name: 'all' },
      ],
    });

    expect(copy?.spec).toEqual({
      host: 'checkout-canary',
      subsets: [
        { name: 'v1', labels: { version: 'v1' }, trafficPolicy },
        { name: 'own', labels: { track: 'stable' } },
        { name: 'all' },
      ],
    });
  });

  test('omits `subsets` from the copy if no subset is left', () => {
    expect(
      planDestinationRuleCopies({ host: 'checkout', subsets: [{ name: 'v2', labels: { version: 'v2' } }] }),
    ).toEqual([{ name: 'rule-0-canary', spec: { host: 'checkout-canary' } }]);
  });

  test.each([
    ['wildcards', [{ host: '*.shop.svc.cluster.local' }, { host: '*' }]],
    ['another namespace', [{ host: 'checkout.cart.svc.cluster.local' }]],
    ['a host that only shares a prefix', [{ host: 'checkout.shop.example.com' }, { host: 'checkout-api' }]],
    ['stable, if the canary already has one', [{ host: 'checkout' }, { host: 'checkout-canary.shop' }]],
    ['missing or invalid hosts', [{}, { host: '' }, { host: 7 }, { host: '.' }]],
  ])('copies no DestinationRule for %s', (_, rules) => {
    expect(planDestinationRuleCopies(...rules)).toEqual([]);
  });

  test('copies every DestinationRule for the host, because Istio merges their subsets', () => {
    expect(planDestinationRuleCopies({ host: 'checkout' }, { host: 'checkout.shop.svc.cluster.local' })).toHaveLength(
      2,
    );
  });
});

describe('listSubsetsLosingPods', () => {
  const rule = buildTrackedPolicy('DestinationRule', 'checkout', {
    host: 'checkout',
    subsets: [{ name: 'v1', labels: { version: 'v1' } }, { name: 'app', labels: { app: 'checkout' } }, { name: 'all' }],
  });

  test('lists the subsets that would lose their pods when the new version changes a label', () => {
    const listLostSubsets = (currentLabels: Labels, newLabels: Labels, destinationRule = rule) =>
      listSubsetsLosingPods(destinationRule, { service: 'checkout', namespace: 'shop', currentLabels, newLabels });
    const newLabels = { ...LABELS, version: 'v2' };
    const withHost = (host: string) => ({ ...rule, spec: { ...(rule['spec'] as object), host } });

    expect(listLostSubsets(LABELS, newLabels)).toEqual(['v1']);
    expect(listLostSubsets(LABELS, LABELS)).toEqual([]);
    expect(listLostSubsets({ app: 'checkout' }, { app: 'checkout', version: 'v1' })).toEqual([]);
    expect(listLostSubsets(LABELS, newLabels, withHost('*.shop.svc.cluster.local'))).toEqual(['v1']);
    expect(listLostSubsets(LABELS, newLabels, withHost('cart'))).toEqual([]);
  });
});
