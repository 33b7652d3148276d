import { describe, expect, test } from 'vitest';
import { getApiGroup, type KubeObject, type Permission } from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import type { SupportedRouteKind, TrafficRouter } from '../../../../src/base/ports/traffic-router.ts';
import type { UnsupportedRouter } from '../../../../src/base/ports/unsupported-router.ts';
import { asRecord } from '../../../../src/base/util/shape.ts';
import { listRoutePermissions } from '../../../../src/preflight/permissions/target-permissions.ts';
import { chooseRoute } from '../../../../src/preflight/routes/choose-route.ts';
import { createFakeCluster, type FakeCluster, type FakeClusterOptions } from '../../../fakes/cluster.ts';
import { createUnabortedSignal, mockSplitRouter } from '../../core/rollout/reconciler/adapters.ts';
import { stringContainingInOrder } from '../input.ts';

const buildRouteKind = (apiVersion: string, name: string, aliases: readonly string[]): SupportedRouteKind => ({
  apiVersion,
  kind: name,
  plural: name === 'Ingress' ? 'ingresses' : `${name.toLowerCase()}s`,
  aliases,
  versions: [apiVersion.split('/')[1] ?? ''],
});

const buildRoutePermissions = (routeKind: SupportedRouteKind): readonly Permission[] => [
  { group: getApiGroup(routeKind), resource: routeKind.plural, verbs: ['get', 'patch'], why: 'split' },
  { group: getApiGroup(routeKind), resource: routeKind.plural, verbs: ['list'], why: 'find' },
];

/**
 * Creates a router that accepts objects whose spec names the Service, and that have the required annotation if one is
 * given.
 */
const createFakeRouter = (
  name: string,
  kinds: readonly SupportedRouteKind[],
  requiredAnnotation?: string,
): TrafficRouter => ({
  ...mockSplitRouter,
  name,
  kinds,
  permissions: kinds.flatMap(buildRoutePermissions),
  selectRoutes: (objects, service) =>
    objects
      .filter((object) => asRecord(object['spec'])['service'] === service.name)
      .filter(
        (object) => requiredAnnotation === undefined || object.metadata.annotations?.[requiredAnnotation] !== undefined,
      )
      .map((object) => {
        const type =
          kinds.find((routeKind) => routeKind.kind === object.kind) ??
          kinds[0] ??
          buildRouteKind('v1', object.kind, []);
        return createObjectRef(type, object.metadata.namespace ?? '', object.metadata.name);
      }),
});

const HTTP_ROUTE_KIND = buildRouteKind('gw.example/v1', 'HTTPRoute', ['httproute', 'httproutes']);
const GRPC_ROUTE_KIND = buildRouteKind('gw.example/v1', 'GRPCRoute', ['grpcroute', 'grpcroutes']);
const gateway = createFakeRouter('gateway', [HTTP_ROUTE_KIND, GRPC_ROUTE_KIND]);
const alb = createFakeRouter('alb', [buildRouteKind('networking.k8s.io/v1', 'Ingress', ['alb'])], 'alb');
const nginx = createFakeRouter('nginx', [buildRouteKind('networking.k8s.io/v1', 'Ingress', ['nginx'])], 'nginx');
const YIELDING_KIND: SupportedRouteKind = {
  ...buildRouteKind('late.example/v1', 'Later', ['later']),
  isDetectedLast: true,
};
const yieldingRouter = createFakeRouter('late', [YIELDING_KIND]);
const smi = createFakeRouter('smi', [buildRouteKind('split.example/v1', 'TrafficSplit', ['trafficsplit'])]);
const ROUTERS = [gateway, alb, nginx, smi];

const UNSUPPORTED_ROUTER: UnsupportedRouter = {
  name: 'the old splitter',
  aliases: ['old'],
  kinds: [{ apiVersion: 'old.example/v1', kind: 'Split', plural: 'oldsplits', isNamespaced: true }],
  sharedRouteKinds: ['trafficsplits.split.example'],
  reason: 'nobody reads it any more',
  advice: 'write an HTTPRoute',
};

const buildRouteObject = (
  kindName: string,
  apiVersion: string,
  name: string,
  annotations = {},
  service = 'checkout',
): KubeObject => ({
  apiVersion,
  kind: kindName,
  metadata: { name, namespace: 'shop', annotations },
  spec: { service },
});
const buildHttpRoute = (name: string): KubeObject => buildRouteObject('HTTPRoute', 'gw.example/v1', name);
const buildIngress = (name: string, ...classes: readonly string[]): KubeObject =>
  buildRouteObject(
    'Ingress',
    'networking.k8s.io/v1',
    name,
    Object.fromEntries(classes.map((className) => [className, 'yes'])),
  );

