import fc from 'fast-check';
import { createObjectRef, type KubeObject, type ObjectRef } from '../../../src/kube/objects/objects.ts';
import { appMeshRouter } from '../../../src/routers/appmesh.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { type World, worldOf } from '../../conformance/world.ts';
import { virtualRouter } from '../../e2e/schemas/appmesh.ts';
import { schemaFaults } from './faults.ts';
import { targetOf } from './routes.ts';

const API_VERSION = 'appmesh.k8s.aws/v1beta2';
const ref = createObjectRef(
  { apiVersion: API_VERSION, kind: 'VirtualRouter', plural: 'virtualrouters' },
  'shop',
  'checkout',
);
const nodeRef: ObjectRef = { ...ref, kind: 'VirtualNode', plural: 'virtualnodes', name: 'checkout-canary' };

const entry = (name: string, weight: number, port?: number): UnknownRecord => ({
  virtualNodeRef: { name },
  weight,
  ...(port === undefined ? {} : { port }),
});
const route = (name: string, targets: readonly UnknownRecord[], protocol = 'httpRoute') => ({
  name,
  [protocol]: {
    match: { prefix: `/${name}` },
    action: { weightedTargets: targets },
    timeout: { perRequest: { unit: 's', value: 5 } },
  },
});
const node: KubeObject = {
  apiVersion: API_VERSION,
  kind: 'VirtualNode',
  metadata: { name: nodeRef.name, namespace: 'shop' },
};
const routerOf = (routes: unknown): KubeObject => ({
  apiVersion: API_VERSION,
  kind: 'VirtualRouter',
  metadata: { name: 'checkout', namespace: 'shop', uid: 'uid-1', generation: 2, resourceVersion: '5' },
  spec: { listeners: [{ portMapping: { port: 80, protocol: 'http' } }], routes } as UnknownRecord,
});
const taken = (object: KubeObject, status = 'True'): KubeObject => ({
  ...object,
  status: {
    observedGeneration: object.metadata.generation ?? 0,
    conditions: [{ type: 'VirtualRouterActive', status }],
  },
});
const worldWith = (routes: unknown): World =>
  worldOf([
    { ref, object: taken(routerOf(routes)) },
    { ref: nodeRef, object: node },
  ]);

const actionOf = (one: unknown): readonly UnknownRecord[] => {
  const { name: _name, ...protocols } = asRecord(one);
  const [fields] = Object.values(protocols);
  return asArray(asRecord(asRecord(fields)['action'])['weightedTargets']).map(asRecord);
};
const nameOf = (one: UnknownRecord): unknown => asRecord(one['virtualNodeRef'])['name'];
const routesOf = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])['routes']).map(asRecord);
const sum = (entries: readonly UnknownRecord[]): number => entries.reduce((all, { weight }) => all + Number(weight), 0);

const withTargets = (
  object: KubeObject,
  edit: (targets: readonly UnknownRecord[]) => readonly UnknownRecord[],
): KubeObject => ({
  ...object,
  spec: {
    ...asRecord(object['spec']),
    routes: routesOf(object).map((one) => {
      const [[protocol = '', fields] = []] = Object.entries(one).filter(([key]) => key !== 'name');
      return {
        ...one,
        [protocol]: { ...asRecord(fields), action: { weightedTargets: edit(actionOf(one)) } },
      };
    }),
  },
});

/** Without our entries, each target as its part of the whole. */
const foreign = (object: KubeObject): unknown => {
  const { generation: _generation, resourceVersion: _version, ...metadata } = object.metadata;
  const parts = withTargets(object, (targets) =>
    targets
      .filter((one) => nameOf(one) !== 'checkout-canary')
      .map((one) => {
        const copies = nameOf(one) === 'checkout' ? targets.filter((other) => nameOf(other) === 'checkout-canary') : [];
        return { ...one, weight: (Number(one['weight']) + sum(copies)) / (sum(targets) || 1) };
      }),
  );
  return { ...parts, metadata, status: null };
};

const arbitrary = fc
  .array(
    fc.tuple(
      fc.constantFrom('httpRoute', 'http2Route', 'grpcRoute', 'tcpRoute'),
      fc.constantFrom(1, 5, 50, 100),
      fc.boolean(),
    ),
    { minLength: 1, maxLength: 4 },
  )
  .map((routes) =>
    worldWith([
      route('first', [entry('search', 10)]),
      ...routes.map(([protocol, weight, withIdle], index) =>
        route(
          `route-${index}`,
          [...(withIdle ? [entry('old', 0, 8080)] : []), entry('checkout', weight, 8080)],
          protocol,
        ),
      ),
    ]),
  );

