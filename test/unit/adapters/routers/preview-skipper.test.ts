import { describe, expect, test } from 'vitest';
import { skipperRouter } from '../../../../src/adapters/routers/skipper/skipper.ts';
import { asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import { getSnapshotObject } from '../../../conformance/world.ts';
import {
  buildCheckoutRef,
  COOKIE_ROUTING,
  getPreviewErrors,
  getPreviewErrorsForSpec,
  HEADER_ROUTING,
  isPreviewOpenInSnapshot,
  openPreviewAndGetSpec,
  openPreviewInSnapshot,
  rollBackPreview,
  withAnnotationRemoved,
} from './preview-helpers.ts';
import { buildObjectForRef } from './weighted-backends.ts';

describe("the preview's Ingress for Skipper", () => {
  const ref = buildCheckoutRef('networking.k8s.io/v1', 'Ingress', 'ingresses');
  const buildPath = (name: string, path = '/') => ({
    path,
    pathType: 'Prefix',
    backend: { service: { name, port: { number: 80 } } },
  });
  const spec = {
    ingressClassName: 'skipper',
    tls: [{ hosts: ['shop.example'], secretName: 'shop' }],
    rules: [
      {
        host: 'shop.example',
        http: { paths: [buildPath('checkout'), buildPath('legacy'), buildPath('search', '/search')] },
      },
      { host: 'search.example', http: { paths: [buildPath('search')] } },
    ],
  };
  const annotations = {
    'zalando.org/skipper-filter': 'oauthOidcAnyClaims("login")',
    'zalando.org/skipper-predicate': 'Method("GET")',
    'zalando.org/backend-weights': '{"checkout": 9, "legacy": 1}',
    'cert-manager.io/issuer': 'shop',
    'external-dns.alpha.kubernetes.io/hostname': 'shop.example',
  };

  test("copies Skipper's filters to the preview's Ingress, with predicates that outrank the canary's", () => {
    const snapshot = openPreviewInSnapshot({
      router: skipperRouter,
      ref,
      object: buildObjectForRef(ref, spec, annotations),
      cohort: HEADER_ROUTING,
    });

    const previewIngress = getSnapshotObject(snapshot, { ...ref, name: 'preview-checkout' });
    expect(previewIngress['spec']).toEqual({
      ingressClassName: 'skipper',
      rules: [{ host: 'shop.example', http: { paths: [buildPath('preview-checkout')] } }],
    });
    const copiedAnnotations = Object.entries(previewIngress.metadata.annotations ?? {}).filter(
      ([key]) => !key.startsWith('canary-rollout'),
    );
    expect(Object.fromEntries(copiedAnnotations)).toEqual({
      'zalando.org/skipper-filter': 'oauthOidcAnyClaims("login")',
      'zalando.org/skipper-predicate': 'Method("GET") && Header("x-canary", "always") && Weight(2)',
    });
  });

  test('treats a preview Ingress whose predicates were removed as closed, and rolls it back to stable', () => {
    const previewRef = { ...ref, name: 'preview-checkout' };
    const snapshot = openPreviewInSnapshot({
      router: skipperRouter,
      ref,
      object: buildObjectForRef(ref, spec, annotations),
      cohort: HEADER_ROUTING,
    });
    const edited = withAnnotationRemoved(snapshot, previewRef, 'zalando.org/skipper-predicate');

    expect(isPreviewOpenInSnapshot(skipperRouter, ref, HEADER_ROUTING, snapshot)).toBe(true);
    expect(isPreviewOpenInSnapshot(skipperRouter, ref, HEADER_ROUTING, edited)).toBe(false);
    expect(rollBackPreview(skipperRouter, ref, HEADER_ROUTING, edited, previewRef)['spec']).toMatchObject({
      rules: [{ http: { paths: [buildPath('checkout')] } }],
    });
  });

  test.each([
    ['zalando.org/skipper-predicate', 'Header("X-Canary", "1")', /preview-route-unsupported .*x-canary.*x-canary/],
    ['zalando.org/skipper-routes', 'a: Weight(3) -> "https://pay.example"', /preview-route-unsupported .*would/],
  ])('rejects a preview that conflicts with the annotation %s', (key, text, message) => {
    const object = buildObjectForRef(ref, spec, { [key]: text });

    expect(getPreviewErrors({ router: skipperRouter, ref, object, cohort: HEADER_ROUTING })).toMatch(message);
  });
});

describe('preview routes in a RouteGroup', () => {
  const ref = buildCheckoutRef('zalando.org/v1', 'RouteGroup');
  const backends = [
    { name: 'app', type: 'service', serviceName: 'checkout', servicePort: 80 },
    { name: 'search', type: 'service', serviceName: 'search', servicePort: 80 },
  ];
  const group = { hosts: ['shop.example'], backends, defaultBackends: [{ backendName: 'app' }] };
  const predicates = ['Header("x-canary", "always")', 'Weight(1)'];
  const preview = [{ backendName: 'app-preview' }];

  test("copies stable's routes with their filters, and adds the preview's predicates", () => {
    const routes = [
      { pathSubtree: '/pay', methods: ['POST'], predicates: ['QueryParam("a")'], filters: ['setPath("/")'] },
      { pathSubtree: '/search', backends: [{ backendName: 'search' }] },
    ];

    const spec = asRecord(openPreviewAndGetSpec(skipperRouter, ref, { ...group, routes }, HEADER_ROUTING, 'checkout'));

    expect(spec['routes']).toEqual([
      ...routes,
      { ...routes[0], predicates: ['QueryParam("a")', ...predicates], backends: preview },
    ]);
    expect(spec['backends']).toContainEqual({ ...backends[0], name: 'app-preview', serviceName: 'preview-checkout' });
  });

  test("a rollback keeps another Service's preview in the same RouteGroup", () => {
    const otherPreviewRoute = { path: '/search', predicates, backends: [{ backendName: 'search-preview' }] };
    const otherPreviewBackend = {
      name: 'search-preview',
      type: 'service',
      serviceName: 'preview-search',
      servicePort: 80,
    };
    const shared = {
      ...group,
      backends: [...backends, otherPreviewBackend],
      routes: [{ path: '/' }, otherPreviewRoute],
    };

    const snapshot = openPreviewInSnapshot({
      router: skipperRouter,
      ref,
      object: buildObjectForRef(ref, shared),
      cohort: HEADER_ROUTING,
    });
    const rolledBack = asRecord(rollBackPreview(skipperRouter, ref, HEADER_ROUTING, snapshot)['spec']);

    expect(isPreviewOpenInSnapshot(skipperRouter, ref, HEADER_ROUTING, snapshot)).toBe(true);
    expect(rolledBack['backends']).toContainEqual(otherPreviewBackend);
    expect(rolledBack['routes']).toContainEqual(otherPreviewRoute);
  });

  test('adds the implicit default route too when it opens a preview in a RouteGroup without routes', () => {
    expect(openPreviewAndGetSpec(skipperRouter, ref, group, COOKIE_ROUTING, 'checkout')).toMatchObject({
      routes: [
        { filters: [], methods: [], predicates: [] },
        { predicates: ['Cookie("canary", "^always$")', 'Weight(1)'], backends: preview },
      ],
    });
  });

  test.each<[string, UnknownRecord, RegExp]>([
    [
      'another Service’s route that the preview route would outrank',
      { routes: [{ path: '/' }, { path: '/', predicates: ['Weight(2)'], backends: [{ backendName: 'search' }] }] },
      /preview-route-unsupported .*spec\.routes\[1\].*`Weight\(2\)`/,
    ],
    [
      'a predicate for the preview header',
      { routes: [{ path: '/', predicates: ['Header("X-Canary", "1")'] }] },
      /preview-route-unsupported .*x-canary.*x-canary/,
    ],
    [
      'a backend with the preview’s name',
      { backends: [...backends, { name: 'app-preview', type: 'shunt' }] },
      /preview-route-unsupported .*app-preview/,
    ],
  ])('rejects a preview on a RouteGroup with %s', (_name, changes, message) => {
    expect(getPreviewErrorsForSpec(skipperRouter, ref, { ...group, ...changes }, HEADER_ROUTING)).toMatch(message);
  });
});