const UNSUPPORTED_KINDS = [{ apiVersion: 'old.example/v1', plural: 'oldsplits' }];

interface ClusterSetup extends FakeClusterOptions {
  readonly unlisted?: readonly string[];
  /** Kinds whose list requests fail, as they do if the CRD's conversion webhook is down. */
  readonly broken?: readonly string[];
}

const createRecordingCluster = ({ unlisted = [], broken = [], ...options }: ClusterSetup) => {
  const cluster = createFakeCluster({ absent: UNSUPPORTED_KINDS, ...options });
  const calls: string[] = [];
  cluster.interfere((verb, ref) => {
    calls.push(`${verb} ${ref.plural}`);
    if (verb === 'list' && broken.includes(ref.plural)) return { kind: 'unreachable', message: 'conversion failed' };
    return verb === 'list' && unlisted.includes(ref.plural) ? { kind: 'forbidden', message: 'no' } : undefined;
  });
  const discover: FakeCluster['discover'] = (types, until) => {
    calls.push(`discover ${types.length}`);
    return cluster.discover(types, until);
  };
  return { cluster: { ...cluster, discover }, calls };
};

const runChooseRoute = async (
  setup: ClusterSetup,
  choice: Parameters<typeof chooseRoute>[2] = null,
  refused: UnsupportedRouter = UNSUPPORTED_ROUTER,
  routers: readonly TrafficRouter[] = ROUTERS,
) => {
  const { cluster, calls } = createRecordingCluster(setup);
  const routing = { routers, unsupportedRouters: [refused] };
  const chosen = await chooseRoute(
    cluster,
    routing,
    choice,
    { namespace: 'shop', name: 'checkout' },
    createUnabortedSignal(),
  );
  return { chosen, calls, problem: chosen.ok ? null : chosen.problem };
};

const chooseRouteInCluster = (cluster: FakeCluster) =>
  chooseRoute(
    cluster,
    { routers: ROUTERS, unsupportedRouters: [] },
    null,
    { namespace: 'shop', name: 'checkout' },
    createUnabortedSignal(),
  );

