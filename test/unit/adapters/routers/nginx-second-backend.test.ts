import { describe, expect, test } from 'vitest';
import { nginxRouter } from '../../../../src/adapters/routers/nginx/nginx.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import { readSnapshotIntoCache } from '../../../conformance/world.ts';
import {
  buildNginxIngress,
  buildNginxIngressRef,
  buildNginxPath,
  buildNginxRule,
  buildNginxSnapshot,
  NGINX_PREFIX,
} from './nginx-ingresses.ts';
import { buildRouterTarget } from './routes.ts';

// Tests the settings of stable's Ingress that behave differently in ingress-nginx once a canary Ingress exists.

const target = buildRouterTarget([buildNginxIngressRef()], { router: 'nginx' });

const buildAnnotatedIngress = (
  name: string,
  host: string,
  service: string,
  annotations: object = {},
  metadata: object = {},
): KubeObject => {
  const prefixedAnnotations = Object.fromEntries(
    Object.entries(annotations).map(([key, value]) => [`${NGINX_PREFIX}${key}`, value]),
  );
  const object = buildNginxIngress(buildNginxIngressRef(name), [buildNginxRule(host, buildNginxPath(service))], {
    annotations: prefixedAnnotations,
  });
  return { ...object, metadata: { ...object.metadata, creationTimestamp: '2026-01-02T00:00:00Z', ...metadata } };
};
const buildStableIngress = (annotations: object = {}): KubeObject =>
  buildAnnotatedIngress('checkout', 'shop.example', 'checkout', annotations);
const OLDER = { creationTimestamp: '2026-01-01T00:00:00Z' };
const NEWER = { creationTimestamp: '2026-01-03T00:00:00Z' };

const listFindings = (...objects: readonly KubeObject[]) =>
  nginxRouter
    .check(readSnapshotIntoCache(buildNginxSnapshot(...objects), nginxRouter.listReads(target)), target)
    .filter(({ rule }) => rule !== 'router-end-of-life');

describe("upstream-hash-by on stable's Ingress", () => {
  const HASH = { 'upstream-hash-by': '$remote_addr' };

  test('warns that upstream-hash-by does not keep a client on one version', () => {
    expect(listFindings(buildStableIngress(HASH))).toMatchObject([
      { severity: 'warning', rule: 'route-pod-affinity', message: expect.stringMatching(/upstream-hash-by/) },
    ]);
  });

  test('does not warn about upstream-hash-by if cookie affinity or an older Ingress overrides it', () => {
    const older = buildAnnotatedIngress('first', 'one.example', 'checkout', {}, OLDER);

    expect(listFindings(buildStableIngress({ ...HASH, affinity: 'cookie' })).map(formatRouteFindingLine)).toEqual([
      expect.stringMatching(/route-version-affinity/),
    ]);
    expect(listFindings(buildStableIngress(HASH), older)).toEqual([]);
  });

  test("rejects upstream-hash-by-subset, because such an upstream ignores the canary's weight", () => {
    const subset = { ...HASH, 'upstream-hash-by-subset': 'true' };
    const older = buildAnnotatedIngress('first', 'one.example', 'checkout', subset, OLDER);

    for (const [expectedMessage, objects] of [
      [/Ingress shop\/checkout.*upstream-hash-by-subset/, [buildStableIngress(subset)]],
      [/upstream-hash-by-subset.*Ingress first/, [buildStableIngress(), older]],
    ] as const)
      expect(listFindings(...objects)).toMatchObject([
        {
          severity: 'error',
          code: 'route-unsupported',
          rule: 'nginx-hash-by-subset',
          allow: 'hash-by-subset',
          message: expect.stringMatching(expectedMessage),
        },
      ]);
  });
});

