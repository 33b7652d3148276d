import { describe, expect, test } from 'vitest';
import { type KubeObject, ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { createListRef, createObjectRef, type ObjectRef, toCacheKey } from '../../../../../src/base/kube/refs.ts';
import { checkTraefikSharedBalancers } from '../../../../../src/preflight/rules/policies/traefik-balancers.ts';
import { buildRouterTarget } from '../../../adapters/routers/routes.ts';
import { buildObjectForRef } from '../../../adapters/routers/weighted-backends.ts';
import { runCheckPart } from '../run-cluster-check.ts';

const INGRESS_ROUTE_KIND = { apiVersion: 'traefik.io/v1alpha1', kind: 'IngressRoute', plural: 'ingressroutes' };
const TRAEFIK_SERVICE_KIND = { ...INGRESS_ROUTE_KIND, kind: 'TraefikService', plural: 'traefikservices' };
const buildRouteRef = (name: string): ObjectRef => createObjectRef(INGRESS_ROUTE_KIND, 'shop', name);

const stableEntry = { name: 'checkout', port: 80 };
const searchEntry = { name: 'search', port: 80 };
const buildIngressRoute = (name: string, ...services: readonly object[]): KubeObject =>
  buildObjectForRef(buildRouteRef(name), { routes: [{ match: 'Host(`shop.example`)', services }] });
const buildTraefikService = (spec: object): KubeObject =>
  buildObjectForRef(createObjectRef(TRAEFIK_SERVICE_KIND, 'shop', 'inner'), spec);

/** Runs the check on the given objects plus the IngressRoute `public`, whose only backend is stable's Service. */
const runCheck = (otherObjects: readonly KubeObject[], releasedRouteNames: readonly string[] = ['public']) => {
  const routes = [
    buildIngressRoute('public', stableEntry),
    ...otherObjects.filter(({ kind }) => kind === INGRESS_ROUTE_KIND.kind),
  ];
  const target = buildRouterTarget(releasedRouteNames.map(buildRouteRef), { router: 'traefik' });
  const cache = new ObjectCache({
    objects: new Map(
      routes.map((ingressRoute) => [toCacheKey(buildRouteRef(ingressRoute.metadata.name)), ingressRoute]),
    ),
    lists: new Map([
      [toCacheKey(createListRef(INGRESS_ROUTE_KIND, 'shop')), routes],
      [
        toCacheKey(createListRef(TRAEFIK_SERVICE_KIND, 'shop')),
        otherObjects.filter(({ kind }) => kind === TRAEFIK_SERVICE_KIND.kind),
      ],
    ]),
  });
  return runCheckPart(checkTraefikSharedBalancers, cache, target);
};

describe('load balancers that Traefik would merge into one', () => {
  test.each([
    [
      'a TraefikService',
      buildTraefikService({ weighted: { services: [{ ...stableEntry, passHostHeader: false }] } }),
      'inner',
    ],
    [
      'a mirroring TraefikService',
      buildTraefikService({ mirroring: { ...stableEntry, passHostHeader: false, mirrors: [] } }),
      'inner',
    ],
    [
      'an IngressRoute with several Services',
      buildIngressRoute('office', { ...stableEntry, passHostHeader: false }, searchEntry),
      'office',
    ],
  ])("rejects %s that reaches stable's Service with different settings", (_, otherObject, name) => {
    expect(runCheck([otherObject])).toMatchObject([
      {
        severity: 'error',
        code: 'policy-mismatch',
        allow: `${otherObject.kind}/${name}`,
        rule: 'traefik-shared-balancer',
        message: expect.stringMatching(
          `${otherObject.kind} shop/${name} .*Service checkout.*passHostHeader.*IngressRoute public`,
        ),
      },
    ]);
  });

  test('rejects two released IngressRoutes that reach the Service with different settings', () => {
    const office = buildIngressRoute('office', { ...stableEntry, scheme: 'h2c' });

    expect(runCheck([office], ['public', 'office']).map(({ allow }) => allow)).toEqual([
      'IngressRoute/office',
      'IngressRoute/public',
    ]);
  });

  test.each([
    ['the settings are the same', buildTraefikService({ weighted: { services: [{ ...stableEntry, weight: 3 }] } })],
    [
      'a mirror has the same settings',
      buildTraefikService({ mirroring: { ...stableEntry, mirrors: [{ ...searchEntry, percent: 10 }] } }),
    ],
    [
      'the port is referred to differently',
      buildTraefikService({ weighted: { services: [{ ...stableEntry, port: 'http', scheme: 'h2c' }] } }),
    ],
    [
      'the entry is for another Service',
      buildTraefikService({ weighted: { services: [{ ...searchEntry, scheme: 'h2c' }] } }),
    ],
    [
      'stable is the only Service of a route that is not released',
      buildIngressRoute('office', { ...stableEntry, scheme: 'h2c' }),
    ],
  ])('reports no shared Traefik load balancer if %s', (_, otherObject) => {
    expect(runCheck([otherObject])).toEqual([]);
  });
});
