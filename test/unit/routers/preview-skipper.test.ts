import { describe, expect, test } from 'vitest';
import { skipperRouter } from '../../../src/routers/skipper/skipper.ts';
import { asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { objectAt } from '../../conformance/world.ts';
import { objectFor } from './lists.ts';
import {
  COOKIE,
  HEADER,
  isOpen,
  opened,
  openedWorld,
  refOf,
  refusal,
  refusalOf,
  returned,
  withoutAnnotation,
} from './preview-opening.ts';

describe('an Ingress beside one of Skipper', () => {
  const ref = refOf('networking.k8s.io/v1', 'Ingress', 'ingresses');
  const pathTo = (name: string, path = '/') => ({
    path,
    pathType: 'Prefix',
    backend: { service: { name, port: { number: 80 } } },
  });
  const spec = {
    ingressClassName: 'skipper',
    tls: [{ hosts: ['shop.example'], secretName: 'shop' }],
    rules: [
      { host: 'shop.example', http: { paths: [pathTo('checkout'), pathTo('legacy'), pathTo('search', '/search')] } },
      { host: 'search.example', http: { paths: [pathTo('search')] } },
    ],
  };
  const annotations = {
    'zalando.org/skipper-filter': 'oauthOidcAnyClaims("login")',
    'zalando.org/skipper-predicate': 'Method("GET")',
    'zalando.org/backend-weights': '{"checkout": 9, "legacy": 1}',
    'cert-manager.io/issuer': 'shop',
    'external-dns.alpha.kubernetes.io/hostname': 'shop.example',
  };

  test('has its filters, and predicates that come before those of the canary', () => {
    const world = openedWorld({
      router: skipperRouter,
      ref,
      object: objectFor(ref, spec, annotations),
      cohort: HEADER,
    });

    const made = objectAt(world, { ...ref, name: 'preview-checkout' });
    expect(made['spec']).toEqual({
      ingressClassName: 'skipper',
      rules: [{ host: 'shop.example', http: { paths: [pathTo('preview-checkout')] } }],
    });
    const own = Object.entries(made.metadata.annotations ?? {}).filter(([key]) => !key.startsWith('canary-rollout'));
    expect(Object.fromEntries(own)).toEqual({
      'zalando.org/skipper-filter': 'oauthOidcAnyClaims("login")',
      'zalando.org/skipper-predicate': 'Method("GET") && Header("x-canary", "always") && Weight(2)',
    });
  });

  test('is closed where somebody took its predicates away: it would take half of the users', () => {
    const made = { ...ref, name: 'preview-checkout' };
    const world = openedWorld({
      router: skipperRouter,
      ref,
      object: objectFor(ref, spec, annotations),
      cohort: HEADER,
    });
    const now = withoutAnnotation(world, made, 'zalando.org/skipper-predicate');

    expect(isOpen(skipperRouter, ref, HEADER, world)).toBe(true);
    expect(isOpen(skipperRouter, ref, HEADER, now)).toBe(false);
    expect(returned(skipperRouter, ref, HEADER, now, made)['spec']).toMatchObject({
      rules: [{ http: { paths: [pathTo('checkout')] } }],
    });
  });

  test.each([
    ['zalando.org/skipper-predicate', 'Header("X-Canary", "1")', /preview-route-unsupported .*x-canary.*x-canary/],
    ['zalando.org/skipper-routes', 'a: Weight(3) -> "https://pay.example"', /preview-route-unsupported .*would/],
  ])('is refused for what annotation %s has', (key, text, message) => {
    const object = objectFor(ref, spec, { [key]: text });

    expect(refusalOf({ router: skipperRouter, ref, object, cohort: HEADER })).toMatch(message);
  });
});

describe('routes within a RouteGroup', () => {
  const ref = refOf('zalando.org/v1', 'RouteGroup');
  const backends = [
    { name: 'app', type: 'service', serviceName: 'checkout', servicePort: 80 },
    { name: 'search', type: 'service', serviceName: 'search', servicePort: 80 },
  ];
  const group = { hosts: ['shop.example'], backends, defaultBackends: [{ backendName: 'app' }] };
  const predicates = ['Header("x-canary", "always")', 'Weight(1)'];
  const preview = [{ backendName: 'app-preview' }];

  test('have more predicates, and the filters of the route that they are copies of', () => {
    const routes = [
      { pathSubtree: '/pay', methods: ['POST'], predicates: ['QueryParam("a")'], filters: ['setPath("/")'] },
      { pathSubtree: '/search', backends: [{ backendName: 'search' }] },
    ];

    const spec = asRecord(opened(skipperRouter, ref, { ...group, routes }, HEADER, 'checkout'));

    expect(spec['routes']).toEqual([
      ...routes,
      { ...routes[0], predicates: ['QueryParam("a")', ...predicates], backends: preview },
    ]);
    expect(spec['backends']).toContainEqual({ ...backends[0], name: 'app-preview', serviceName: 'preview-checkout' });
  });

  test('leave the preview of another Service of the host alone', () => {
    const theirs = { path: '/search', predicates, backends: [{ backendName: 'search-preview' }] };
    const defined = { name: 'search-preview', type: 'service', serviceName: 'preview-search', servicePort: 80 };
    const shared = { ...group, backends: [...backends, defined], routes: [{ path: '/' }, theirs] };

    const world = openedWorld({ router: skipperRouter, ref, object: objectFor(ref, shared), cohort: HEADER });
    const home = asRecord(returned(skipperRouter, ref, HEADER, world)['spec']);

    expect(isOpen(skipperRouter, ref, HEADER, world)).toBe(true);
    expect(home['backends']).toContainEqual(defined);
    expect(home['routes']).toContainEqual(theirs);
  });

  test('come with what a group without routes means', () => {
    expect(opened(skipperRouter, ref, group, COOKIE, 'checkout')).toMatchObject({
      routes: [
        { filters: [], methods: [], predicates: [] },
        { predicates: ['Cookie("canary", "^always$")', 'Weight(1)'], backends: preview },
      ],
    });
  });

  test.each<[string, UnknownRecord, RegExp]>([
    [
      'a route for another Service that would come after them',
      { routes: [{ path: '/' }, { path: '/', predicates: ['Weight(2)'], backends: [{ backendName: 'search' }] }] },
      /preview-route-unsupported .*spec\.routes\[1\].*`Weight\(2\)`/,
    ],
    [
      'a predicate for that header',
      { routes: [{ path: '/', predicates: ['Header("X-Canary", "1")'] }] },
      /preview-route-unsupported .*x-canary.*x-canary/,
    ],
    [
      'a backend of their name',
      { backends: [...backends, { name: 'app-preview', type: 'shunt' }] },
      /preview-route-unsupported .*app-preview/,
    ],
  ])('are refused for %s', (_name, changes, message) => {
    expect(refusal(skipperRouter, ref, { ...group, ...changes }, HEADER)).toMatch(message);
  });
});
