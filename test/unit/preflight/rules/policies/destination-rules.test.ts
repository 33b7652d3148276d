import { describe, expect, test } from 'vitest';
import { COPIED_RESOURCE_KINDS } from '../../../../../src/base/kube/copied-kinds.ts';
import { ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { createListRef, toCacheKey } from '../../../../../src/base/kube/refs.ts';
import type { Json } from '../../../../../src/base/util/units.ts';
import { checkDestinationRules } from '../../../../../src/preflight/rules/policies/destination-rules.ts';
import { formatRouteFindingLine } from '../../../../conformance/router-fixture.ts';
import { buildTrackedPolicy } from '../../../core/workloads/deployment/policies.ts';
import {
  buildCacheForTarget,
  buildClusterIpService,
  buildHealthyDeployment,
  resolveTargetOrThrow,
} from '../../../core/workloads/deployment/world.ts';
import { runCheckPart } from '../run-cluster-check.ts';

const LABELS = { app: 'checkout', version: 'v1' };
const CLUSTER_OBJECTS = [
  buildHealthyDeployment({ labels: LABELS, selector: { matchLabels: { app: 'checkout' } } }),
  buildClusterIpService('checkout', { app: 'checkout' }),
];
const SUBSET_RULE = buildTrackedPolicy('DestinationRule', 'subsets', {
  host: '*.shop.svc.cluster.local',
  subsets: [
    { name: 'v1', labels: { version: 'v1' } },
    { name: 'v2', labels: { version: 'v2' } },
  ],
});

/** Returns the findings for a release of a pod template with these labels. Null means that only images are released. */
const checkWithPodLabels = (labels: Readonly<Record<string, string>> | null) => {
  const template: Json = labels === null ? null : { metadata: { labels }, spec: { containers: [] } };
  const target = { ...resolveTargetOrThrow(CLUSTER_OBJECTS), template };
  const rules = [
    toCacheKey(createListRef(COPIED_RESOURCE_KINDS.DestinationRule, target.namespace)),
    [SUBSET_RULE],
  ] as const;
  const cache = buildCacheForTarget(target, CLUSTER_OBJECTS);
  return runCheckPart(
    checkDestinationRules,
    new ObjectCache({ ...cache, lists: new Map([...cache.lists, rules]) }),
    target,
  );
};

describe("a DestinationRule subset that selects stable's pods", () => {
  test("rejects a release whose new pod labels would no longer match stable's subset", () => {
    expect(checkWithPodLabels({ app: 'checkout', version: 'v2' })).toMatchObject([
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
    ['the pod labels do not change', LABELS],
    ['labels are only added', { ...LABELS, team: 'a' }],
  ])('accepts a DestinationRule subset if %s', (_, labels) => {
    expect(checkWithPodLabels(labels)).toEqual([]);
  });
});

describe('consistentHash in a DestinationRule', () => {
  const hash = { loadBalancer: { consistentHash: { httpHeaderName: 'x-user' } } };
  const listWarnings = (spec: object, router = 'istio') => {
    const target = { ...resolveTargetOrThrow(CLUSTER_OBJECTS), router };
    const rule = buildTrackedPolicy('DestinationRule', 'held', { host: 'checkout', ...spec });
    const rules = [toCacheKey(createListRef(COPIED_RESOURCE_KINDS.DestinationRule, target.namespace)), [rule]] as const;
    const cache = buildCacheForTarget(target, CLUSTER_OBJECTS);
    return runCheckPart(
      checkDestinationRules,
      new ObjectCache({ ...cache, lists: new Map([...cache.lists, rules]) }),
      target,
    )
      .filter(({ severity }) => severity === 'warning')
      .map(formatRouteFindingLine);
  };

  test.each([
    ['the host', { trafficPolicy: hash }],
    ['one port', { trafficPolicy: { portLevelSettings: [{ port: { number: 80 }, ...hash }] } }],
    ['a subset', { subsets: [{ name: 'v1', trafficPolicy: hash }] }],
  ])('warns about consistentHash on %s, because the weights choose the version first', (_, spec) => {
    expect(listWarnings(spec)).toEqual([expect.stringMatching(/mesh-consistent-hash .*DestinationRule shop\/held/)]);
  });

  test('does not warn about other load balancers, other hosts or routers other than Istio', () => {
    expect(listWarnings({ trafficPolicy: { loadBalancer: { simple: 'LEAST_REQUEST' } } })).toEqual([]);
    expect(listWarnings({ host: 'search', trafficPolicy: hash })).toEqual([]);
    expect(listWarnings({ trafficPolicy: hash }, 'gateway-api')).toEqual([]);
  });
});
