import { describe, expect, test } from 'vitest';
import { nginxRouter } from '../../../../src/adapters/routers/nginx/nginx.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { Target } from '../../../../src/base/model/target.ts';
import { asRecord } from '../../../../src/base/util/shape.ts';
import { createRouterDriver, formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import {
  type ClusterSnapshot,
  getSnapshotObject,
  tryApplyRequest,
  withUpdatedObject,
} from '../../../conformance/world.ts';
import {
  buildNginxIngress,
  buildNginxIngressRef,
  buildNginxPath,
  buildNginxRule,
  buildNginxSnapshot,
  NGINX_PREFIX,
} from './nginx-ingresses.ts';
import { buildRouterTarget } from './routes.ts';

const target = buildRouterTarget([buildNginxIngressRef()], { router: 'nginx' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const canaryIngressRef = buildNginxIngressRef('checkout-canary');
const stableRules = [buildNginxRule('shop.example', buildNginxPath('checkout'))];
const buildStableIngress = (
  options: Parameters<typeof buildNginxIngress>[2] = {},
  rules: readonly unknown[] = stableRules,
): KubeObject => buildNginxIngress(buildNginxIngressRef(), rules, options);

const createDriver = (rolloutTarget: Target = target) =>
  createRouterDriver(
    { router: nginxRouter, target: rolloutTarget, written: [canaryIngressRef], kept: rolloutTarget.routes } as never,
    guard,
  );
const startAtWeight = (object: KubeObject, weight = 0) => {
  const { world, original } = createDriver().start(buildNginxSnapshot(object));
  return { world: createDriver().set(world, weight, original), original };
};
const createCanaryIngress = (object: KubeObject): KubeObject =>
  getSnapshotObject(startAtWeight(object).world, canaryIngressRef);
const getAnnotations = (object: KubeObject) => object.metadata.annotations ?? {};
const runCheck = (snapshot: ClusterSnapshot, original?: Parameters<typeof nginxRouter.check>[2]) =>
  nginxRouter.check(createDriver().read(snapshot), target, original);
const listFindings = (snapshot: ClusterSnapshot, severity: 'error' | 'warning') =>
  runCheck(snapshot)
    .filter((finding) => finding.severity === severity)
    .map(formatRouteFindingLine);
const editCanaryAnnotations = (
  snapshot: ClusterSnapshot,
  changes: Record<string, string | undefined>,
): ClusterSnapshot => {
  const object = getSnapshotObject(snapshot, canaryIngressRef);
  const annotations = Object.entries({ ...getAnnotations(object), ...changes }).flatMap(([key, value]) =>
    value === undefined ? [] : [[key, value]],
  );
  return withUpdatedObject(snapshot, canaryIngressRef, {
    ...object,
    metadata: { ...object.metadata, annotations: Object.fromEntries(annotations) },
  });
};

describe("the canary's Ingress", () => {
  test('copies only the rules that route to the Service, with their ports and path types', () => {
    const object = createCanaryIngress(
      buildStableIngress({}, [
        buildNginxRule(
          'a.example',
          buildNginxPath('search', '/s'),
          buildNginxPath('checkout', '/pay', { name: 'http' }, 'Exact'),
        ),
        buildNginxRule('b.example', buildNginxPath('search')),
        { host: 'c.example' },
      ]),
    );

    expect(asRecord(object['spec'])['rules']).toEqual([
      buildNginxRule('a.example', buildNginxPath('checkout-canary', '/pay', { name: 'http' }, 'Exact')),
    ]);
  });

  test("names a nonexistent TLS Secret in the canary's Ingress, so that Traefik before 3.7 skips it", () => {
    const spec = { tls: [{ hosts: ['shop.example'], secretName: 'shop' }] };

    expect(asRecord(createCanaryIngress(buildStableIngress())['spec'])['tls']).toEqual([
      { secretName: 'canary-rollout-none' },
    ]);
    expect(asRecord(createCanaryIngress(buildStableIngress({ spec }))['spec'])['tls']).toEqual([
      { secretName: 'canary-rollout-none' },
    ]);
  });

  test("copies only the upstream's annotations to the canary's Ingress", () => {
    const object = createCanaryIngress(
      buildStableIngress({
        annotations: {
          'cert-manager.io/cluster-issuer': 'letsencrypt',
          'external-dns.alpha.kubernetes.io/target': 'lb.example',
          'kubectl.kubernetes.io/last-applied-configuration': '{}',
          'argocd.argoproj.io/tracking-id': 'a',
          [`${NGINX_PREFIX}rewrite-target`]: '/$1',
          [`${NGINX_PREFIX}server-alias`]: 'www.shop.example',
          [`${NGINX_PREFIX}backend-protocol`]: 'GRPC',
          [`${NGINX_PREFIX}load-balance`]: 'ewma',
        },
      }),
    );

    expect(Object.keys(getAnnotations(object)).filter((key) => !key.startsWith('canary-rollout'))).toEqual([
      `${NGINX_PREFIX}backend-protocol`,
      `${NGINX_PREFIX}load-balance`,
      'external-dns.alpha.kubernetes.io/controller',
      'external-dns.kubernetes.io/controller',
      `${NGINX_PREFIX}affinity-canary-behavior`,
      `${NGINX_PREFIX}canary`,
      `${NGINX_PREFIX}canary-weight`,
    ]);
  });

  test("omits Helm and GitOps ownership labels from the canary's Ingress", () => {
    const labels = { app: 'shop', 'app.kubernetes.io/instance': 'shop', 'app.kubernetes.io/managed-by': 'Helm' };

    expect(createCanaryIngress(buildStableIngress({ labels })).metadata.labels).toEqual({
      app: 'shop',
      'app.kubernetes.io/managed-by': 'canary-rollout',
    });
  });

  test.each([
    ['ingressClassName', { spec: { ingressClassName: 'public' } }, 'public', undefined],
    [
      'the annotation, without ingressClassName',
      { spec: { ingressClassName: undefined }, annotations: { 'kubernetes.io/ingress.class': 'nginx' } },
      undefined,
      'nginx',
    ],
    [
      'ingressClassName if both are set, because a new Ingress cannot have both',
      { annotations: { 'kubernetes.io/ingress.class': 'old' } },
      'nginx',
      undefined,
    ],
    ['no class if stable has none', { spec: { ingressClassName: undefined } }, undefined, undefined],
  ] as const)("takes the class of the canary's Ingress from stable's: %s", (_name, options, field, annotation) => {
    const object = createCanaryIngress(buildStableIngress(options));

    expect(asRecord(object['spec'])['ingressClassName']).toBe(field);
    expect(getAnnotations(object)['kubernetes.io/ingress.class']).toBe(annotation);
  });

  test('sets `affinity-canary-behavior: legacy` if the Ingress had no affinity at the start', () => {
    expect(getAnnotations(createCanaryIngress(buildStableIngress()))[`${NGINX_PREFIX}affinity-canary-behavior`]).toBe(
      'legacy',
    );
  });

  test("updates the affinity annotations of an older action's canary Ingress at the next weight", () => {
    const [behaviour, subset] = [`${NGINX_PREFIX}affinity-canary-behavior`, `${NGINX_PREFIX}upstream-hash-by-subset`];
    const { world, original } = startAtWeight(buildStableIngress(), 500);
    const older = editCanaryAnnotations(world, { [behaviour]: undefined, [subset]: 'true' });
    const annotations = getAnnotations(getSnapshotObject(createDriver().set(older, 1000, original), canaryIngressRef));

    expect(createDriver().share(older, original)).toBe(500);
    expect(annotations).toMatchObject({ [behaviour]: 'legacy', [`${NGINX_PREFIX}canary-weight`]: '10' });
    expect(annotations).not.toHaveProperty([subset]);
  });

  test('copies upstream-hash-by, but not upstream-hash-by-subset, which would freeze the weight', () => {
    const annotations = {
      [`${NGINX_PREFIX}upstream-hash-by`]: '$arg_id',
      [`${NGINX_PREFIX}upstream-hash-by-subset`]: 'true',
    };
    const copied = getAnnotations(createCanaryIngress(buildStableIngress({ annotations })));

    expect(copied[`${NGINX_PREFIX}upstream-hash-by`]).toBe('$arg_id');
    expect(copied).not.toHaveProperty([`${NGINX_PREFIX}upstream-hash-by-subset`]);
  });

  test("prefixes the canary Ingress's name with stable's if it differs from the Service's", () => {
    expect(nginxRouter.listCreatedObjects?.(buildRouterTarget([buildNginxIngressRef('shop')]))).toEqual([
      buildNginxIngressRef('shop-checkout-canary'),
    ]);
    expect(
      nginxRouter.listCreatedObjects?.(buildRouterTarget([buildNginxIngressRef('x'.repeat(253))]))?.[0]?.name,
    ).toHaveLength(253);
  });
});

describe('external edits to the Ingresses during the rollout', () => {
  test('reads an externally changed canary-weight, and sets the desired weight again', () => {
    const { world, original } = startAtWeight(buildStableIngress(), 500);
    const changed = editCanaryAnnotations(world, { [`${NGINX_PREFIX}canary-weight`]: '90' });

    expect(createDriver().share(changed, original)).toBe(9000);
    expect(createDriver().share(createDriver().set(changed, 500, original), original)).toBe(500);
  });

  test.each([
    ['a weight that is not a number', { [`${NGINX_PREFIX}canary-weight`]: 'much' }],
    ['no weight', { [`${NGINX_PREFIX}canary-weight`]: undefined }],
    ['a weight above 100', { [`${NGINX_PREFIX}canary-weight`]: '101' }],
    ['a different weight total', { [`${NGINX_PREFIX}canary-weight-total`]: '200' }],
    ['`canary: "false"`', { [`${NGINX_PREFIX}canary`]: 'false' }],
  ])('reports and repairs invalid canary annotations: %s', (_name, changes) => {
    const { world, original } = startAtWeight(buildStableIngress(), 500);
    const changed = editCanaryAnnotations(world, changes);

    expect(createDriver().share(changed, original)).toMatch(/canary-weight\] no longer holds a weight/);
    expect(createDriver().share(createDriver().set(changed, 500, original), original)).toBe(500);
    expect(
      createDriver().share(createDriver().set(createDriver().back(changed, original), 0, original), original),
    ).toBe(0);
  });

  test('a patch that re-adds canary-weight fails if another writer has added it first', () => {
    const { world, original } = startAtWeight(buildStableIngress(), 500);
    const changed = editCanaryAnnotations(world, { [`${NGINX_PREFIX}canary-weight`]: undefined });
    const [request] = createDriver().planned(changed, 500, original);

    expect(
      request && tryApplyRequest(editCanaryAnnotations(changed, { [`${NGINX_PREFIX}canary-weight`]: '900' }), request),
    ).toBeNull();
    expect(request && tryApplyRequest(editCanaryAnnotations(changed, { other: '1' }), request)).not.toBeNull();
  });

  test.each([
    ['the API server set a default class', { spec: { ingressClassName: undefined } }, {}, 'other'],
    ['the class was removed', {}, {}, undefined],
    ['an annotation sets another class', {}, { 'kubernetes.io/ingress.class': 'other' }, 'nginx'],
  ] as const)(
    "rejects a canary Ingress whose class no longer matches stable's: %s",
    (_name, options, annotations, ingressClassName) => {
      const { world, original } = startAtWeight(buildStableIngress(options));
      const object = getSnapshotObject(editCanaryAnnotations(world, annotations), canaryIngressRef);
      const spec = { ...asRecord(object['spec']), ingressClassName };
      const other = withUpdatedObject(world, canaryIngressRef, { ...object, spec: JSON.parse(JSON.stringify(spec)) });
      const desiredTraffic = { canary: 2000, headerRouting: null, mirror: 0 };

      expect(
        nginxRouter.planTraffic(createDriver().read(other), target, desiredTraffic, guard, original),
      ).toMatchObject({
        ok: false,
        problem: expect.stringContaining('A different controller may serve it'),
      });
      for (const request of createDriver().planned(world, 2000, original))
        expect(tryApplyRequest(other, request)).toBeNull();
      expect(nginxRouter.verify(createDriver().read(other), target, { ...desiredTraffic, canary: 0 })).toMatchObject({
        kind: 'refused',
      });
    },
  );

  test("cannot raise the weight once stable's rule routes elsewhere, but can still roll back", () => {
    const { world, original } = startAtWeight(buildStableIngress(), 500);
    const moved = withUpdatedObject(world, buildNginxIngressRef(), {
      ...getSnapshotObject(world, buildNginxIngressRef()),
      spec: { ingressClassName: 'nginx', rules: [buildNginxRule('shop.example', buildNginxPath('other'))] },
    });
    const desiredTraffic = { canary: 2000, headerRouting: null, mirror: 0 };

    expect(createDriver().share(moved, original)).toMatch(/shop\.example\/ no longer routes to Service checkout/);
    expect(nginxRouter.planTraffic(createDriver().read(moved), target, desiredTraffic, guard, original)).toMatchObject({
      ok: false,
    });
    expect(
      getAnnotations(getSnapshotObject(createDriver().back(moved, original), canaryIngressRef))[
        `${NGINX_PREFIX}canary-weight`
      ],
    ).toBe('0');
  });

  test('warns if another canary Ingress for the same path appears during the rollout', () => {
    const { world, original } = startAtWeight(buildStableIngress(), 500);
    const annotations = { [`${NGINX_PREFIX}canary`]: 'true', [`${NGINX_PREFIX}canary-weight`]: '50' };
    const competingCanary = buildNginxIngress(
      buildNginxIngressRef('rival'),
      [buildNginxRule('shop.example', buildNginxPath('rival'))],
      { annotations },
    );

    expect(runCheck(new Map([...world, ...buildNginxSnapshot(competingCanary)]), original)).toMatchObject([
      {
        severity: 'warning',
        code: 'route-changed',
        rule: 'route-changed',
        message: expect.stringMatching(/Ingress rival/),
      },
    ]);
  });

  test("warns about a host that is added to stable's Ingress during the rollout", () => {
    const { world, original } = startAtWeight(buildStableIngress(), 500);
    const withNewHost = withUpdatedObject(world, buildNginxIngressRef(), {
      ...getSnapshotObject(world, buildNginxIngressRef()),
      spec: {
        ingressClassName: 'nginx',
        rules: [...stableRules, buildNginxRule('new.example', buildNginxPath('checkout'))],
      },
    });

    expect(createDriver().share(withNewHost, original)).toBe(500);
    expect(runCheck(withNewHost, original)).toMatchObject([
      {
        severity: 'warning',
        code: 'route-changed',
        rule: 'route-changed',
        message: expect.stringMatching(/new\.example\//),
      },
    ]);
    expect(runCheck(world, original)).toEqual([]);
  });
});

describe("an Ingress that is not recognised as ingress-nginx's", () => {
  const describeController = (ingressClassName: string) =>
    nginxRouter.explainUnusableRoute?.(buildNginxIngress(buildNginxIngressRef(), [], { spec: { ingressClassName } }));

  test('suggests a `route` value that depends on whether the Ingress class is known', () => {
    expect(describeController('tailscale')).toMatchObject({ wayOut: expect.stringContaining('route: replicas') });
    expect(describeController('public')).toMatchObject({
      whose: 'has class public, which does not identify its controller',
      wayOut: expect.stringContaining('nginx/checkout'),
    });
  });
});

describe('an Ingress whose class does not identify its controller', () => {
  const buildIngressServedBy = (manager: string, ingressClassName?: string) => {
    const managedFields = [{ manager, fieldsV1: { 'f:status': { 'f:loadBalancer': { 'f:ingress': {} } } } }];
    const object = buildNginxIngress(
      buildNginxIngressRef(),
      [buildNginxRule('one.example', buildNginxPath('checkout'))],
      { spec: { ingressClassName } },
    );
    return { ...object, metadata: { ...object.metadata, managedFields } } as KubeObject;
  };
  const listCandidates = (object: KubeObject) =>
    nginxRouter.selectRoutes([object], { namespace: 'shop', name: 'checkout' });

  test("detects ingress-nginx from the field manager that wrote the Ingress's status address", () => {
    expect(listCandidates(buildIngressServedBy('nginx-ingress-controller', 'public'))).toHaveLength(1);
    expect(listCandidates(buildIngressServedBy('nginx-ingress-controller'))).toHaveLength(1);
    expect(listCandidates(buildIngressServedBy('another', 'public'))).toEqual([]);
    expect(
      listFindings(buildNginxSnapshot(buildIngressServedBy('nginx-ingress-controller', 'public')), 'warning'),
    ).toHaveLength(1);
  });

  test("rejects a classless Ingress served by Traefik, which would treat the canary's as a second rule", () => {
    expect(listCandidates(buildIngressServedBy('traefik'))).toEqual([]);
    expect(nginxRouter.explainUnusableRoute?.(buildIngressServedBy('traefik'))?.whose).toMatch(
      /^is served by Traefik, which does not support/,
    );
    expect(listFindings(buildNginxSnapshot(buildIngressServedBy('traefik')), 'error')).toEqual([
      expect.stringMatching(/nginx-other-controller .*Traefik/),
    ]);
    expect(listCandidates(buildIngressServedBy('traefik', 'nginx'))).toHaveLength(1);
  });
});

describe('ingress-nginx pre-flight findings', () => {
  test('warns only about the end of life of ingress-nginx for a plain Ingress', () => {
    expect(listFindings(buildNginxSnapshot(buildStableIngress()), 'error')).toEqual([]);
    expect(listFindings(buildNginxSnapshot(buildStableIngress()), 'warning')).toEqual([
      expect.stringMatching(/router-end-of-life .*2026/),
    ]);
  });

  test.each([
    ['an unknown class', { spec: { ingressClassName: 'public' } }, /nginx-unknown-class .*public/],
    ['no class', { spec: { ingressClassName: undefined } }, /nginx-unknown-class .*no ingress class/],
    ['cookie affinity', { annotations: { [`${NGINX_PREFIX}affinity`]: 'cookie' } }, /route-version-affinity/],
  ])('warns about an Ingress with %s', (_name, options, message) => {
    expect(listFindings(buildNginxSnapshot(buildStableIngress(options)), 'error')).toEqual([]);
    expect(listFindings(buildNginxSnapshot(buildStableIngress(options)), 'warning').join('\n')).toMatch(message);
  });

  test('warns about cookie affinity that another Ingress sets for the Service', () => {
    const sticky = { annotations: { [`${NGINX_PREFIX}affinity`]: 'cookie' } };
    const secondStableIngress = buildNginxIngress(
      buildNginxIngressRef('second'),
      [buildNginxRule('two.example', buildNginxPath('checkout'))],
      sticky,
    );
    const unrelatedIngress = buildNginxIngress(
      buildNginxIngressRef('other'),
      [buildNginxRule('three.example', buildNginxPath('search'))],
      sticky,
    );

    expect(listFindings(buildNginxSnapshot(buildStableIngress(), secondStableIngress), 'warning').join('\n')).toMatch(
      /route-version-affinity .*Ingress second/,
    );
    expect(listFindings(buildNginxSnapshot(buildStableIngress(), unrelatedIngress), 'warning').join('\n')).not.toMatch(
      /route-version-affinity/,
    );
  });

  test.each(['x', 'traefik'])('truncates a very long Ingress class in its findings: %s', (name) => {
    const annotations = { 'kubernetes.io/ingress.class': name.repeat(5000) };
    const findings = runCheck(
      buildNginxSnapshot(buildStableIngress({ annotations, spec: { ingressClassName: undefined } })),
    );

    expect(findings.length).toBeGreaterThan(0);
    for (const { message } of findings) expect(message.length).toBeLessThan(250);
  });

  test('rejects an existing canary on another Ingress of the Service, but not on an unrelated host', () => {
    const canary = { annotations: { [`${NGINX_PREFIX}canary`]: 'true' } };
    const second = buildNginxIngress(buildNginxIngressRef('second'), [
      buildNginxRule('two.example', buildNginxPath('checkout')),
    ]);
    const competingCanary = buildNginxIngress(
      buildNginxIngressRef('rival'),
      [buildNginxRule('two.example', buildNginxPath('rival'))],
      canary,
    );
    const other = buildNginxIngress(
      buildNginxIngressRef('other'),
      [buildNginxRule('three.example', buildNginxPath('rival'))],
      canary,
    );

    expect(listFindings(buildNginxSnapshot(buildStableIngress(), second, competingCanary), 'error')).toEqual([
      expect.stringMatching(/nginx-canary-exists .*Ingress rival.*two\.example\//),
    ]);
    expect(listFindings(buildNginxSnapshot(buildStableIngress(), second, other), 'error')).toEqual([]);
  });
});

describe('ingress-nginx route auto-detection', () => {
  const countCandidates = (options: Parameters<typeof buildNginxIngress>[2], rules = stableRules) =>
    nginxRouter.selectRoutes([buildNginxIngress(buildNginxIngressRef(), rules, options)], {
      namespace: 'shop',
      name: 'checkout',
    }).length;

  test.each([
    ['the class nginx', {}, 1],
    [
      'another class with annotations of ingress-nginx',
      { spec: { ingressClassName: 'x' }, annotations: { [`${NGINX_PREFIX}proxy-body-size`]: '8m' } },
      1,
    ],
    [
      'the class of AKS, whose controller is ingress-nginx',
      { spec: { ingressClassName: 'webapprouting.kubernetes.azure.com' } },
      1,
    ],
    ['another class', { spec: { ingressClassName: 'x' } }, 0],
    [
      'a class of another controller',
      { spec: { ingressClassName: 'alb' }, annotations: { [`${NGINX_PREFIX}proxy-body-size`]: '8m' } },
      0,
    ],
    ["annotations of F5's controller", { annotations: { 'nginx.org/rewrites': 'a' } }, 0],
    ['a canary Ingress', { annotations: { [`${NGINX_PREFIX}canary`]: 'true' } }, 0],
    ['an Ingress that a rollout created', { labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' } }, 0],
  ])('auto-detects only user-owned, non-canary Ingresses of ingress-nginx: %s', (_name, options, count) => {
    expect(countCandidates(options)).toBe(count);
  });

  test('does not auto-detect an Ingress that routes to another Service', () => {
    expect(countCandidates({}, [buildNginxRule('shop.example', buildNginxPath('search'))])).toBe(0);
  });
});