const APPMESH = 'github.com/aws/aws-app-mesh-controller-for-k8s at 7588d12, apis/appmesh/v1beta2';
const ofRoute: Fares = { how: 'not touched', source: `${APPMESH}/virtualrouter_types.go (HTTPRoute): the route's` };
const ofNone: Fares = {
  how: 'not touched',
  source: `${APPMESH}/virtualnode_types.go (VirtualNodeSpec): there is none`,
};
/** The canary's node is the user's own. */
const ofNode = (field: string): Fares => {
  const listeners = [{ portMapping: { port: 8080, protocol: 'http' }, [field]: {} }];
  return {
    how: 'warned of',
    source: `${APPMESH}/virtualnode_types.go (Listener)`,
    world: new Map([
      ...worldWith([route('a', [entry('checkout', 1)])]),
      ...worldOf([
        {
          ref: { ...nodeRef, name: 'checkout' },
          object: { ...node, metadata: { name: 'checkout', namespace: 'shop' }, spec: { listeners } },
        },
      ]),
    ]),
    rule: 'appmesh-node-mismatch',
    data: /VirtualNode shop\/checkout-canary.*VirtualNode checkout.*listeners/,
  };
};
const oneBackend: OneBackend = {
  authentication: ofNode('tls'),
  rewrites: ofRoute,
  stickiness: ofNone,
  'health checks': ofNode('healthCheck'),
  'TLS to the pods': ofNode('tls'),
  'timeouts and buffers': ofNode('timeout'),
  retries: ofRoute,
  'rate limits': ofNone,
  'choice of a pod': ofNode('outlierDetection'),
};

const fixture: RouterFixture = {
  title: 'appmesh, two routes with an idle target',
  router: appMeshRouter,
  target: targetOf([ref], { router: 'appmesh' }),
  written: [ref],
  world: worldWith([
    route('a', [entry('old', 0), entry('checkout', 100)]),
    route('b', [entry('checkout', 1, 8080)], 'grpcRoute'),
  ]),
  worlds: arbitrary,
  weights: [100, 500, 2000, 5000, 8000, 10_000],
  faults: schemaFaults(virtualRouter),
  settle: (world) => new Map([...world].map(([key, object]) => [key, object === node ? object : taken(object)])),
  refuse: null,
  splits: (world) =>
    [...world.values()]
      .flatMap(routesOf)
      .map(actionOf)
      .filter((targets) => targets.some((one) => nameOf(one) === 'checkout'))
      .map((targets) => ({
        stable: sum(targets.filter((one) => nameOf(one) === 'checkout')),
        canary: sum(targets.filter((one) => nameOf(one) === 'checkout-canary')),
      })),
  foreign,
  inserts: [
    (object) => withTargets(object, (targets) => [entry('new', 0), ...targets]),
    (object) => ({
      ...object,
      spec: { ...asRecord(object['spec']), routes: [route('new', [entry('search', 1)]), ...routesOf(object)] },
    }),
  ],
  revert: (_object, start) => start,
  broken: [
    wrong(
      'a router that leads elsewhere',
      worldWith([route('a', [entry('search', 1)])]),
      'route-no-stable-backend',
      /Service checkout/,
    ),
    wrong(
      'targets that are no list',
      worldWith([{ name: 'a', httpRoute: { action: { weightedTargets: {} } } }]),
      'route-unreadable',
      /spec\.routes\[0\]\.httpRoute\.action\.weightedTargets/,
    ),
    wrong('routes that are no list', worldWith('x'), 'route-unreadable', /spec\.routes is/),
    wrong(
      'weights that cannot be multiplied',
      worldWith([route('a', [entry('checkout', 50), entry('search', 51)])]),
      'route-weights-inexact',
      /2.*100/,
    ),
    wrong(
      'a canary without a node',
      worldOf([{ ref, object: taken(routerOf([route('a', [entry('checkout', 1)])])) }]),
      'appmesh-node-missing',
      /VirtualNode shop\/checkout-canary/,
    ),
  ],
  restores: true,
  testsGeneration: true,
  oneBackend,
};

routerConformance(fixture);
