import type { ReportFinding } from '../../base/findings/finding.ts';
import { findStatusCondition, isConditionTrue } from '../../base/kube/conditions.ts';
import { JsonPatch } from '../../base/kube/json-patch.ts';
import type { KubeObject } from '../../base/kube/objects.ts';
import { createObjectRef, formatObjectRef, type ObjectRef, type ResourceKind } from '../../base/kube/refs.ts';
import type { Target } from '../../base/model/target.ts';
import type { TrafficRouter } from '../../base/ports/traffic-router.ts';
import { asRecord, isRecord, toCanonicalJson } from '../../base/util/shape.ts';
import { problem } from '../../base/util/units.ts';
import { aboutRoute, reportSplitsConnections } from './base/findings.ts';
import { createRouteKind } from './base/kinds.ts';
import type { RouteAdapter, RouteCheck, ServiceNames, WeightedRoute } from './base/weighted/adapter.ts';
import {
  type BackendDescription,
  classifyBackend,
  parseBackendList,
  parseRouteRules,
} from './base/weighted/entries.ts';
import { createWeightedRouter, type WeightedRouterDefinition } from './base/weighted/router.ts';
import { hasStableBackend } from './base/weighted/rules.ts';
import { buildBackendRemoval, cloneWith, insertAfterBackend } from './base/weighted/write-backends.ts';
import { APP_MESH_DATA_PLANE } from './data-planes/envoy.ts';

const API_VERSION = 'appmesh.k8s.aws/v1beta2';

const VIRTUAL_ROUTER = createRouteKind(API_VERSION, 'VirtualRouter', 'virtualrouters');
const VIRTUAL_NODE: ResourceKind = { apiVersion: API_VERSION, kind: 'VirtualNode', plural: 'virtualnodes' };

interface WeightedTarget {
  readonly virtualNodeRef?: { readonly name?: string; readonly namespace?: string };
  readonly virtualNodeARN?: string;
  readonly port?: number;
}

interface ProtocolRoute {
  readonly match?: unknown;
  readonly action?: { readonly weightedTargets?: readonly WeightedTarget[] };
}

interface VirtualRouterRoute {
  readonly name?: string;
  readonly httpRoute?: ProtocolRoute;
  readonly http2Route?: ProtocolRoute;
  readonly grpcRoute?: ProtocolRoute;
  readonly tcpRoute?: ProtocolRoute;
}

interface VirtualRouterSpec {
  readonly routes?: readonly VirtualRouterRoute[];
}

interface VirtualRouterStatus {
  readonly observedGeneration?: number;
}

interface VirtualNodeSpec {
  readonly listeners?: unknown;
  readonly backends?: unknown;
  readonly backendDefaults?: unknown;
}

const getVirtualRouterSpec = (object: KubeObject): VirtualRouterSpec => asRecord(object['spec']);
const getVirtualNodeSpec = (object: KubeObject): VirtualNodeSpec => asRecord(object['spec']);

/**
 * Each App Mesh route has exactly one of these protocol fields:
 * https://aws.github.io/aws-app-mesh-controller-for-k8s/reference/api_spec/
 */
const PROTOCOLS = ['httpRoute', 'http2Route', 'grpcRoute', 'tcpRoute'] as const;

const findRouteProtocol = (route: VirtualRouterRoute | undefined): (typeof PROTOCOLS)[number] | undefined =>
  PROTOCOLS.find((protocol) => isRecord(route?.[protocol]));

const createWeightedTargetParser =
  (routerNamespace: string, serviceNames: ServiceNames) =>
  ({ virtualNodeRef, virtualNodeARN, port }: WeightedTarget): BackendDescription | null => {
    const name = virtualNodeRef?.name;
    const namespace = virtualNodeRef?.namespace ?? routerNamespace;
    const key = toCanonicalJson([virtualNodeARN ?? null, namespace, name ?? null, port ?? null]);
    if (name === undefined) {
      if (virtualNodeARN === undefined) return null;
      return { role: 'foreign', name: virtualNodeARN, pairKey: '', key, identityPointers: [] };
    }
    return {
      // A VirtualNode is assumed to have the same name as its Service. A pod's sidecar proxy is configured from its
      // VirtualNode when the pod starts.
      role: classifyBackend({ name, namespace }, serviceNames),
      name,
      pairKey: String(port ?? null),
      key,
      identityPointers: ['/virtualNodeRef/name', '/port'],
    };
  };

const parseVirtualRouterRules: RouteAdapter['parseRules'] = (object, serviceNames) => {
  const routes = getVirtualRouterSpec(object).routes ?? [];
  if (!Array.isArray(routes)) return problem('spec.routes is not a list');
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  return parseRouteRules<VirtualRouterRoute>(routes, (route, index) => {
    const protocol = findRouteProtocol(route);
    if (protocol === undefined) return null;
    const fieldPath = `spec.routes[${index}].${protocol}`;
    const targets = route[protocol]?.action?.weightedTargets;
    const pointer = `/spec/routes/${index}/${protocol}/action/weightedTargets`;
    const backends = parseBackendList(targets, pointer, createWeightedTargetParser(namespace, serviceNames));
    if (backends === null) return `${fieldPath}.action.weightedTargets is not a list of nodes with integer weights`;
    const matchKey = toCanonicalJson([route.name, protocol, route[protocol]?.match]);
    return { index, fieldPath, matchKey, backends, form: null };
  });
};

/**
 * Returns true if the App Mesh controller has synced the current generation to AWS, and the VirtualRouter is active.
 */
