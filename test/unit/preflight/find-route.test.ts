import { describe, expect, test } from 'vitest';
import type { Finding } from '../../../src/findings/finding.ts';
import { createObjectRef, getApiGroup, type KubeObject, type Permission } from '../../../src/kube/objects/objects.ts';
import type { SupportedRouteKind, TrafficRouter } from '../../../src/ports/traffic-router.ts';
import type { UnsupportedRouter } from '../../../src/ports/unsupported-router.ts';
import { chooseRoute } from '../../../src/preflight/choose-route.ts';
import { listRoutePermissions } from '../../../src/preflight/rbac.ts';
import { splitAdvice } from '../../../src/util/advice.ts';
import { asRecord } from '../../../src/util/shape.ts';
import { type FakeCluster, type FakeClusterOptions, fakeCluster } from '../../fakes/cluster.ts';
import { router, signal } from '../rollout/reconciler/adapters.ts';
import { naming } from './input.ts';

const kind = (apiVersion: string, name: string, aliases: readonly string[]): SupportedRouteKind => ({
  apiVersion,
  kind: name,
  plural: name === 'Ingress' ? 'ingresses' : `${name.toLowerCase()}s`,
  aliases,
  versions: [apiVersion.split('/')[1] ?? ''],
});

const rightsOn = (of: SupportedRouteKind): readonly Permission[] => [
  { group: getApiGroup(of), resource: of.plural, verbs: ['get', 'patch'], why: 'split' },
  { group: getApiGroup(of), resource: of.plural, verbs: ['list'], why: 'find' },
];

/** Takes what names the Service in its spec, and has its class where it cares for one. */
const routerOf = (name: string, kinds: readonly SupportedRouteKind[], takes?: string): TrafficRouter => ({
  ...router,
  name,
  kinds,
  permissions: kinds.flatMap(rightsOn),
  candidates: (objects, service) =>
    objects
      .filter((object) => asRecord(object['spec'])['service'] === service.name)
      .filter((object) => takes === undefined || object.metadata.annotations?.[takes] !== undefined)
      .map((object) => {
        const type = kinds.find((one) => one.kind === object.kind) ?? kinds[0] ?? kind('v1', object.kind, []);
        return createObjectRef(type, object.metadata.namespace ?? '', object.metadata.name);
      }),
});

const HTTP = kind('gw.example/v1', 'HTTPRoute', ['httproute', 'httproutes']);
const GRPC = kind('gw.example/v1', 'GRPCRoute', ['grpcroute', 'grpcroutes']);
const gateway = routerOf('gateway', [HTTP, GRPC]);
const alb = routerOf('alb', [kind('networking.k8s.io/v1', 'Ingress', ['alb'])], 'alb');
const nginx = routerOf('nginx', [kind('networking.k8s.io/v1', 'Ingress', ['nginx'])], 'nginx');
const LATER: SupportedRouteKind = { ...kind('late.example/v1', 'Later', ['later']), yields: true };
const late = routerOf('late', [LATER]);
const smi = routerOf('smi', [kind('split.example/v1', 'TrafficSplit', ['trafficsplit'])]);
const ROUTERS = [gateway, alb, nginx, smi];

const OLD: UnsupportedRouter = {
  name: 'the old splitter',
  words: ['old'],
  kinds: [{ apiVersion: 'old.example/v1', kind: 'Split', plural: 'oldsplits', isNamespaced: true }],
  takes: ['trafficsplits.split.example'],
  why: 'nobody reads it any more',
  wayOut: 'write an HTTPRoute',
};

const object = (of: string, apiVersion: string, name: string, annotations = {}, service = 'checkout'): KubeObject => ({
  apiVersion,
  kind: of,
  metadata: { name, namespace: 'shop', annotations },
  spec: { service },
});
const http = (name: string): KubeObject => object('HTTPRoute', 'gw.example/v1', name);
const ingress = (name: string, ...of: readonly string[]): KubeObject =>
  object('Ingress', 'networking.k8s.io/v1', name, Object.fromEntries(of.map((one) => [one, 'yes'])));

const NOT_OLD = [{ apiVersion: 'old.example/v1', plural: 'oldsplits' }];

interface World extends FakeClusterOptions {
  readonly unlisted?: readonly string[];
  /** Kinds that the API server cannot answer for: the converter of its definition is gone. */
  readonly broken?: readonly string[];
}

