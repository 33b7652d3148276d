import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import type { Target } from '../../../src/model/plan.ts';
import { nginxRouter } from '../../../src/routers/nginx/nginx.ts';
import { asRecord } from '../../../src/util/shape.ts';
import { driverOf, lineOf } from '../../conformance/router-fixture.ts';
import { objectAt, send, type World, write } from '../../conformance/world.ts';
import { ingress, ingressOf, ingressWorld, NGINX, path, rule } from './nginx-ingresses.ts';
import { targetOf } from './routes.ts';

const target = targetOf([ingress()], { router: 'nginx' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const made = ingress('checkout-canary');
const ours = [rule('shop.example', path('checkout'))];
const plain = (more: Parameters<typeof ingressOf>[2] = {}, rules: readonly unknown[] = ours): KubeObject =>
  ingressOf(ingress(), rules, more);

const driver = (to: Target = target) =>
  driverOf({ router: nginxRouter, target: to, written: [made], kept: to.routes } as never, guard);
const started = (object: KubeObject, weight = 0) => {
  const { world, original } = driver().start(ingressWorld(object));
  return { world: driver().set(world, weight, original), original };
};
const madeFrom = (object: KubeObject): KubeObject => objectAt(started(object).world, made);
const annotationsOf = (object: KubeObject) => object.metadata.annotations ?? {};
const check = (world: World, original?: Parameters<typeof nginxRouter.check>[2]) =>
  nginxRouter.check(driver().read(world), target, original);
const messages = (world: World, severity: 'error' | 'warning') =>
  check(world)
    .filter((finding) => finding.severity === severity)
    .map(lineOf);
const annotate = (world: World, changes: Record<string, string | undefined>): World => {
  const object = objectAt(world, made);
  const annotations = Object.entries({ ...annotationsOf(object), ...changes }).flatMap(([key, value]) =>
    value === undefined ? [] : [[key, value]],
  );
  return write(world, made, {
    ...object,
    metadata: { ...object.metadata, annotations: Object.fromEntries(annotations) },
  });
};

describe("the canary's Ingress", () => {
  test('has the rules that lead to the Service, with their ports and types, and no others', () => {
    const object = madeFrom(
      plain({}, [
        rule('a.example', path('search', '/s'), path('checkout', '/pay', { name: 'http' }, 'Exact')),
        rule('b.example', path('search')),
        { host: 'c.example' },
      ]),
    );

    expect(asRecord(object['spec'])['rules']).toEqual([
      rule('a.example', path('checkout-canary', '/pay', { name: 'http' }, 'Exact')),
    ]);
  });

  test('names a certificate that nobody has: Traefik before 3.7 passes it over, and would split by no weight', () => {
    const spec = { tls: [{ hosts: ['shop.example'], secretName: 'shop' }] };

    expect(asRecord(madeFrom(plain())['spec'])['tls']).toEqual([{ secretName: 'canary-rollout-none' }]);
    expect(asRecord(madeFrom(plain({ spec }))['spec'])['tls']).toEqual([{ secretName: 'canary-rollout-none' }]);
  });

  test('has only the annotations of the upstream', () => {
    const object = madeFrom(
      plain({
        annotations: {
          'cert-manager.io/cluster-issuer': 'letsencrypt',
          'external-dns.alpha.kubernetes.io/target': 'lb.example',
          'kubectl.kubernetes.io/last-applied-configuration': '{}',
          'argocd.argoproj.io/tracking-id': 'a',
          [`${NGINX}rewrite-target`]: '/$1',
          [`${NGINX}server-alias`]: 'www.shop.example',
          [`${NGINX}backend-protocol`]: 'GRPC',
          [`${NGINX}load-balance`]: 'ewma',
        },
      }),
    );

    expect(Object.keys(annotationsOf(object)).filter((key) => !key.startsWith('canary-rollout'))).toEqual([
      `${NGINX}backend-protocol`,
      `${NGINX}load-balance`,
      'external-dns.alpha.kubernetes.io/controller',
      'external-dns.kubernetes.io/controller',
      `${NGINX}affinity-canary-behavior`,
      `${NGINX}canary`,
      `${NGINX}canary-weight`,
    ]);
  });

  test('is not taken for an object of a delivery tool', () => {
    const labels = { app: 'shop', 'app.kubernetes.io/instance': 'shop', 'app.kubernetes.io/managed-by': 'Helm' };

    expect(madeFrom(plain({ labels })).metadata.labels).toEqual({
      app: 'shop',
      'app.kubernetes.io/managed-by': 'canary-rollout',
    });
  });

  test.each([
    ['the field', { spec: { ingressClassName: 'public' } }, 'public', undefined],
    [
      'the annotation, where there is no field',
      { spec: { ingressClassName: undefined }, annotations: { 'kubernetes.io/ingress.class': 'nginx' } },
      undefined,
      'nginx',
    ],
    [
      'the field of two, as a new Ingress cannot have both',
      { annotations: { 'kubernetes.io/ingress.class': 'old' } },
      'nginx',
      undefined,
    ],
    ['none, where there is none', { spec: { ingressClassName: undefined } }, undefined, undefined],
  ] as const)('has the class by %s', (_name, more, field, annotation) => {
    const object = madeFrom(plain(more));

    expect(asRecord(object['spec'])['ingressClassName']).toBe(field);
    expect(annotationsOf(object)['kubernetes.io/ingress.class']).toBe(annotation);
  });

  test('keeps nobody on the canary by a cookie, whichever Ingress of the Service sets one', () => {
    expect(annotationsOf(madeFrom(plain()))[`${NGINX}affinity-canary-behavior`]).toBe('legacy');
  });

  test('lets go of users from its next weight on, where an older action made it', () => {
    const [behaviour, subset] = [`${NGINX}affinity-canary-behavior`, `${NGINX}upstream-hash-by-subset`];
    const { world, original } = started(plain(), 500);
    const older = annotate(world, { [behaviour]: undefined, [subset]: 'true' });
    const now = annotationsOf(objectAt(driver().set(older, 1000, original), made));

    expect(driver().share(older, original)).toBe(500);
    expect(now).toMatchObject({ [behaviour]: 'legacy', [`${NGINX}canary-weight`]: '10' });
    expect(now).not.toHaveProperty([subset]);
  });

  test('hashes as stable does, but not by subsets: such an upstream would keep its first weight', () => {
    const annotations = { [`${NGINX}upstream-hash-by`]: '$arg_id', [`${NGINX}upstream-hash-by-subset`]: 'true' };
    const copied = annotationsOf(madeFrom(plain({ annotations })));

    expect(copied[`${NGINX}upstream-hash-by`]).toBe('$arg_id');
    expect(copied).not.toHaveProperty([`${NGINX}upstream-hash-by-subset`]);
  });

  test('is named after the Ingress where that is not called like the Service', () => {
    expect(nginxRouter.creates?.(targetOf([ingress('shop')]))).toEqual([ingress('shop-checkout-canary')]);
    expect(nginxRouter.creates?.(targetOf([ingress('x'.repeat(253))]))?.[0]?.name).toHaveLength(253);
  });
});

describe('what others do meanwhile', () => {
  test('another weight is seen, and the one that was wanted comes back', () => {
    const { world, original } = started(plain(), 500);
    const changed = annotate(world, { [`${NGINX}canary-weight`]: '90' });

    expect(driver().share(changed, original)).toBe(9000);
    expect(driver().share(driver().set(changed, 500, original), original)).toBe(500);
  });

  test.each([
    ['text', { [`${NGINX}canary-weight`]: 'much' }],
    ['no weight', { [`${NGINX}canary-weight`]: undefined }],
    ['more than all', { [`${NGINX}canary-weight`]: '101' }],
    ['another total', { [`${NGINX}canary-weight-total`]: '200' }],
    ['an Ingress that is no canary any more', { [`${NGINX}canary`]: 'false' }],
  ])('%s is told, and mended', (_name, changes) => {
    const { world, original } = started(plain(), 500);
    const changed = annotate(world, changes);

    expect(driver().share(changed, original)).toMatch(/canary-weight\] no longer holds a weight/);
    expect(driver().share(driver().set(changed, 500, original), original)).toBe(500);
    expect(driver().share(driver().set(driver().back(changed, original), 0, original), original)).toBe(0);
  });

  test('a removed annotation is put back only where nobody else has', () => {
    const { world, original } = started(plain(), 500);
    const changed = annotate(world, { [`${NGINX}canary-weight`]: undefined });
    const [request] = driver().planned(changed, 500, original);

    expect(request && send(annotate(changed, { [`${NGINX}canary-weight`]: '900' }), request)).toBeNull();
    expect(request && send(annotate(changed, { other: '1' }), request)).not.toBeNull();
  });

  test.each([
    ['the default class, as the API server writes it', { spec: { ingressClassName: undefined } }, {}, 'other'],
    ['none any more', {}, {}, undefined],
    ['a class by annotation', {}, { 'kubernetes.io/ingress.class': 'other' }, 'nginx'],
  ] as const)('a copy that has %s gets no traffic', (_name, more, annotations, ingressClassName) => {
    const { world, original } = started(plain(more));
    const object = objectAt(annotate(world, annotations), made);
    const spec = { ...asRecord(object['spec']), ingressClassName };
    const other = write(world, made, { ...object, spec: JSON.parse(JSON.stringify(spec)) });
    const want = { canary: 2000, cohort: null, mirror: 0 };

    expect(nginxRouter.plan(driver().read(other), target, want, guard, original)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('A different controller may serve it'),
    });
    for (const request of driver().planned(world, 2000, original)) expect(send(other, request)).toBeNull();
    expect(nginxRouter.verify(driver().read(other), target, { ...want, canary: 0 })).toMatchObject({ kind: 'refused' });
  });

  test('a rule that leads elsewhere stops the raising, and not the way back', () => {
    const { world, original } = started(plain(), 500);
    const moved = write(world, ingress(), {
      ...objectAt(world, ingress()),
      spec: { ingressClassName: 'nginx', rules: [rule('shop.example', path('other'))] },
    });
    const want = { canary: 2000, cohort: null, mirror: 0 };

    expect(driver().share(moved, original)).toMatch(/shop\.example\/ no longer routes to Service checkout/);
    expect(nginxRouter.plan(driver().read(moved), target, want, guard, original)).toMatchObject({ ok: false });
    expect(annotationsOf(objectAt(driver().back(moved, original), made))[`${NGINX}canary-weight`]).toBe('0');
  });

  test("somebody's canary of the same path is told", () => {
    const { world, original } = started(plain(), 500);
    const annotations = { [`${NGINX}canary`]: 'true', [`${NGINX}canary-weight`]: '50' };
    const rival = ingressOf(ingress('rival'), [rule('shop.example', path('rival'))], { annotations });

    expect(check(new Map([...world, ...ingressWorld(rival)]), original)).toMatchObject([
      {
        severity: 'warning',
        code: 'route-changed',
        rule: 'route-changed',
        message: expect.stringMatching(/Ingress rival/),
      },
    ]);
  });

  test('an added host is told, once it is known what was there at the start', () => {
    const { world, original } = started(plain(), 500);
    const more = write(world, ingress(), {
      ...objectAt(world, ingress()),
      spec: { ingressClassName: 'nginx', rules: [...ours, rule('new.example', path('checkout'))] },
    });

    expect(driver().share(more, original)).toBe(500);
    expect(check(more, original)).toMatchObject([
      {
        severity: 'warning',
        code: 'route-changed',
        rule: 'route-changed',
        message: expect.stringMatching(/new\.example\//),
      },
    ]);
    expect(check(world, original)).toEqual([]);
  });
});

describe('an Ingress that does not show whose it is', () => {
  const told = (ingressClassName: string) =>
    nginxRouter.describeOtherController?.(ingressOf(ingress(), [], { spec: { ingressClassName } }));

  test('is told by the class, with the way on where its controller is known', () => {
    expect(told('tailscale')).toMatchObject({ wayOut: expect.stringContaining('route: replicas') });
    expect(told('public')).toMatchObject({
      whose: 'has class public, which does not identify its controller',
      wayOut: expect.stringContaining('nginx/checkout'),
    });
  });
});

describe('an Ingress whose class says nothing', () => {
  const servedBy = (manager: string, ingressClassName?: string) => {
    const managedFields = [{ manager, fieldsV1: { 'f:status': { 'f:loadBalancer': { 'f:ingress': {} } } } }];
    const object = ingressOf(ingress(), [rule('one.example', path('checkout'))], { spec: { ingressClassName } });
    return { ...object, metadata: { ...object.metadata, managedFields } } as KubeObject;
  };
  const found = (object: KubeObject) => nginxRouter.candidates([object], { namespace: 'shop', name: 'checkout' });

  test('is known by the program that wrote its address', () => {
    expect(found(servedBy('nginx-ingress-controller', 'public'))).toHaveLength(1);
    expect(found(servedBy('nginx-ingress-controller'))).toHaveLength(1);
    expect(found(servedBy('another', 'public'))).toEqual([]);
    expect(messages(ingressWorld(servedBy('nginx-ingress-controller', 'public')), 'warning')).toHaveLength(1);
  });

  test('is refused where that is Traefik, which would take the canary’s for a second rule', () => {
    expect(found(servedBy('traefik'))).toEqual([]);
    expect(nginxRouter.describeOtherController?.(servedBy('traefik'))?.whose).toMatch(
      /^is served by Traefik, which does not support/,
    );
    expect(messages(ingressWorld(servedBy('traefik')), 'error')).toEqual([
      expect.stringMatching(/nginx-other-controller .*Traefik/),
    ]);
    expect(found(servedBy('traefik', 'nginx'))).toHaveLength(1);
  });
});

describe('the check', () => {
  test('tells that ingress-nginx is retired, and nothing else of a plain Ingress', () => {
    expect(messages(ingressWorld(plain()), 'error')).toEqual([]);
    expect(messages(ingressWorld(plain()), 'warning')).toEqual([expect.stringMatching(/router-end-of-life .*2026/)]);
  });

  test.each([
    ['a class that says nothing', { spec: { ingressClassName: 'public' } }, /nginx-unknown-class .*public/],
    ['no class', { spec: { ingressClassName: undefined } }, /nginx-unknown-class .*no ingress class/],
    ['cookie affinity', { annotations: { [`${NGINX}affinity`]: 'cookie' } }, /route-version-affinity/],
  ])('warns of %s', (_name, more, message) => {
    expect(messages(ingressWorld(plain(more)), 'error')).toEqual([]);
    expect(messages(ingressWorld(plain(more)), 'warning').join('\n')).toMatch(message);
  });

  test('warns of cookie affinity that another Ingress sets for the Service', () => {
    const sticky = { annotations: { [`${NGINX}affinity`]: 'cookie' } };
    const ofService = ingressOf(ingress('second'), [rule('two.example', path('checkout'))], sticky);
    const ofOthers = ingressOf(ingress('other'), [rule('three.example', path('search'))], sticky);

    expect(messages(ingressWorld(plain(), ofService), 'warning').join('\n')).toMatch(
      /route-version-affinity .*Ingress second/,
    );
    expect(messages(ingressWorld(plain(), ofOthers), 'warning').join('\n')).not.toMatch(/route-version-affinity/);
  });

  test.each(['x', 'traefik'])('quotes the beginning of a class that is a long text: %s', (name) => {
    const annotations = { 'kubernetes.io/ingress.class': name.repeat(5000) };
    const findings = check(ingressWorld(plain({ annotations, spec: { ingressClassName: undefined } })));

    expect(findings.length).toBeGreaterThan(0);
    for (const { message } of findings) expect(message.length).toBeLessThan(250);
  });

  test('sees a canary of another Ingress that leads to the Service, and passes over one of another path', () => {
    const canary = { annotations: { [`${NGINX}canary`]: 'true' } };
    const second = ingressOf(ingress('second'), [rule('two.example', path('checkout'))]);
    const rival = ingressOf(ingress('rival'), [rule('two.example', path('rival'))], canary);
    const other = ingressOf(ingress('other'), [rule('three.example', path('rival'))], canary);

    expect(messages(ingressWorld(plain(), second, rival), 'error')).toEqual([
      expect.stringMatching(/nginx-canary-exists .*Ingress rival.*two\.example\//),
    ]);
    expect(messages(ingressWorld(plain(), second, other), 'error')).toEqual([]);
  });
});

describe('finding the Ingress', () => {
  const found = (more: Parameters<typeof ingressOf>[2], rules = ours) =>
    nginxRouter.candidates([ingressOf(ingress(), rules, more)], { namespace: 'shop', name: 'checkout' }).length;

  test.each([
    ['a class of nginx', {}, 1],
    [
      'another class with annotations of ingress-nginx',
      { spec: { ingressClassName: 'x' }, annotations: { [`${NGINX}proxy-body-size`]: '8m' } },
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
      { spec: { ingressClassName: 'alb' }, annotations: { [`${NGINX}proxy-body-size`]: '8m' } },
      0,
    ],
    ["annotations of F5's controller", { annotations: { 'nginx.org/rewrites': 'a' } }, 0],
    ['a canary Ingress', { annotations: { [`${NGINX}canary`]: 'true' } }, 0],
    ['an Ingress that a rollout made', { labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' } }, 0],
  ])('%s', (_name, more, count) => {
    expect(found(more)).toBe(count);
  });

  test('one that leads elsewhere is none', () => {
    expect(found({}, [rule('shop.example', path('search'))])).toBe(0);
  });
});
