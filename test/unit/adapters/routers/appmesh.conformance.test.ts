import * as fc from 'fast-check';
import { appMeshRouter } from '../../../../src/adapters/routers/appmesh.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import type { SecondBackendEffect, SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';
import { appMeshVirtualRouterCrd } from '../../../e2e/schemas/appmesh.ts';
import { createCrdValidator } from './controller-validation.ts';
import { buildRouterTarget } from './routes.ts';

const API_VERSION = 'appmesh.k8s.aws/v1beta2';
const ref = createObjectRef(
  { apiVersion: API_VERSION, kind: 'VirtualRouter', plural: 'virtualrouters' },
  'shop',
  'checkout',
);
const canaryNodeRef: ObjectRef = { ...ref, kind: 'VirtualNode', plural: 'virtualnodes', name: 'checkout-canary' };

const buildWeightedTarget = (name: string, weight: number, port?: number): UnknownRecord => ({
  virtualNodeRef: { name },
  weight,
  ...(port === undefined ? {} : { port }),
});
const buildMeshRoute = (name: string, targets: readonly UnknownRecord[], protocol = 'httpRoute') => ({
  name,
  [protocol]: {
    match: { prefix: `/${name}` },
    action: { weightedTargets: targets },
    timeout: { perRequest: { unit: 's', value: 5 } },
  },
});
const canaryNode: KubeObject = {
  apiVersion: API_VERSION,
  kind: 'VirtualNode',
  metadata: { name: canaryNodeRef.name, namespace: 'shop' },
};
const buildVirtualRouter = (routes: unknown): KubeObject => ({
  apiVersion: API_VERSION,
  kind: 'VirtualRouter',
  metadata: { name: 'checkout', namespace: 'shop', uid: 'uid-1', generation: 2, resourceVersion: '5' },
  spec: { listeners: [{ portMapping: { port: 80, protocol: 'http' } }], routes } as UnknownRecord,
});
const withActiveStatus = (object: KubeObject, status = 'True'): KubeObject => ({
  ...object,
  status: {
    observedGeneration: object.metadata.generation ?? 0,
    conditions: [{ type: 'VirtualRouterActive', status }],
  },
});
const buildSnapshot = (routes: unknown): ClusterSnapshot =>
  createClusterSnapshot([
    { ref, object: withActiveStatus(buildVirtualRouter(routes)) },
    { ref: canaryNodeRef, object: canaryNode },
  ]);

const getWeightedTargets = (route: unknown): readonly UnknownRecord[] => {
  const { name: _name, ...protocols } = asRecord(route);
  const [fields] = Object.values(protocols);
  return asArray(asRecord(asRecord(fields)['action'])['weightedTargets']).map(asRecord);
};
const getNodeName = (target: UnknownRecord): unknown => asRecord(target['virtualNodeRef'])['name'];
const getRoutes = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])['routes']).map(asRecord);
const sumWeights = (entries: readonly UnknownRecord[]): number =>
  entries.reduce((total, { weight }) => total + Number(weight), 0);

const withEditedTargets = (
  object: KubeObject,
  edit: (targets: readonly UnknownRecord[]) => readonly UnknownRecord[],
): KubeObject => ({
  ...object,
  spec: {
    ...asRecord(object['spec']),
    routes: getRoutes(object).map((route) => {
      const [[protocol = '', fields] = []] = Object.entries(route).filter(([key]) => key !== 'name');
      return {
        ...route,
        [protocol]: { ...asRecord(fields), action: { weightedTargets: edit(getWeightedTargets(route)) } },
      };
    }),
  },
});

/**
 * Returns the VirtualRouter with the canary's targets merged into stable's, and each weight as a share of its route's
 * total.
 */
const readUnownedFields = (object: KubeObject): unknown => {
  const { generation: _generation, resourceVersion: _version, ...metadata } = object.metadata;
  const normalized = withEditedTargets(object, (targets) =>
    targets
      .filter((target) => getNodeName(target) !== 'checkout-canary')
      .map((target) => {
        const copies =
          getNodeName(target) === 'checkout' ? targets.filter((other) => getNodeName(other) === 'checkout-canary') : [];
        return { ...target, weight: (Number(target['weight']) + sumWeights(copies)) / (sumWeights(targets) || 1) };
      }),
  );
  return { ...normalized, metadata, status: null };
};

const snapshotArbitrary = fc
  .array(
    fc.tuple(
      fc.constantFrom('httpRoute', 'http2Route', 'grpcRoute', 'tcpRoute'),
      fc.constantFrom(1, 5, 50, 100),
      fc.boolean(),
    ),
    { minLength: 1, maxLength: 4 },
  )
  .map((routes) =>
    buildSnapshot([
      buildMeshRoute('first', [buildWeightedTarget('search', 10)]),
      ...routes.map(([protocol, weight, hasIdleTarget], index) =>
        buildMeshRoute(
          `route-${index}`,
          [
            ...(hasIdleTarget ? [buildWeightedTarget('old', 0, 8080)] : []),
            buildWeightedTarget('checkout', weight, 8080),
          ],
          protocol,
        ),
      ),
    ]),
  );