const worldOf = ({ unlisted = [], broken = [], ...options }: World) => {
  const cluster = fakeCluster({ absent: NOT_OLD, ...options });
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

const find = async (
  world: World,
  choice: Parameters<typeof chooseRoute>[2] = null,
  refused: UnsupportedRouter = OLD,
  routers: readonly TrafficRouter[] = ROUTERS,
) => {
  const { cluster, calls } = worldOf(world);
  const routing = { routers, refused: [refused] };
  const chosen = await chooseRoute(cluster, routing, choice, { namespace: 'shop', name: 'checkout' }, signal());
  return { chosen, calls, problem: chosen.ok ? null : chosen.problem };
};

const chooseIn = (cluster: FakeCluster) =>
  chooseRoute(cluster, { routers: ROUTERS, refused: [] }, null, { namespace: 'shop', name: 'checkout' }, signal());

const toPaste = (found: Finding | null): string => splitAdvice(found?.advice ?? '').toPaste;

describe('a route that is not named', () => {
  test('is the only one of all kinds, found with one question and one list for each kind that is served', async () => {
    const absent = [...NOT_OLD, { apiVersion: 'gw.example/v1', plural: 'grpcroutes' }];

    const { chosen, calls } = await find({ objects: [ingress('checkout', 'nginx')], absent });

    expect(chosen).toMatchObject({
      ok: true,
      value: {
        router: { name: 'nginx' },
        routes: [{ kind: 'Ingress', name: 'checkout' }],
        words: ['nginx'],
        findings: [],
      },
    });
    expect(calls).toEqual(['discover 5', 'list httproutes', 'list ingresses', 'list trafficsplits']);
  });

  test('is found beside kinds that may not be listed, with a warning', async () => {
    const { chosen } = await find({ objects: [http('checkout')], unlisted: ['ingresses'] });

    expect(chosen).toMatchObject({ ok: true, value: { routes: [{ name: 'checkout' }] } });
    expect(chosen.ok ? chosen.value.findings : []).toMatchObject([
      { rule: 'route-kinds-unlisted', severity: 'warning', message: naming('ingresses.networking.k8s.io', 'shop') },
    ]);
  });

  test('is not looked for any more where one kind cannot be asked for, and can be named then', async () => {
    const { problem } = await find({ objects: [http('checkout')], broken: ['trafficsplits'] });

    expect(problem).toMatchObject({ code: 'cluster-unreachable', where: 'trafficsplits in shop' });
    expect(problem?.advice).toContain('`route: KIND/NAME`');
  });

  test('that is nowhere is refused with the kinds that are served in versions nobody here knows', async () => {
    const { cluster } = worldOf({});
    const old: FakeCluster['discover'] = async (types, until) => {
      const answer = await cluster.discover(types, until);
      if (answer.kind !== 'ok') return answer;
      const value = answer.value.map((versions, index) =>
        types[index]?.plural === 'httproutes' ? ['gw.example/v1beta1'] : versions,
      );
      return { kind: 'ok', value };
    };

    const chosen = await chooseIn({ ...cluster, discover: old });

    expect(chosen).toMatchObject({
      ok: false,
      problem: {
        code: 'route-not-found',
        message: naming('checkout', 'httproutes.gw.example', 'v1beta1', ' v1.'),
      },
    });
  });

  test('that is nowhere is refused with the kinds that may not be listed, and replicas are only suggested', async () => {
    const { problem } = await find({ unlisted: ['ingresses', 'httproutes'] });

    expect(problem).toMatchObject({ code: 'forbidden' });
    expect(problem?.message).toContain('httproutes.gw.example, ingresses.networking.k8s.io');
    expect(problem?.advice).toContain('`route: replicas`');
  });

  test('that is nowhere may be an object that no router takes for its own: it is told with the words', async () => {
    const { problem } = await find({ objects: [ingress('public'), ingress('admin')] });

    expect(problem?.message).toEqual(
      naming('Ingress public', '`alb/public`', '`nginx/public`', 'Ingress admin', '`alb/admin`', '`nginx/admin`'),
    );
  });

  test('is an error where a list fails otherwise', async () => {
    const { cluster } = worldOf({ objects: [http('checkout')] });
    cluster.interfere((verb, ref) =>
      verb === 'list' && ref.plural === 'trafficsplits' ? { kind: 'unreachable', message: 'timed out' } : undefined,
    );

    const chosen = await chooseIn(cluster);

    expect(chosen).toMatchObject({ ok: false, problem: { code: 'cluster-unreachable' } });
  });

  test('is not guessed among several: they are listed by the words to write', async () => {
    const { problem } = await find({ objects: [http('checkout'), http('internal')] });

    expect(problem).toMatchObject({ rule: 'route-ambiguous', code: 'ambiguous-route' });
    expect(problem?.message).toEqual(naming('httproute/checkout, httproute/internal'));
    expect(toPaste(problem)).toBe('route: |\n  httproute/checkout\n  httproute/internal');
  });

  describe('of a kind that yields', () => {
    const later = (name: string): KubeObject => object('Later', 'late.example/v1', name);
    const findAll = (world: World) => find(world, null, OLD, [late, ...ROUTERS]);

    test('is used where no other leads to the Service', async () => {
      const { chosen } = await findAll({ objects: [later('checkout')] });

      expect(chosen).toMatchObject({ ok: true, value: { router: { name: 'late' }, routes: [{ name: 'checkout' }] } });
    });

    test('is passed over beside another, which was the only one before: nothing becomes ambiguous', async () => {
      const { chosen } = await findAll({ objects: [later('checkout'), later('admin'), http('checkout')] });

      expect(chosen).toMatchObject({
        ok: true,
        value: { router: { name: 'gateway' }, routes: [{ kind: 'HTTPRoute' }] },
      });
    });

    test('needs no right to list it where another is found', async () => {
      const { chosen } = await findAll({ objects: [http('checkout')], unlisted: ['laters'] });
      const { problem } = await findAll({ unlisted: ['laters'] });

      expect(chosen.ok ? chosen.value.findings : null).toEqual([]);
      expect(problem).toMatchObject({ code: 'forbidden' });
    });

    test('is not guessed among several of them', async () => {
      const { problem } = await findAll({ objects: [later('checkout'), later('admin')] });

      expect(problem).toMatchObject({ rule: 'route-ambiguous', message: naming('later/checkout, later/admin') });
    });
  });

  test('of several routers is told in one block for each, because a rollout goes through one', async () => {
    const { problem } = await find({ objects: [http('checkout'), ingress('public', 'alb')] });

    expect(toPaste(problem)).toBe('route: |\n  httproute/checkout\n# or\nroute: |\n  alb/public');
  });

  test('that two routers take for theirs is told as one object with two words', async () => {
    const { problem } = await find({ objects: [ingress('checkout', 'alb', 'nginx')] });

    expect(problem?.message).toEqual(
      naming('alb/checkout, nginx/checkout', 'alb/checkout', 'nginx/checkout', 'Ingress'),
    );
  });
});

describe('what no router works with', () => {
  const old = (service: string): KubeObject => ({
    ...object('Split', 'old.example/v1', 'ours', {}, service),
  });

  test('is told with its way out where it leads to the Service', async () => {
    const { problem } = await find({ objects: [old('checkout.shop.svc')], absent: [] });

    expect(problem?.message).toEqual(naming('Split ours (old.example)', OLD.why));
    expect(problem?.advice).toContain('The old splitter: write an HTTPRoute');
  });

  test('is told as served where nothing of it names the Service', async () => {
    const { problem } = await find({ objects: [old('basket')], absent: [] });

    expect(problem?.message).toEqual(naming('oldsplits.old.example', OLD.why));
  });

  test('is not told where it is usual in a cluster, and does not name the Service', async () => {
    const usual: UnsupportedRouter = { ...OLD, isUsual: true };
    const other = await find({ objects: [old('basket')], absent: [] }, null, usual);
    const named = await find({ objects: [old('checkout')], absent: [] }, null, usual);

    expect(other.problem).toMatchObject({ rule: 'route-none-found', message: expect.not.stringContaining(OLD.why) });
    expect(named.problem?.message).toEqual(naming('Split ours (old.example)', OLD.why));
  });

  test('does not keep another route from being used', async () => {
    const { chosen } = await find({ objects: [old('checkout'), http('checkout')], absent: [] });

    expect(chosen).toMatchObject({ ok: true, value: { router: { name: 'gateway' } } });
  });

  test('refuses a kind that it works by, where the cluster serves it', async () => {
    const split = { objects: [object('TrafficSplit', 'split.example/v1', 'checkout')] };
    const named = { kind: 'objects' as const, routes: [{ kind: 'trafficsplit', name: 'checkout' }] };

    expect((await find(split, named)).chosen).toMatchObject({ ok: true, value: { router: { name: 'smi' } } });
    expect((await find({ ...split, absent: [] }, named)).problem).toMatchObject({
      code: 'route-unsupported',
      where: 'TrafficSplit shop/checkout',
      message: naming('oldsplits.old.example', OLD.why),
      advice: naming('Write an HTTPRoute', 'kubectl get crd'),
    });
    expect((await find({ ...split, absent: [] })).problem).toMatchObject({ code: 'route-unsupported' });
  });
});

describe('the rights of a router', () => {
  const verbs = (words: readonly string[], found: boolean) =>
    listRoutePermissions(gateway, words, found).map(({ resource, verbs: asked }) => `${resource}: ${asked.join(' ')}`);

  test('are those on the kind that was named, which nobody has to list', () => {
    expect(verbs(['grpcroutes'], false)).toEqual(['grpcroutes: get patch']);
  });

  test('are those on the kind that was found, and to find it again', () => {
    expect(verbs(['httproute'], true)).toEqual(['httproutes: get patch', 'httproutes: list']);
  });

  test('on other kinds are needed whatever was named', () => {
    const extra: Permission = { group: 'gw.example', resource: 'gateways', verbs: ['list'], why: 'look' };

    const asked = listRoutePermissions(
      { ...gateway, permissions: [...gateway.permissions, extra] },
      ['httproute'],
      false,
    );

    expect(asked.map(({ resource }) => resource)).toEqual(['httproutes', 'gateways']);
  });

  test('to list its kind for more than finding the route are needed for a named one too', () => {
    const siblings: Permission = { group: 'gw.example', resource: HTTP.plural, verbs: ['list', 'create'], why: 'copy' };
    const copying = { ...gateway, permissions: [...gateway.permissions, siblings] };

    expect(listRoutePermissions(copying, ['httproute'], false)).toContainEqual(siblings);
  });
});
