import type { Finding } from '../findings/finding.ts';
import { createFinding } from '../findings/finding.ts';
import { findStatusCondition } from '../kube/objects/conditions.ts';
import { buildAddOperation } from '../kube/objects/json-patch.ts';
import {
  createObjectRef,
  formatObjectRef,
  getCachedObject,
  type KubeObject,
  type ObjectRef,
  type ResourceKind,
} from '../kube/objects/objects.ts';
import type { Target } from '../model/plan.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import { asCount, asRecord, asString, isRecord, toCanonicalJson, type UnknownRecord } from '../util/shape.ts';
import { problem } from '../util/units.ts';
import { buildSplitsConnectionsFinding, createRouteFinding } from './base/findings.ts';
import { createRouteKind } from './base/kinds.ts';
import type { RouteAdapter, ServiceNames, WeightedRoute } from './base/weighted/adapter.ts';
import {
  type BackendDescription,
  buildInsertAfterOperation,
  buildRemoveBackendOperations,
  classifyBackendService,
  cloneJsonWithChanges,
  parseBackendList,
  parseRouteRules,
} from './base/weighted/entries.ts';
import { createWeightedRouter } from './base/weighted/router.ts';
import { hasStableBackend } from './base/weighted/rules.ts';

const API_VERSION = 'appmesh.k8s.aws/v1beta2';

const VIRTUAL_ROUTER = createRouteKind(API_VERSION, 'VirtualRouter', 'virtualrouters');
const VIRTUAL_NODE: ResourceKind = { apiVersion: API_VERSION, kind: 'VirtualNode', plural: 'virtualnodes' };

/**
 * Each App Mesh route has exactly one of these protocol fields:
 * https://aws.github.io/aws-app-mesh-controller-for-k8s/reference/api_spec/
 */
const PROTOCOLS = ['httpRoute', 'http2Route', 'grpcRoute', 'tcpRoute'] as const;

const createWeightedTargetParser =
  (routerNamespace: string, serviceNames: ServiceNames) =>
  (entry: UnknownRecord): BackendDescription | null => {
    const node = asRecord(entry['virtualNodeRef']);
    const name = asString(node['name']);
    const arn = asString(entry['virtualNodeARN']);
    const port = asCount(entry['port']);
    const key = toCanonicalJson([arn, node['namespace'] ?? routerNamespace, name, port]);
    if (name === null) return arn === null ? null : { role: 'foreign', name: arn, pair: '', key, identity: [] };
    return {
      // A VirtualNode is assumed to have the same name as its Service. A pod gets its proxy from its VirtualNode when
      // it starts.
      role: classifyBackendService({ name, namespace: asString(node['namespace']) ?? routerNamespace }, serviceNames),
      name,
      pair: String(port),
      key,
      identity: ['/virtualNodeRef/name', '/port'],
    };
  };

const parseVirtualRouterRules: RouteAdapter['rules'] = (object, serviceNames) => {
  const list = asRecord(object['spec'])['routes'] ?? [];
  if (!Array.isArray(list)) return problem('spec.routes is not a list');
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  return parseRouteRules(list, (route, index) => {
    const protocol = PROTOCOLS.find((key) => isRecord(asRecord(route)[key]));
    if (protocol === undefined) return null;
    const fields = asRecord(asRecord(route)[protocol]);
    const text = `spec.routes[${index}].${protocol}`;
    const targets = asRecord(fields['action'])['weightedTargets'];
    const pointer = `/spec/routes/${index}/${protocol}/action/weightedTargets`;
    const backends = parseBackendList(targets, pointer, createWeightedTargetParser(namespace, serviceNames));
    if (backends === null) return `${text}.action.weightedTargets is not a list of nodes with integer weights`;
    const signature = toCanonicalJson([asRecord(route)['name'], protocol, fields['match']]);
    return { index, text, signature, backends, form: null };
  });
};

/**
 * Returns true if the App Mesh controller has synced the current generation to AWS, and the VirtualRouter is active.
 */
const isSyncedToAws = ({ object }: WeightedRoute): boolean => {
  const { observedGeneration } = asRecord(object['status']);
  const activeCondition = findStatusCondition(object['status'], 'VirtualRouterActive');
  return (
    (asCount(observedGeneration) ?? 0) >= (object.metadata.generation ?? 0) && activeCondition?.['status'] === 'True'
  );
};

const verifyVirtualRouterStatus: NonNullable<RouteAdapter['status']> = (route) =>
  isSyncedToAws(route)
    ? null
    : { kind: 'pending', waitingFor: `the App Mesh controller to accept ${formatObjectRef(route.ref)}` };

/** An App Mesh controller that has not synced the current spec would not sync a weight either. */
const checkVirtualRouterActive = (route: WeightedRoute): readonly Finding[] =>
  isSyncedToAws(route)
    ? []
    : [
        createRouteFinding(
          'route-not-accepted',
          route,
          ' is not active. The App Mesh controller has not synced its current spec to AWS',
          'Check that the controller is running and can reach the App Mesh control plane.',
        ),
      ];

const checkVirtualRouter: NonNullable<RouteAdapter['check']> = (route, _sides, isRolloutStarted) => {
  const hasTcpRoute = route.rules.some((rule) => rule.text.includes('.tcpRoute') && hasStableBackend(rule));
  return isRolloutStarted
    ? []
    : [...checkVirtualRouterActive(route), ...(hasTcpRoute ? [buildSplitsConnectionsFinding(route)] : [])];
};