const CONTROLLER_SOURCE = 'github.com/aws/aws-app-mesh-controller-for-k8s at 7588d12, apis/appmesh/v1beta2';
const routeLevelSetting: SecondBackendEffect = {
  how: 'not touched',
  source: `${CONTROLLER_SOURCE}/virtualrouter_types.go (HTTPRoute): the route's`,
};
const unsupportedSetting: SecondBackendEffect = {
  how: 'not touched',
  source: `${CONTROLLER_SOURCE}/virtualnode_types.go (VirtualNodeSpec): there is none`,
};
/** The user creates the canary's VirtualNode, so a listener setting that only stable's has causes a warning. */
const buildNodeSetting = (field: string): SecondBackendEffect => {
  const listeners = [{ portMapping: { port: 8080, protocol: 'http' }, [field]: {} }];
  return {
    how: 'warned of',
    source: `${CONTROLLER_SOURCE}/virtualnode_types.go (Listener)`,
    world: new Map([
      ...buildSnapshot([buildMeshRoute('a', [buildWeightedTarget('checkout', 1)])]),
      ...createClusterSnapshot([
        {
          ref: { ...canaryNodeRef, name: 'checkout' },
          object: { ...canaryNode, metadata: { name: 'checkout', namespace: 'shop' }, spec: { listeners } },
        },
      ]),
    ]),
    rule: 'appmesh-node-mismatch',
    data: /VirtualNode shop\/checkout-canary.*VirtualNode checkout.*listeners/,
  };
};
const oneBackend: SecondBackendEffects = {
  authentication: buildNodeSetting('tls'),
  rewrites: routeLevelSetting,
  stickiness: unsupportedSetting,
  'health checks': buildNodeSetting('healthCheck'),
  'TLS to the pods': buildNodeSetting('tls'),
  'timeouts and buffers': buildNodeSetting('timeout'),
  retries: routeLevelSetting,
  'rate limits': unsupportedSetting,
  'choice of a pod': buildNodeSetting('outlierDetection'),
};

const fixture: RouterFixture = {
  title: 'appmesh, two routes with an idle target',
  router: appMeshRouter,
  target: buildRouterTarget([ref], { router: 'appmesh' }),
  written: [ref],
  world: buildSnapshot([
    buildMeshRoute('a', [buildWeightedTarget('old', 0), buildWeightedTarget('checkout', 100)]),
    buildMeshRoute('b', [buildWeightedTarget('checkout', 1, 8080)], 'grpcRoute'),
  ]),
  worlds: snapshotArbitrary,
  weights: [100, 500, 2000, 5000, 8000, 10_000],
  faults: createCrdValidator(appMeshVirtualRouterCrd),
  settle: (snapshot) =>
    new Map([...snapshot].map(([key, object]) => [key, object === canaryNode ? object : withActiveStatus(object)])),
  refuse: null,
  splits: (snapshot) =>
    [...snapshot.values()]
      .flatMap(getRoutes)
      .map(getWeightedTargets)
      .filter((targets) => targets.some((target) => getNodeName(target) === 'checkout'))
      .map((targets) => ({
        stable: sumWeights(targets.filter((target) => getNodeName(target) === 'checkout')),
        canary: sumWeights(targets.filter((target) => getNodeName(target) === 'checkout-canary')),
      })),
  foreign: readUnownedFields,
  inserts: [
    (object) => withEditedTargets(object, (targets) => [buildWeightedTarget('new', 0), ...targets]),
    (object) => ({
      ...object,
      spec: {
        ...asRecord(object['spec']),
        routes: [buildMeshRoute('new', [buildWeightedTarget('search', 1)]), ...getRoutes(object)],
      },
    }),
  ],
  revert: (_object, start) => start,
  broken: [
    buildInvalidRouteCase(
      'a router that routes to another Service',
      buildSnapshot([buildMeshRoute('a', [buildWeightedTarget('search', 1)])]),
      'route-no-stable-backend',
      /Service checkout/,
    ),
    buildInvalidRouteCase(
      'targets that are not a list',
      buildSnapshot([{ name: 'a', httpRoute: { action: { weightedTargets: {} } } }]),
      'route-unreadable',
      /spec\.routes\[0\]\.httpRoute\.action\.weightedTargets/,
    ),
    buildInvalidRouteCase('routes that are not a list', buildSnapshot('x'), 'route-unreadable', /spec\.routes is/),
    buildInvalidRouteCase(
      'weights that cannot be scaled exactly',
      buildSnapshot([buildMeshRoute('a', [buildWeightedTarget('checkout', 50), buildWeightedTarget('search', 51)])]),
      'route-weights-inexact',
      /2.*100/,
    ),
    buildInvalidRouteCase(
      'a canary without a VirtualNode',
      createClusterSnapshot([
        {
          ref,
          object: withActiveStatus(buildVirtualRouter([buildMeshRoute('a', [buildWeightedTarget('checkout', 1)])])),
        },
      ]),
      'appmesh-node-missing',
      /VirtualNode shop\/checkout-canary/,
    ),
  ],
  restores: true,
  testsGeneration: true,
  oneBackend,
};

defineRouterConformanceTests(fixture);