describe('route auto-detection', () => {
  test('finds the only route with one discovery call, and one list call per served kind', async () => {
    const absent = [...UNSUPPORTED_KINDS, { apiVersion: 'gw.example/v1', plural: 'grpcroutes' }];

    const { chosen, calls } = await runChooseRoute({ objects: [buildIngress('checkout', 'nginx')], absent });

    expect(chosen).toMatchObject({
      ok: true,
      value: {
        router: { name: 'nginx' },
        routes: [{ kind: 'Ingress', name: 'checkout' }],
        routePrefixes: ['nginx'],
        findings: [],
      },
    });
    expect(calls).toEqual(['discover 5', 'list httproutes', 'list ingresses', 'list trafficsplits']);
  });

  test('finds the route and warns if another kind may not be listed', async () => {
    const { chosen } = await runChooseRoute({ objects: [buildHttpRoute('checkout')], unlisted: ['ingresses'] });

    expect(chosen).toMatchObject({ ok: true, value: { routes: [{ name: 'checkout' }] } });
    expect(chosen.ok ? chosen.value.findings : []).toMatchObject([
      {
        rule: 'route-kinds-unlisted',
        severity: 'warning',
        message: stringContainingInOrder('ingresses.networking.k8s.io', 'shop'),
      },
    ]);
  });

  test('fails and suggests `route: KIND/NAME` if listing one kind fails', async () => {
    const { problem } = await runChooseRoute({ objects: [buildHttpRoute('checkout')], broken: ['trafficsplits'] });

    expect(problem).toMatchObject({ code: 'cluster-unreachable', where: 'trafficsplits in shop' });
    expect(problem?.advice).toContain('`route: KIND/NAME`');
  });

  test('names kinds served only in unsupported API versions if no route is found', async () => {
    const { cluster } = createRecordingCluster({});
    const discoverOldVersion: FakeCluster['discover'] = async (types, until) => {
      const answer = await cluster.discover(types, until);
      if (answer.kind !== 'ok') return answer;
      const value = answer.value.map((versions, index) =>
        types[index]?.plural === 'httproutes' ? ['gw.example/v1beta1'] : versions,
      );
      return { kind: 'ok', value };
    };

    const chosen = await chooseRouteInCluster({ ...cluster, discover: discoverOldVersion });

    expect(chosen).toMatchObject({
      ok: false,
      problem: {
        code: 'route-not-found',
        message: stringContainingInOrder('checkout', 'httproutes.gw.example', 'v1beta1', ' v1.'),
      },
    });
  });

  test('names the kinds that RBAC forbids listing if no route is found, and suggests `route: replicas`', async () => {
    const { problem } = await runChooseRoute({ unlisted: ['ingresses', 'httproutes'] });

    expect(problem).toMatchObject({ code: 'forbidden' });
    expect(problem?.message).toContain('httproutes.gw.example, ingresses.networking.k8s.io');
    expect(problem?.advice).toContain('`route: replicas`');
  });

  test('suggests `route` values for Ingresses that no router recognises as its own', async () => {
    const { problem } = await runChooseRoute({ objects: [buildIngress('public'), buildIngress('admin')] });

    expect(problem?.message).toEqual(
      stringContainingInOrder(
        'Ingress public',
        '`alb/public`',
        '`nginx/public`',
        'Ingress admin',
        '`alb/admin`',
        '`nginx/admin`',
      ),
    );
  });

  test('fails with `cluster-unreachable` if a list request times out', async () => {
    const { cluster } = createRecordingCluster({ objects: [buildHttpRoute('checkout')] });
    cluster.interfere((verb, ref) =>
      verb === 'list' && ref.plural === 'trafficsplits' ? { kind: 'unreachable', message: 'timed out' } : undefined,
    );

    const chosen = await chooseRouteInCluster(cluster);

    expect(chosen).toMatchObject({ ok: false, problem: { code: 'cluster-unreachable' } });
  });

  test('rejects several matching routes as ambiguous, and lists them as a `route` value', async () => {
    const { problem } = await runChooseRoute({ objects: [buildHttpRoute('checkout'), buildHttpRoute('internal')] });

    expect(problem).toMatchObject({ rule: 'route-ambiguous', code: 'ambiguous-route' });
    expect(problem?.message).toEqual(stringContainingInOrder('httproute/checkout, httproute/internal'));
    expect(problem?.snippet?.text).toBe('route: |\n  httproute/checkout\n  httproute/internal');
  });

  describe('a route kind with `yields`', () => {
    const buildYieldingRoute = (name: string): KubeObject => buildRouteObject('Later', 'late.example/v1', name);
    const chooseWithYieldingRouter = (setup: ClusterSetup) =>
      runChooseRoute(setup, null, UNSUPPORTED_ROUTER, [yieldingRouter, ...ROUTERS]);

    test('uses a route of a yielding kind if no other route targets the Service', async () => {
      const { chosen } = await chooseWithYieldingRouter({ objects: [buildYieldingRoute('checkout')] });

      expect(chosen).toMatchObject({ ok: true, value: { router: { name: 'late' }, routes: [{ name: 'checkout' }] } });
    });

    test("prefers another kind's route over routes of a yielding kind, without ambiguity", async () => {
      const { chosen } = await chooseWithYieldingRouter({
        objects: [buildYieldingRoute('checkout'), buildYieldingRoute('admin'), buildHttpRoute('checkout')],
      });

      expect(chosen).toMatchObject({
        ok: true,
        value: { router: { name: 'gateway' }, routes: [{ kind: 'HTTPRoute' }] },
      });
    });

    test('needs no permission to list a yielding kind if another route is found', async () => {
      const { chosen } = await chooseWithYieldingRouter({
        objects: [buildHttpRoute('checkout')],
        unlisted: ['laters'],
      });
      const { problem } = await chooseWithYieldingRouter({ unlisted: ['laters'] });

      expect(chosen.ok ? chosen.value.findings : null).toEqual([]);
      expect(problem).toMatchObject({ code: 'forbidden' });
    });

    test('rejects several routes of a yielding kind as ambiguous', async () => {
      const { problem } = await chooseWithYieldingRouter({
        objects: [buildYieldingRoute('checkout'), buildYieldingRoute('admin')],
      });

      expect(problem).toMatchObject({
        rule: 'route-ambiguous',
        message: stringContainingInOrder('later/checkout, later/admin'),
      });
    });
  });

  test('suggests a separate `route` block for each router, because a rollout uses only one', async () => {
    const { problem } = await runChooseRoute({ objects: [buildHttpRoute('checkout'), buildIngress('public', 'alb')] });

    expect(problem?.snippet?.text).toBe('route: |\n  httproute/checkout\n# or\nroute: |\n  alb/public');
  });

  test('explains that two `route` values name the same Ingress if two routers accept it', async () => {
    const { problem } = await runChooseRoute({ objects: [buildIngress('checkout', 'alb', 'nginx')] });

    expect(problem?.message).toEqual(
      stringContainingInOrder('alb/checkout, nginx/checkout', 'alb/checkout', 'nginx/checkout', 'Ingress'),
    );
  });
});

