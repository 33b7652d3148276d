import { JsonPatch } from '../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { SupportedRouteKind, TrafficRouter } from '../../../base/ports/traffic-router.ts';
import { asRecord, isRecord, toCanonicalJson } from '../../../base/util/shape.ts';
import { problem } from '../../../base/util/units.ts';
import { createRouteKind, type UnsplittableKindAdapter } from '../base/kinds.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import type { Backend, RouteAdapter, RouteRule, ServiceNames } from '../base/weighted/adapter.ts';
import {
  type BackendDescription,
  buildBackendIdentityTests,
  parseBackendList,
  parseRouteRules,
} from '../base/weighted/entries.ts';
import { createWeightedRouter, toServiceNames } from '../base/weighted/router.ts';
import { listBackendsByRole } from '../base/weighted/rules.ts';
import { cloneWith, insertAfterBackend } from '../base/weighted/write-backends.ts';
import { F5_DATA_PLANE } from '../data-planes/others.ts';
import { checkVirtualServer, verifyVirtualServerStatus } from './check.ts';
import { f5PreviewAdapter, isPreviewMatch } from './preview.ts';
import {
  addCanaryUpstreams,
  type ClassifyUpstream,
  createUpstreamClassifier,
  findActionUpstream,
  listPreviewUpstreamNames,
  removeCanaryUpstreams,
  toCanaryUpstreamName,
  withUpstream,
} from './upstreams.ts';
import {
  type ActionOrSplits,
  buildRoutePointer,
  formatRouteFieldPath,
  getBackendAction,
  getRoutesFieldName,
  getVirtualServerSpec,
  listVirtualServerRoutes,
  type VirtualServerSplit,
} from './virtual-server.ts';

/** Marks, in the saved state, a VirtualServer rule that originally had a single `action` and no `splits`. */
const ACTION_FORM = 'action';
const SPLITS_FORM = 'splits';
const TOTAL_WEIGHT = 100;

const createVirtualServerSplitParser =
  (classifyUpstream: ClassifyUpstream) =>
  ({ action }: VirtualServerSplit): BackendDescription | null => {
    if (!isRecord(action)) return null;
    const upstream = findActionUpstream(action);
    if (upstream === null)
      return {
        role: 'foreign',
        name: 'a direct response',
        pairKey: '',
        key: toCanonicalJson(action),
        identityPointers: [],
      };
    const { role, pairKey } = classifyUpstream(upstream.name);
    return { role, name: upstream.name, pairKey, key: upstream.name, identityPointers: [upstream.at] };
  };

/**
 * Parses the backends of a VirtualServer's route or match: either its `splits`, or an `action` that gets all traffic.
 * Returns null if they are malformed.
 */
const parseSplitsOrAction = (
  routeOrMatch: ActionOrSplits,
  pointer: string,
  classifyUpstream: ClassifyUpstream,
): readonly Backend[] | null => {
  const { splits, action } = routeOrMatch;
  if (Array.isArray(splits) && splits.length > 0)
    return parseBackendList(splits, `${pointer}/splits`, createVirtualServerSplitParser(classifyUpstream), {
      weightField: 'weight',
      getDefaultWeight: () => 0,
    });
  if (!isRecord(action)) return action === undefined ? [] : null;
  const description = createVirtualServerSplitParser(classifyUpstream)({ action });
  if (description === null) return null;
  const { role, name, pairKey, key } = description;
  const fields = asRecord(routeOrMatch);
  const identityPreconditions = buildBackendIdentityTests(fields, pointer, description.identityPointers);
  return [
    {
      role,
      name,
      pairKey,
      pointer,
      weightPointer: `${pointer}/weight`,
      weight: TOTAL_WEIGHT,
      explicitWeight: null,
      key,
      identityPreconditions,
      fields,
    },
  ];
};

/** A VirtualServer route or one of its `matches`, with its location in the object. */
interface LocatedRouteOrMatch {
  readonly routeOrMatch: ActionOrSplits;
  readonly fieldPath: string;
  readonly pointer: string;
  readonly matchKey: string;
}

/**
 * Lists each route of a VirtualServer and its `matches`, all of which can split traffic. A route's own action or splits
 * apply if no match does. Matches that were added for the preview are skipped.
 */
