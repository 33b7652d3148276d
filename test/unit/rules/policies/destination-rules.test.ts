import { describe, expect, test } from 'vitest';
import { COPIED_RESOURCE_KINDS } from '../../../../src/kube/objects/copied-kinds.ts';
import { createListRef, toCacheKey } from '../../../../src/kube/objects/objects.ts';
import { checkDestinationRules } from '../../../../src/rules/policies/unapplied-routes.ts';
import type { Json } from '../../../../src/util/units.ts';
import { lineOf } from '../../../conformance/router-fixture.ts';
import { policy } from '../../workloads/deployment/policies.ts';
import { deployment, seeFor, service, targetIn } from '../../workloads/deployment/world.ts';

const LABELS = { app: 'checkout', version: 'v1' };
const WORLD = [
  deployment({ labels: LABELS, selector: { matchLabels: { app: 'checkout' } } }),
  service('checkout', { app: 'checkout' }),
];
const RULE = policy('DestinationRule', 'subsets', {
  host: '*.shop.svc.cluster.local',
  subsets: [
    { name: 'v1', labels: { version: 'v1' } },
    { name: 'v2', labels: { version: 'v2' } },
  ],
});

/** What is found when a whole template with these labels is released; null: only images are. */
const found = (labels: Readonly<Record<string, string>> | null) => {
  const template: Json = labels === null ? null : { metadata: { labels }, spec: { containers: [] } };
  const target = { ...targetIn(WORLD), template };
  const rules = [toCacheKey(createListRef(COPIED_RESOURCE_KINDS.DestinationRule, target.namespace)), [RULE]] as const;
  const seen = seeFor(target, WORLD);
  return checkDestinationRules({ ...seen, lists: new Map([...seen.lists, rules]) }, target);
};

describe('a subset that stable’s pods are in', () => {
  test('is refused when the new version’s pods would leave it', () => {
    expect(found({ app: 'checkout', version: 'v2' })).toMatchObject([
      {
        severity: 'error',
        code: 'policy-mismatch',
        allow: 'DestinationRule/subsets',
        rule: 'istio-subset-labels',
        message: expect.stringMatching(/DestinationRule shop\/subsets.*v1.*VirtualService.*503/),
      },
    ]);
  });

  test.each([
    ['only images are released', null],
    ['the labels stay', LABELS],
    ['others are added', { ...LABELS, team: 'a' }],
  ])('is in nobody’s way where %s', (_, labels) => {
    expect(found(labels)).toEqual([]);
  });
});

describe('a hash that holds callers on one pod', () => {
  const hash = { loadBalancer: { consistentHash: { httpHeaderName: 'x-user' } } };
  const said = (spec: object, router = 'istio') => {
    const target = { ...targetIn(WORLD), router };
    const rule = policy('DestinationRule', 'held', { host: 'checkout', ...spec });
    const rules = [toCacheKey(createListRef(COPIED_RESOURCE_KINDS.DestinationRule, target.namespace)), [rule]] as const;
    const seen = seeFor(target, WORLD);
    return checkDestinationRules({ ...seen, lists: new Map([...seen.lists, rules]) }, target)
      .filter(({ severity }) => severity === 'warning')
      .map(lineOf);
  };

  test.each([
    ['the host', { trafficPolicy: hash }],
    ['one port', { trafficPolicy: { portLevelSettings: [{ port: { number: 80 }, ...hash }] } }],
    ['a subset', { subsets: [{ name: 'v1', trafficPolicy: hash }] }],
  ])('is told for %s, because weights choose the version before it', (_, spec) => {
    expect(said(spec)).toEqual([expect.stringMatching(/mesh-consistent-hash .*DestinationRule shop\/held/)]);
  });

  test('is not told where it holds nobody, or where no VirtualService splits', () => {
    expect(said({ trafficPolicy: { loadBalancer: { simple: 'LEAST_REQUEST' } } })).toEqual([]);
    expect(said({ host: 'search', trafficPolicy: hash })).toEqual([]);
    expect(said({ trafficPolicy: hash }, 'gateway-api')).toEqual([]);
  });
});
