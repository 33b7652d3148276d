import { describe, expect, test } from 'vitest';
import { listSubsetsLosingPods } from '../../../../../src/workloads/deployment/canary/destination-rules.ts';
import { policy } from '../policies.ts';
import { deployment, service, targetIn } from '../world.ts';

type Labels = Readonly<Record<string, string>>;

const LABELS = { app: 'checkout', version: 'v1', track: 'stable' };
const WORLD = [
  deployment({ labels: LABELS, selector: { matchLabels: { app: 'checkout' } } }),
  service('checkout', { app: 'checkout' }),
];

const copiesOf = (...rules: readonly Record<string, unknown>[]) =>
  targetIn([...WORLD, ...rules.map((spec, index) => policy('DestinationRule', `rule-${index}`, spec))], {
    copy: ['DestinationRule'],
  }).companions.map(({ ref, body }) => ({ name: ref.name, spec: (body as { spec: unknown }).spec }));

const trafficPolicy = {
  loadBalancer: { consistentHash: { httpHeaderName: 'x-user' } },
  tls: { mode: 'ISTIO_MUTUAL' },
  portLevelSettings: [{ port: { number: 80 }, outlierDetection: { consecutive5xxErrors: 7 } }],
};

describe('the copy of a DestinationRule', () => {
  test.each([
    ['checkout', 'checkout-canary'],
    ['checkout.shop', 'checkout-canary.shop'],
    ['checkout.shop.svc', 'checkout-canary.shop.svc'],
    ['checkout.shop.svc.k8s.example', 'checkout-canary.shop.svc.k8s.example'],
  ])('of the host %s is for the host %s, with the same policy', (host, copied) => {
    expect(copiesOf({ host, trafficPolicy, exportTo: ['.'] })).toEqual([
      { name: 'rule-0-canary', spec: { host: copied, trafficPolicy, exportTo: ['.'] } },
    ]);
  });

  test('has the subsets that the canary’s pods are in, by the labels that stable’s have too', () => {
    const [copy] = copiesOf({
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

  test('has no list of subsets where none is left', () => {
    expect(copiesOf({ host: 'checkout', subsets: [{ name: 'v2', labels: { version: 'v2' } }] })).toEqual([
      { name: 'rule-0-canary', spec: { host: 'checkout-canary' } },
    ]);
  });

  test.each([
    ['wildcards', [{ host: '*.shop.svc.cluster.local' }, { host: '*' }]],
    ['another namespace', [{ host: 'checkout.cart.svc.cluster.local' }]],
    ['a host that only begins alike', [{ host: 'checkout.shop.example.com' }, { host: 'checkout-api' }]],
    ['stable where there is one for the canary', [{ host: 'checkout' }, { host: 'checkout-canary.shop' }]],
    ['nothing', [{}, { host: '' }, { host: 7 }, { host: '.' }]],
  ])('is not made of rules for %s', (_, rules) => {
    expect(copiesOf(...rules)).toEqual([]);
  });

  test('is made of each rule for the host: Istio merges their subsets', () => {
    expect(copiesOf({ host: 'checkout' }, { host: 'checkout.shop.svc.cluster.local' })).toHaveLength(2);
  });
});

describe('a new version with other labels', () => {
  const rule = policy('DestinationRule', 'checkout', {
    host: 'checkout',
    subsets: [{ name: 'v1', labels: { version: 'v1' } }, { name: 'app', labels: { app: 'checkout' } }, { name: 'all' }],
  });

  test('leaves the subsets that select by them', () => {
    const left = (now: Labels, next: Labels, one = rule) =>
      listSubsetsLosingPods(one, { service: 'checkout', namespace: 'shop', currentLabels: now, newLabels: next });
    const next = { ...LABELS, version: 'v2' };
    const of = (host: string) => ({ ...rule, spec: { ...(rule['spec'] as object), host } });

    expect(left(LABELS, next)).toEqual(['v1']);
    expect(left(LABELS, LABELS)).toEqual([]);
    expect(left({ app: 'checkout' }, { app: 'checkout', version: 'v1' })).toEqual([]);
    expect(left(LABELS, next, of('*.shop.svc.cluster.local'))).toEqual(['v1']);
    expect(left(LABELS, next, of('cart'))).toEqual([]);
  });
});