const listVirtualServerRoutesAndMatches = (
  object: KubeObject,
  serviceNames: ServiceNames,
): readonly LocatedRouteOrMatch[] => {
  const previewUpstreamNames = listPreviewUpstreamNames(object, serviceNames);
  const routesAndMatches: LocatedRouteOrMatch[] = [];
  for (const [routeIndex, route] of listVirtualServerRoutes(object).entries()) {
    const fieldPath = formatRouteFieldPath(object, routeIndex);
    const pointer = buildRoutePointer(object, routeIndex);
    routesAndMatches.push({ routeOrMatch: route, fieldPath, pointer, matchKey: toCanonicalJson([route.path]) });
    for (const [matchIndex, match] of (route.matches ?? []).entries()) {
      if (isPreviewMatch(match, previewUpstreamNames)) continue;
      routesAndMatches.push({
        routeOrMatch: match,
        fieldPath: `${fieldPath}.matches[${matchIndex}]`,
        pointer: `${pointer}/matches/${matchIndex}`,
        matchKey: toCanonicalJson([route.path, match.conditions]),
      });
    }
  }
  return routesAndMatches;
};

const parseVirtualServerRules: RouteAdapter['parseRules'] = (object, serviceNames) => {
  const routes = listVirtualServerRoutes(object);
  if (!Array.isArray(routes) || !routes.every(isRecord))
    return problem(`spec.${getRoutesFieldName(object)} is not a list of routes`);
  const classifyUpstream = createUpstreamClassifier(object, serviceNames);
  return parseRouteRules(
    listVirtualServerRoutesAndMatches(object, serviceNames),
    ({ routeOrMatch, fieldPath, pointer, matchKey }, index) => {
      const backends = parseSplitsOrAction(routeOrMatch, pointer, classifyUpstream);
      if (backends === null) return `${fieldPath} has no action and no splits with integer weights`;
      return {
        index,
        fieldPath,
        matchKey,
        backends,
        form: Array.isArray(routeOrMatch.splits) ? SPLITS_FORM : ACTION_FORM,
      };
    },
  );
};

const insertCanarySplit: RouteAdapter['insertCanaryBackend'] = (rule, stable, weights) => {
  const action = getBackendAction(stable);
  const entry = { weight: weights.canary, action: withUpstream(action, toCanaryUpstreamName(stable.pairKey)) };
  if (rule.form === SPLITS_FORM) return [insertAfterBackend(stable, entry)];
  return [
    JsonPatch.remove(`${stable.pointer}/action`),
    JsonPatch.add(`${stable.pointer}/splits`, [{ weight: weights.stable, action: cloneWith({ ...action }) }, entry]),
  ];
};

/** Returns the JSON Pointer to the route or match that contains this split. */
const getSplitParentPointer = ({ pointer }: Backend): string => pointer.replace(/\/splits\/\d+$/, '');

/**
 * Builds the operations that remove the canary's splits. A single remaining split becomes a plain `action`, because the
 * controller rejects a list of one and takes the host offline.
 */
const removeCanarySplits = (rule: RouteRule): ReturnType<RouteAdapter['removeBackend']> => {
  const canaries = listBackendsByRole(rule, 'canary');
  const [first, ...others] = rule.backends.filter(({ role }) => role !== 'canary');
  const [canary] = canaries;
  if (canary === undefined || first === undefined) return [];
  if (others.length > 0) return [...canaries].reverse().map(({ pointer }) => JsonPatch.remove(pointer));
  const parentPointer = getSplitParentPointer(canary);
  return [
    JsonPatch.remove(`${parentPointer}/splits`),
    JsonPatch.add(`${parentPointer}/action`, cloneWith({ ...getBackendAction(first) })),
  ];
};

/** Removes the canary's splits and gives stable their weight, so that the total stays 100 despite other edits. */
const restoreStableOnlyRule: NonNullable<RouteAdapter['restoreForm']> = (rule) => {
  const [stable, ...others] = listBackendsByRole(rule, 'stable');
  const foreignBackends = rule.backends.filter(({ role }) => role === 'foreign');
  const canaries = listBackendsByRole(rule, 'canary');
  if (canaries.length === 0) return [];
  if (stable === undefined || others.length + foreignBackends.length === 0) return removeCanarySplits(rule);
  const total = canaries.reduce((sum, { weight }) => sum + weight, stable.weight);
  return [JsonPatch.add(stable.weightPointer, total), ...removeCanarySplits(rule)];
};