const isSyncedToAws = ({ object }: WeightedRoute): boolean => {
  const status: VirtualRouterStatus = asRecord(object['status']);
  const isUpToDate = (status.observedGeneration ?? 0) >= (object.metadata.generation ?? 0);
  return isUpToDate && isConditionTrue(findStatusCondition(status, 'VirtualRouterActive'));
};

const verifyVirtualRouterStatus: NonNullable<RouteAdapter['readStatus']> = (route) =>
  isSyncedToAws(route)
    ? null
    : { kind: 'pending', waitingFor: `the App Mesh controller to accept ${formatObjectRef(route.ref)}` };

const checkVirtualRouter: RouteCheck = (route, _serviceNames, isRolloutStarted, report) => {
  if (isRolloutStarted) return;
  // An App Mesh controller that has not synced the current spec would not sync a weight either.
  if (!isSyncedToAws(route))
    report('route-not-accepted', {
      ...aboutRoute(route, ' is not active. The App Mesh controller has not synced its current spec to AWS'),
      advice: 'Check that the controller is running and can reach the App Mesh control plane.',
    });
  const { routes } = getVirtualRouterSpec(route.object);
  const stableRules = route.rules.filter(hasStableBackend);
  if (stableRules.some(({ index }) => findRouteProtocol(routes?.[index]) === 'tcpRoute'))
    reportSplitsConnections(route, report);
};

const virtualRouterAdapter: RouteAdapter = {
  kind: VIRTUAL_ROUTER,
  // App Mesh allows weights from 0 to 100
  // (https://docs.aws.amazon.com/app-mesh/latest/APIReference/API_WeightedTarget.html) and 10 targets in a route
  // (API_HttpRouteAction).
  weightLimits: { relative: { maxWeight: 100, weightTotal: 100 }, maxBackends: 10 },
  allowsZeroWeight: true,
  parseRules: parseVirtualRouterRules,
  insertCanaryBackend: (_rule, stable, { canary }, { canaryService }) => {
    const stableTarget: WeightedTarget = stable.fields;
    const virtualNodeRef = { ...stableTarget.virtualNodeRef, name: canaryService };
    return [insertAfterBackend(stable, cloneWith(stable.fields, { virtualNodeRef, weight: canary }))];
  },
  removeBackend: buildBackendRemoval,
  pointBackendAtStable: ({ pointer }, { service }) =>
    service === null ? [] : [JsonPatch.add(`${pointer}/virtualNodeRef/name`, service)],
  check: checkVirtualRouter,
  readStatus: verifyVirtualRouterStatus,
  listWrittenFields: ({ fieldPath }, { service, canaryService }, isScaled) => {
    const list = `${fieldPath}.action.weightedTargets`;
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

const checkVirtualNode = (stable: KubeObject, canary: KubeObject, ref: ObjectRef, report: ReportFinding): void => {
  const stableSpec = getVirtualNodeSpec(stable);
  const canarySpec = getVirtualNodeSpec(canary);
  const fields = CONNECTION_SETTINGS.filter(
    (key) => toCanonicalJson(stableSpec[key] ?? null) !== toCanonicalJson(canarySpec[key] ?? null),
  );
  if (fields.length === 0) return;
  report('appmesh-node-mismatch', {
    where: formatObjectRef(ref),
    message: `${formatObjectRef(ref)} differs from VirtualNode ${stable.metadata.name} in ${fields.join(', ')}`,
    advice: 'Use the same settings so that both versions are comparable.',
  });
};

const reportEndOfSupport = (report: ReportFinding): void =>
  report('router-end-of-life', {
    where: 'route',
    message:
      'AWS App Mesh reached end of support on 2026-09-30. Weights take effect only while its control plane still responds',
    advice: 'Move the route to the Gateway API (VPC Lattice or another mesh): docs/routers/gateway-api.md.',
  });

const checkCanaryVirtualNode: NonNullable<WeightedRouterDefinition['checkRelated']> = (cache, target, report) => {
  const canaryRef = buildVirtualNodeRef(target, target.canaryService);
  if (canaryRef === null) return;
  const canaryNode = cache.get(canaryRef);
  if (canaryNode === null) {
    report('appmesh-node-missing', {
      where: formatObjectRef(canaryRef),
      message: `${formatObjectRef(canaryRef)} does not exist. Canary pods need it for sidecar injection`,
      advice: `Create it as a copy of VirtualNode ${target.service}, with a podSelector for the canary pods and the hostname of Service ${canaryRef.name}.`,
    });
    return;
  }
  const stableRef = buildVirtualNodeRef(target, target.service);
  const stableNode = stableRef === null ? null : cache.get(stableRef);
  if (stableNode !== null) checkVirtualNode(stableNode, canaryNode, canaryRef, report);
};

/** The router for AWS App Mesh. Each VirtualNode must have the same name as its Service. */
export const appMeshRouter: TrafficRouter = createWeightedRouter({
  name: 'appmesh',
  title: 'AWS App Mesh (end of support): VirtualRouter',
  dataPlanes: [APP_MESH_DATA_PLANE],
  adapters: [virtualRouterAdapter],
  verificationLevel: 'V1',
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
  listRelatedReads: (target) =>
    [buildVirtualNodeRef(target, target.canaryService), buildVirtualNodeRef(target, target.service)].filter(
      (ref) => ref !== null,
    ),
  checkRelated: (cache, target, report) => {
    reportEndOfSupport(report);
    checkCanaryVirtualNode(cache, target, report);
  },
  writtenFields: [
    '`spec.routes[].*Route.action.weightedTargets[].weight`',
    'an entry of `weightedTargets` for the canary',
  ],
});
