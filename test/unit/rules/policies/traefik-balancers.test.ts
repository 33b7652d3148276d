import { describe, expect, test } from 'vitest';
import {
  createListRef,
  createObjectRef,
  type KubeObject,
  type ObjectRef,
  toCacheKey,
} from '../../../../src/kube/objects/objects.ts';
import { checkTraefikSharedBalancers } from '../../../../src/rules/policies/services.ts';
import { objectFor } from '../../routers/lists.ts';
import { targetOf } from '../../routers/routes.ts';

const ROUTE = { apiVersion: 'traefik.io/v1alpha1', kind: 'IngressRoute', plural: 'ingressroutes' };
const SERVICE = { ...ROUTE, kind: 'TraefikService', plural: 'traefikservices' };
const routeRef = (name: string): ObjectRef => createObjectRef(ROUTE, 'shop', name);

const checkout = { name: 'checkout', port: 80 };
const other = { name: 'search', port: 80 };
const route = (name: string, ...services: readonly object[]): KubeObject =>
  objectFor(routeRef(name), { routes: [{ match: 'Host(`shop.example`)', services }] });
const service = (spec: object): KubeObject => objectFor(createObjectRef(SERVICE, 'shop', 'inner'), spec);

/** Beside the IngressRoute `public`, where the Service is alone. */
const found = (beside: readonly KubeObject[], named: readonly string[] = ['public']) => {
  const routes = [route('public', checkout), ...beside.filter(({ kind }) => kind === ROUTE.kind)];
  const target = targetOf(named.map(routeRef), { router: 'traefik' });
  const seen = {
    objects: new Map(routes.map((one) => [toCacheKey(routeRef(one.metadata.name)), one])),
    lists: new Map([
      [toCacheKey(createListRef(ROUTE, 'shop')), routes],
      [toCacheKey(createListRef(SERVICE, 'shop')), beside.filter(({ kind }) => kind === SERVICE.kind)],
    ]),
  };
  return checkTraefikSharedBalancers(seen, target);
};

describe('a balancer that Traefik would make one of two', () => {
  test.each([
    ['a TraefikService', service({ weighted: { services: [{ ...checkout, passHostHeader: false }] } }), 'inner'],
    ['a mirroring one', service({ mirroring: { ...checkout, passHostHeader: false, mirrors: [] } }), 'inner'],
    ['an IngressRoute with several', route('office', { ...checkout, passHostHeader: false }, other), 'office'],
  ])('is refused where %s reaches the Service with other settings', (_, beside, name) => {
    expect(found([beside])).toMatchObject([
      {
        severity: 'error',
        code: 'policy-mismatch',
        allow: `${beside.kind}/${name}`,
        rule: 'traefik-shared-balancer',
        message: expect.stringMatching(
          `${beside.kind} shop/${name} .*Service checkout.*passHostHeader.*IngressRoute public`,
        ),
      },
    ]);
  });

  test('is refused where two IngressRoutes are released together', () => {
    const office = route('office', { ...checkout, scheme: 'h2c' });

    expect(found([office], ['public', 'office']).map(({ allow }) => allow)).toEqual([
      'IngressRoute/office',
      'IngressRoute/public',
    ]);
  });

  test.each([
    ['the settings are the same', service({ weighted: { services: [{ ...checkout, weight: 3 }] } })],
    ['it mirrors with the same', service({ mirroring: { ...checkout, mirrors: [{ ...other, percent: 10 }] } })],
    [
      'the port is named otherwise',
      service({ weighted: { services: [{ ...checkout, port: 'http', scheme: 'h2c' }] } }),
    ],
    ['it is another Service', service({ weighted: { services: [{ ...other, scheme: 'h2c' }] } })],
    ['it is alone in a route that is not released', route('office', { ...checkout, scheme: 'h2c' })],
  ])('is nothing where %s', (_, beside) => {
    expect(found([beside])).toEqual([]);
  });
});
