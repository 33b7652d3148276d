import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { nginxRouter } from '../../../src/routers/nginx/nginx.ts';
import { lineOf } from '../../conformance/router-fixture.ts';
import { seenOf } from '../../conformance/world.ts';
import { ingress, ingressOf, ingressWorld, NGINX, path, rule } from './nginx-ingresses.ts';
import { targetOf } from './routes.ts';

// What ingress-nginx makes of settings of stable as soon as the canary's Ingress is there.

const target = targetOf([ingress()], { router: 'nginx' });

const made = (name: string, host: string, service: string, annotations: object = {}, more: object = {}): KubeObject => {
  const named = Object.fromEntries(Object.entries(annotations).map(([key, value]) => [`${NGINX}${key}`, value]));
  const object = ingressOf(ingress(name), [rule(host, path(service))], { annotations: named });
  return { ...object, metadata: { ...object.metadata, creationTimestamp: '2026-01-02T00:00:00Z', ...more } };
};
const main = (annotations: object = {}): KubeObject => made('checkout', 'shop.example', 'checkout', annotations);
const OLDER = { creationTimestamp: '2026-01-01T00:00:00Z' };
const NEWER = { creationTimestamp: '2026-01-03T00:00:00Z' };

const found = (...objects: readonly KubeObject[]) =>
  nginxRouter
    .check(seenOf(ingressWorld(...objects), nginxRouter.reads(target)), target)
    .filter(({ rule }) => rule !== 'router-end-of-life');

describe('hashing by a value of the request', () => {
  const HASH = { 'upstream-hash-by': '$remote_addr' };

  test('is told: requests of one client are split all the same', () => {
    expect(found(main(HASH))).toMatchObject([
      { severity: 'warning', rule: 'route-pod-affinity', message: expect.stringMatching(/upstream-hash-by/) },
    ]);
  });

  test('is not told where cookies come first, or where another Ingress decides', () => {
    const older = made('first', 'one.example', 'checkout', {}, OLDER);

    expect(found(main({ ...HASH, affinity: 'cookie' })).map(lineOf)).toEqual([
      expect.stringMatching(/route-version-affinity/),
    ]);
    expect(found(main(HASH), older)).toEqual([]);
  });

  test('by subsets is refused: such an upstream never learns of a canary, nor a canary of its weight', () => {
    const subset = { ...HASH, 'upstream-hash-by-subset': 'true' };
    const older = made('first', 'one.example', 'checkout', subset, OLDER);

    for (const [whose, objects] of [
      [/Ingress shop\/checkout.*upstream-hash-by-subset/, [main(subset)]],
      [/upstream-hash-by-subset.*Ingress first/, [main(), older]],
    ] as const)
      expect(found(...objects)).toMatchObject([
        {
          severity: 'error',
          code: 'route-unsupported',
          rule: 'nginx-hash-by-subset',
          allow: 'hash-by-subset',
          message: expect.stringMatching(whose),
        },
      ]);
  });
});

describe('error pages of a backend of their own', () => {
  const PAGES = { 'custom-http-errors': '404,503', 'default-backend': 'pages' };

  test('are told: the canary answers its part of them', () => {
    expect(found(main(PAGES))).toMatchObject([
      { severity: 'warning', rule: 'nginx-error-pages', message: expect.stringMatching(/\//) },
    ]);
    expect(found(main(), made('second', 'two.example', 'checkout', PAGES))).toHaveLength(1);
  });

  test.each(['custom-http-errors', 'default-backend'] as const)('need both annotations: %s alone is fine', (key) => {
    expect(found(main({ [key]: PAGES[key] }))).toEqual([]);
  });
});

describe('an Ingress that Traefik serves', () => {
  const served = (annotations: object): KubeObject => {
    const object = main(annotations);
    const managedFields = [{ manager: 'traefik', fieldsV1: { 'f:status': { 'f:loadBalancer': { 'f:ingress': {} } } } }];
    return { ...object, metadata: { ...object.metadata, managedFields } };
  };

  test('has error pages and subsets that no canary changes', () => {
    expect(found(served({ 'custom-http-errors': '404', 'default-backend': 'pages' }))).toEqual([]);
    expect(found(served({ 'upstream-hash-by': '$arg_id', 'upstream-hash-by-subset': 'true' }))).toMatchObject([
      { severity: 'warning', rule: 'route-pod-affinity', message: expect.stringMatching(/upstream-hash-by/) },
    ]);
  });

  test('gives each client with a cookie a version, and keeps it there', () => {
    expect(found(served({ affinity: 'cookie' }))).toMatchObject([
      { severity: 'warning', rule: 'route-version-affinity', message: expect.stringMatching(/version/) },
    ]);
  });
});

describe('a path that two Ingresses have', () => {
  const rival = (more: object, service = 'web', host = 'shop.example') => made('rival', host, service, {}, more);

  test('is refused where the other was first: the canary would take the requests of its Service', () => {
    expect(found(main(), rival(OLDER))).toMatchObject([
      {
        severity: 'error',
        code: 'route-unsupported',
        rule: 'nginx-path-conflict',
        message: expect.stringMatching(/Ingress rival.*shop\.example\/.*Service web/),
      },
    ]);
  });

  test.each([
    ['the other came later', rival(NEWER)],
    ['both lead to the Service', rival(OLDER, 'checkout')],
    ['the hosts differ', rival(OLDER, 'web', 'web.example')],
  ])('is none where %s', (_name, other) => {
    expect(found(main(), other)).toEqual([]);
  });

  test('is none where another controller reads the other Ingress, or the type of the path differs', () => {
    const elsewhere = rival(OLDER);
    const exact = ingressOf(ingress('rival'), [rule('shop.example', path('web', '/', { number: 80 }, 'Exact'))]);

    expect(found(main(), { ...elsewhere, spec: { ...(elsewhere['spec'] as object), ingressClassName: 'x' } })).toEqual(
      [],
    );
    expect(found(main(), { ...exact, metadata: { ...exact.metadata, ...OLDER } })).toEqual([]);
  });
});

describe('a name that a mesh goes by', () => {
  test.each([
    { 'upstream-vhost': '$service_name.$namespace.svc.cluster.local' },
    { 'upstream-vhost': 'checkout.shop.svc.cluster.local' },
    { 'configuration-snippet': 'proxy_set_header l5d-dst-override $service_name.$namespace.svc.cluster.local:80;' },
  ])("is told, for it is stable's in every request: %o", (annotations) => {
    expect(found(main(annotations))).toMatchObject([
      { severity: 'warning', rule: 'mesh-destination-header', message: expect.stringMatching(/Service checkout/) },
    ]);
  });

  test('is none in the host that users call', () => {
    expect(found(main({ 'upstream-vhost': 'shop.example' }))).toEqual([]);
  });
});

test("an Ingress of F5's controller is told to be another's, with what works there", () => {
  const annotations = { 'nginx.org/proxy-connect-timeout': '30s' };
  const object = ingressOf(ingress(), [rule('shop.example', path('checkout'))], { annotations });

  expect(nginxRouter.describeOtherController?.(object)).toMatchObject({
    wayOut: expect.stringContaining('virtualserver/NAME'),
  });
});