describe('unsupported routers', () => {
  const buildUnsupportedRoute = (service: string): KubeObject => ({
    ...buildRouteObject('Split', 'old.example/v1', 'ours', {}, service),
  });

  test('reports an unsupported route that targets the Service, and suggests an alternative', async () => {
    const { problem } = await runChooseRoute({ objects: [buildUnsupportedRoute('checkout.shop.svc')], absent: [] });

    expect(problem?.message).toEqual(stringContainingInOrder('Split ours (old.example)', UNSUPPORTED_ROUTER.reason));
    expect(problem?.advice).toContain('The old splitter: write an HTTPRoute');
  });

  test('mentions an installed unsupported router even if none of its routes targets the Service', async () => {
    const { problem } = await runChooseRoute({ objects: [buildUnsupportedRoute('basket')], absent: [] });

    expect(problem?.message).toEqual(stringContainingInOrder('oldsplits.old.example', UNSUPPORTED_ROUTER.reason));
  });

  test('mentions a commonly installed unsupported router only if its route targets the Service', async () => {
    const usual: UnsupportedRouter = { ...UNSUPPORTED_ROUTER, runsBesideRouters: true };
    const other = await runChooseRoute({ objects: [buildUnsupportedRoute('basket')], absent: [] }, null, usual);
    const named = await runChooseRoute({ objects: [buildUnsupportedRoute('checkout')], absent: [] }, null, usual);

    expect(other.problem).toMatchObject({
      rule: 'route-none-found',
      message: expect.not.stringContaining(UNSUPPORTED_ROUTER.reason),
    });
    expect(named.problem?.message).toEqual(
      stringContainingInOrder('Split ours (old.example)', UNSUPPORTED_ROUTER.reason),
    );
  });

  test('uses a supported route even if an unsupported one also targets the Service', async () => {
    const { chosen } = await runChooseRoute({
      objects: [buildUnsupportedRoute('checkout'), buildHttpRoute('checkout')],
      absent: [],
    });

    expect(chosen).toMatchObject({ ok: true, value: { router: { name: 'gateway' } } });
  });

  test('rejects a TrafficSplit if the cluster has an unsupported router that implements that kind', async () => {
    const split = { objects: [buildRouteObject('TrafficSplit', 'split.example/v1', 'checkout')] };
    const named = { kind: 'objects' as const, routes: [{ kind: 'trafficsplit', name: 'checkout' }] };

    expect((await runChooseRoute(split, named)).chosen).toMatchObject({ ok: true, value: { router: { name: 'smi' } } });
    expect((await runChooseRoute({ ...split, absent: [] }, named)).problem).toMatchObject({
      rule: 'route-mesh-unsupported',
      code: 'route-unsupported',
      where: 'TrafficSplit shop/checkout',
      message: stringContainingInOrder('oldsplits.old.example', UNSUPPORTED_ROUTER.reason),
      advice: stringContainingInOrder('Write an HTTPRoute', 'kubectl get crd'),
    });
    expect((await runChooseRoute({ ...split, absent: [] })).problem).toMatchObject({ code: 'route-unsupported' });
  });
});

describe('listRoutePermissions', () => {
  const formatPermissions = (words: readonly string[], isAutoDetected: boolean) =>
    listRoutePermissions(gateway, words, isAutoDetected).map(
      ({ resource, verbs: requiredVerbs }) => `${resource}: ${requiredVerbs.join(' ')}`,
    );

  test('needs only get and patch on the kind of a named route', () => {
    expect(formatPermissions(['grpcroutes'], false)).toEqual(['grpcroutes: get patch']);
  });

  test('also needs list on the kind of an auto-detected route', () => {
    expect(formatPermissions(['httproute'], true)).toEqual(['httproutes: get patch', 'httproutes: list']);
  });

  test("keeps a router's permissions on other resources, whichever route is named", () => {
    const extra: Permission = { group: 'gw.example', resource: 'gateways', verbs: ['list'], why: 'look' };

    const permissions = listRoutePermissions(
      { ...gateway, permissions: [...gateway.permissions, extra] },
      ['httproute'],
      false,
    );

    expect(permissions.map(({ resource }) => resource)).toEqual(['httproutes', 'gateways']);
  });

  test('keeps a list permission for a named route if it serves more than auto-detection', () => {
    const siblings: Permission = {
      group: 'gw.example',
      resource: HTTP_ROUTE_KIND.plural,
      verbs: ['list', 'create'],
      why: 'copy',
    };
    const copying = { ...gateway, permissions: [...gateway.permissions, siblings] };

    expect(listRoutePermissions(copying, ['httproute'], false)).toContainEqual(siblings);
  });
});