describe('custom error pages served by a default-backend', () => {
  const PAGES = { 'custom-http-errors': '404,503', 'default-backend': 'pages' };

  test('warns that the canary would answer its share of the requests for custom error pages', () => {
    expect(listFindings(buildStableIngress(PAGES))).toMatchObject([
      { severity: 'warning', rule: 'nginx-error-pages', message: expect.stringMatching(/\//) },
    ]);
    expect(
      listFindings(buildStableIngress(), buildAnnotatedIngress('second', 'two.example', 'checkout', PAGES)),
    ).toHaveLength(1);
  });

  test.each(['custom-http-errors', 'default-backend'] as const)(
    'does not warn about error pages if only the %s annotation is set',
    (key) => {
      expect(listFindings(buildStableIngress({ [key]: PAGES[key] }))).toEqual([]);
    },
  );
});

describe('an nginx-class Ingress that Traefik serves', () => {
  const buildTraefikServedIngress = (annotations: object): KubeObject => {
    const object = buildStableIngress(annotations);
    const managedFields = [{ manager: 'traefik', fieldsV1: { 'f:status': { 'f:loadBalancer': { 'f:ingress': {} } } } }];
    return { ...object, metadata: { ...object.metadata, managedFields } };
  };

  test('on Traefik, accepts error pages and upstream-hash-by-subset, and only warns about hashing', () => {
    expect(
      listFindings(buildTraefikServedIngress({ 'custom-http-errors': '404', 'default-backend': 'pages' })),
    ).toEqual([]);
    expect(
      listFindings(buildTraefikServedIngress({ 'upstream-hash-by': '$arg_id', 'upstream-hash-by-subset': 'true' })),
    ).toMatchObject([
      { severity: 'warning', rule: 'route-pod-affinity', message: expect.stringMatching(/upstream-hash-by/) },
    ]);
  });

  test('on Traefik, warns that cookie affinity keeps each client on one version', () => {
    expect(listFindings(buildTraefikServedIngress({ affinity: 'cookie' }))).toMatchObject([
      { severity: 'warning', rule: 'route-version-affinity', message: expect.stringMatching(/version/) },
    ]);
  });
});

describe('a host and path that two Ingresses share', () => {
  const buildConflictingIngress = (metadata: object, service = 'web', host = 'shop.example') =>
    buildAnnotatedIngress('rival', host, service, {}, metadata);

  test('rejects a path that an older Ingress routes to another Service, whose traffic the canary would take', () => {
    expect(listFindings(buildStableIngress(), buildConflictingIngress(OLDER))).toMatchObject([
      {
        severity: 'error',
        code: 'route-unsupported',
        rule: 'nginx-path-conflict',
        message: expect.stringMatching(/Ingress rival.*shop\.example\/.*Service web/),
      },
    ]);
  });

  test.each([
    ['the other Ingress is newer', buildConflictingIngress(NEWER)],
    ['both route to the Service', buildConflictingIngress(OLDER, 'checkout')],
    ['the hosts differ', buildConflictingIngress(OLDER, 'web', 'web.example')],
  ])('reports no path conflict between two Ingresses if %s', (_name, other) => {
    expect(listFindings(buildStableIngress(), other)).toEqual([]);
  });

  test('reports no path conflict if the other Ingress has a different class or pathType', () => {
    const otherClassIngress = buildConflictingIngress(OLDER);
    const exact = buildNginxIngress(buildNginxIngressRef('rival'), [
      buildNginxRule('shop.example', buildNginxPath('web', '/', { number: 80 }, 'Exact')),
    ]);

    expect(
      listFindings(buildStableIngress(), {
        ...otherClassIngress,
        spec: { ...(otherClassIngress['spec'] as object), ingressClassName: 'x' },
      }),
    ).toEqual([]);
    expect(listFindings(buildStableIngress(), { ...exact, metadata: { ...exact.metadata, ...OLDER } })).toEqual([]);
  });
});

describe('headers by which a service mesh chooses the destination', () => {
  test.each([
    { 'upstream-vhost': '$service_name.$namespace.svc.cluster.local' },
    { 'upstream-vhost': 'checkout.shop.svc.cluster.local' },
    { 'configuration-snippet': 'proxy_set_header l5d-dst-override $service_name.$namespace.svc.cluster.local:80;' },
  ])("warns about a header that names stable's Service in every request: %o", (annotations) => {
    expect(listFindings(buildStableIngress(annotations))).toMatchObject([
      { severity: 'warning', rule: 'mesh-destination-header', message: expect.stringMatching(/Service checkout/) },
    ]);
  });

  test('does not warn about an upstream-vhost that is the public host', () => {
    expect(listFindings(buildStableIngress({ 'upstream-vhost': 'shop.example' }))).toEqual([]);
  });
});

test('suggests a VirtualServer for an Ingress of the F5 NGINX controller', () => {
  const annotations = { 'nginx.org/proxy-connect-timeout': '30s' };
  const object = buildNginxIngress(
    buildNginxIngressRef(),
    [buildNginxRule('shop.example', buildNginxPath('checkout'))],
    { annotations },
  );

  expect(nginxRouter.explainUnusableRoute?.(object)).toMatchObject({
    wayOut: expect.stringContaining('virtualserver/NAME'),
  });
});