const listWrittenRuleFields: RouteAdapter['listWrittenFields'] = (rule) => {
  const fields: string[] = [];
  for (const stable of listBackendsByRole(rule, 'stable')) {
    const canaryName = toCanaryUpstreamName(stable.pairKey);
    if (rule.form === ACTION_FORM) {
      fields.push(`${rule.fieldPath}.action`, `${rule.fieldPath}.splits`);
    } else {
      const upstreamField = findActionUpstream(getBackendAction(stable))?.at.slice(1).replaceAll('/', '.') ?? '';
      fields.push(
        `${rule.fieldPath}.splits[${upstreamField}=${canaryName}]`,
        `${rule.fieldPath}.splits[${upstreamField}=${stable.pairKey}].weight`,
      );
    }
    fields.push(`spec.upstreams[${canaryName}]`);
  }
  return fields;
};

/**
 * Every write must leave at least two splits, with weights from 0 to 100 that add up to 100. Otherwise the F5
 * controller takes the whole host offline.
 * https://docs.nginx.com/nginx-ingress-controller/configuration/virtualserver-and-virtualserverroute-resources/#split
 */
const createSplitsAdapter = (kind: SupportedRouteKind): RouteAdapter => ({
  kind,
  weightLimits: { sum: { total: TOTAL_WEIGHT, decimals: 0 }, maxBackends: null },
  allowsZeroWeight: true,
  parseRules: parseVirtualServerRules,
  insertSetsStableWeight: ({ form }) => form === ACTION_FORM,
  insertCanaryBackend: insertCanarySplit,
  removeBackend: (rule, backend) => (backend === listBackendsByRole(rule, 'canary')[0] ? removeCanarySplits(rule) : []),
  restoreForm: restoreStableOnlyRule,
  pointBackendAtStable: (backend) => {
    const upstream = findActionUpstream(getBackendAction(backend));
    return upstream === null ? [] : [JsonPatch.add(`${backend.pointer}${upstream.at}`, backend.pairKey)];
  },
  addDefinitions: addCanaryUpstreams,
  removeDefinitions: removeCanaryUpstreams,
  check: checkVirtualServer,
  readStatus: verifyVirtualServerStatus,
  listWrittenFields: listWrittenRuleFields,
});

const API_VERSION = 'k8s.nginx.org/v1';

/**
 * A TransportServer has a single action and cannot split traffic:
 * https://docs.nginx.com/nginx-ingress-controller/configuration/transportserver-resource/
 */
const transportServer: UnsplittableKindAdapter = {
  kind: { apiVersion: API_VERSION, kind: 'TransportServer', plural: 'transportservers', versions: ['v1', 'v1alpha1'] },
  routesToService: (object, service) => {
    const pass = getVirtualServerSpec(object).action?.pass;
    return pass !== undefined && createUpstreamClassifier(object, toServiceNames(service))(pass).role === 'stable';
  },
};

const f5WeightedRouter = createWeightedRouter({
  name: 'f5',
  title: 'F5 NGINX Ingress Controller: VirtualServer and VirtualServerRoute',
  dataPlanes: [F5_DATA_PLANE],
  adapters: [
    createSplitsAdapter(createRouteKind(API_VERSION, 'VirtualServer', 'virtualservers')),
    createSplitsAdapter(createRouteKind(API_VERSION, 'VirtualServerRoute', 'virtualserverroutes')),
  ],
  unsplittableKinds: [transportServer],
  // A VirtualServer's `status.state` has no generation, so it cannot confirm a weight.
  verificationLevel: 'V0',
  // A weight change reloads NGINX, which takes seconds if there are many hosts. No official figure is published.
  settleMs: 15_000,
  writtenFields: [
    '`spec.routes[].splits[].weight` (`subroutes` in a VirtualServerRoute), also of `matches`; a rule with one action becomes two splits, and back',
    "a copy of stable's entry in `spec.upstreams` for the canary",
  ],
});

/** The router for the F5 NGINX Ingress Controller, which sets weights in VirtualServers and VirtualServerRoutes. */
export const f5Router: TrafficRouter = withPreviewRules(f5WeightedRouter, f5PreviewAdapter);