const virtualRouterAdapter: RouteAdapter = {
  kind: VIRTUAL_ROUTER,
  // App Mesh allows weights from 0 to 100
  // (https://docs.aws.amazon.com/app-mesh/latest/APIReference/API_WeightedTarget.html) and 10 targets in a route
  // (API_HttpRouteAction).
  limits: { relative: { largest: 100, parts: 100 }, maxBackends: 10 },
  zeroWeightEntry: true,
  rules: parseVirtualRouterRules,
  insert: (_rule, stable, { canary }, { canaryService }) => {
    const node = cloneJsonWithChanges(asRecord(stable.fields['virtualNodeRef']), { name: canaryService });
    return [
      buildInsertAfterOperation(stable, cloneJsonWithChanges(stable.fields, { virtualNodeRef: node, weight: canary })),
    ];
  },
  remove: buildRemoveBackendOperations,
  rename: ({ at }, { service }) => (service === null ? [] : [buildAddOperation(`${at}/virtualNodeRef/name`, service)]),
  check: checkVirtualRouter,
  status: verifyVirtualRouterStatus,
  fields: ({ text }, { service, canaryService }, isScaled) => {
    const list = `${text}.action.weightedTargets`;
    const formatTargetPath = (name: string | null): string => `${list}[virtualNodeRef.name=${name}]`;
    return [formatTargetPath(canaryService), isScaled ? `${list}[].weight` : `${formatTargetPath(service)}.weight`];
  },
};

const buildVirtualNodeRef = ({ namespace }: Target, service: string | null): ObjectRef | null =>
  service === null ? null : createObjectRef(VIRTUAL_NODE, namespace, service);

/**
 * The VirtualNode fields that must match between stable and the canary. They hold TLS, health checks, timeouts and
 * connection pools. Hosts and selectors are expected to differ.
 */
const CONNECTION_SETTINGS = ['listeners', 'backends', 'backendDefaults'] as const;

const checkVirtualNodeSettings = (
  stable: KubeObject | null,
  canary: KubeObject,
  ref: ObjectRef,
): readonly Finding[] => {
  if (stable === null) return [];
  const [stableSpec, canarySpec] = [asRecord(stable['spec']), asRecord(canary['spec'])];
  const fields = CONNECTION_SETTINGS.filter(
    (key) => toCanonicalJson(stableSpec[key] ?? null) !== toCanonicalJson(canarySpec[key] ?? null),
  );
  if (fields.length === 0) return [];
  return [
    createFinding(
      'appmesh-node-mismatch',
      formatObjectRef(ref),
      `${formatObjectRef(ref)} differs from VirtualNode ${stable.metadata.name} in ${fields.join(', ')}`,
      'Use the same settings so that both versions are comparable.',
    ),
  ];
};

const endOfSupportFinding = createFinding(
  'router-end-of-life',
  'route',
  'AWS App Mesh reached end of support on 2026-09-30. Weights take effect only while its control plane still responds',
  'Move the route to the Gateway API (VPC Lattice or another mesh): docs/routers/gateway-api.md.',
);

const checkCanaryVirtualNode: NonNullable<Parameters<typeof createWeightedRouter>[0]['checkRelated']> = (
  cache,
  target,
) => {
  const ref = buildVirtualNodeRef(target, target.canaryService);
  const node = ref === null ? null : getCachedObject(cache, ref);
  const stableRef = buildVirtualNodeRef(target, target.service);
  if (ref === null) return [endOfSupportFinding];
  if (node !== null)
    return [
      endOfSupportFinding,
      ...checkVirtualNodeSettings(stableRef === null ? null : getCachedObject(cache, stableRef), node, ref),
    ];
  const missingNodeFinding = createFinding(
    'appmesh-node-missing',
    formatObjectRef(ref),
    `${formatObjectRef(ref)} does not exist. Canary pods need it for sidecar injection`,
    `Create it as a copy of VirtualNode ${target.service}, with a podSelector for the canary pods and the hostname of Service ${ref.name}.`,
  );
  return [endOfSupportFinding, missingNodeFinding];
};

/** The router for AWS App Mesh. Each VirtualNode must have the same name as its Service. */
export const appMeshRouter: TrafficRouter = createWeightedRouter({
  name: 'appmesh',
  title: 'AWS App Mesh (end of support): VirtualRouter',
  adapters: [virtualRouterAdapter],
  rung: 'V1',
  // A weight travels from the controller through AWS to the proxies. No propagation time is published.
  settleMs: 30_000,
  permissions: [
    {
      group: 'appmesh.k8s.aws',
      resource: VIRTUAL_NODE.plural,
      verbs: ['get'],
      why: "check that the canary's VirtualNode exists and matches stable's",
    },
  ],
  reads: (target) =>
    [buildVirtualNodeRef(target, target.canaryService), buildVirtualNodeRef(target, target.service)].filter(
      (ref) => ref !== null,
    ),
  checkRelated: checkCanaryVirtualNode,
  writes: ['`spec.routes[].*Route.action.weightedTargets[].weight`', 'an entry of `weightedTargets` for the canary'],
});
