import { createFinding, type Finding } from '../../findings/finding.ts';
import { asBuiltInKind } from '../../kube/objects/built-in.ts';
import { buildAddOperation, buildRemoveOperation, buildTestOperation } from '../../kube/objects/json-patch.ts';
import {
  createObjectRef,
  DEPLOYMENT,
  formatObjectRef,
  getCachedObject,
  type KubeObject,
  type ObjectCache,
} from '../../kube/objects/objects.ts';
import { parseServiceHost, replaceServiceInHost } from '../../kube/objects/service-host.ts';
import { buildCohortCookiePattern } from '../../model/cohort-text.ts';
import type { Target } from '../../model/plan.ts';
import type { Cohort } from '../../model/traffic.ts';
import type { TrafficRouter } from '../../ports/traffic-router.ts';
import { asArray, asRecord, asString, isRecord, toCanonicalJson, type UnknownRecord } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import { listExistingRoutes } from '../base/kinds.ts';
import { type MirrorAdapter, withTrafficMirroring } from '../base/mirror/router.ts';
import type { PreviewRulesAdapter } from '../base/preview/adapter.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import { withStickySessions } from '../base/sticky/router.ts';
import type { Backend, RouteAdapter, RouteRule, ServiceNames } from '../base/weighted/adapter.ts';
import {
  type BackendDescription,
  buildInsertAfterOperation,
  buildRemoveBackendOperations,
  cloneJsonWithChanges,
  DEFAULT_WEIGHT_ZERO_UNLESS_ALONE,
  parseBackendList,
} from '../base/weighted/entries.ts';
import { createWeightedRouter } from '../base/weighted/router.ts';
import { listBackendsByRole } from '../base/weighted/rules.ts';
import { checkIstioVirtualService, verifyIstiodAnalysis } from './check.ts';
import {
  buildCanaryDestination,
  classifyDestinationHost,
  findStableSubsets,
  parseIstioDestination,
} from './destinations.ts';
import { createVirtualServiceStickyAdapter } from './sticky.ts';

/**
 * The name prefix of preview rules. The Service's name follows it, because several rollouts can share a VirtualService.
 */
const PREVIEW_RULE_PREFIX = 'canary-rollout-preview-';

const isPreviewRule = (rule: unknown): boolean =>
  asString(asRecord(rule)['name'])?.startsWith(PREVIEW_RULE_PREFIX) === true;

const listHttpRules = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])['http']).map(asRecord);

/**
 * Istio requires header names in lower case:
 * https://istio.io/latest/docs/reference/config/networking/virtual-service/#HTTPMatchRequest
 */
const buildCohortHeaderMatch = (cohort: Cohort): readonly [name: string, match: UnknownRecord] =>
  cohort.kind === 'header'
    ? [cohort.name.toLowerCase(), { exact: cohort.value }]
    : ['cookie', { regex: buildCohortCookiePattern(cohort) }];

/**
 * Finds the rule's destination that sends traffic to stable. A rule's only destination gets all traffic, even at weight
 * 0.
 */
const findActiveStableDestination = (rule: UnknownRecord, namespace: string, service: string): UnknownRecord | null => {
  const route = asArray(rule['route']).map(asRecord);
  const isStableDestination = (entry: UnknownRecord): boolean => {
    const { host } = parseIstioDestination(entry) ?? {};
    const serviceHost = host === undefined ? null : parseServiceHost(host, namespace);
    return serviceHost?.name === service && serviceHost.namespace === namespace;
  };
  return (
    route.find((entry) => isStableDestination(entry) && (route.length === 1 || Number(entry['weight'] ?? 0) > 0)) ??
    null
  );
};

const buildPreviewRule = (
  rule: UnknownRecord,
  entry: UnknownRecord,
  names: { readonly service: string; readonly to: string },
  cohort: Cohort,
): UnknownRecord => {
  const [name, match] = buildCohortHeaderMatch(cohort);
  const matches = asArray(rule['match']).map(asRecord);
  const { weight: _weight, destination, ...rest } = entry;
  const mirrors = asArray(rule['mirrors']).filter((mirror) => asRecord(asRecord(mirror)['percentage'])['value'] !== 0);
  // The subset is dropped, because subsets are defined for stable's host.
  const { subset: _subset, ...destinationFields } = asRecord(destination);
  const { mirrors: _mirrors, ...others } = rule;
  return {
    ...others,
    // The rollout's own mirror, which is at 0% at this point, is dropped so that preview requests are never mirrored.
    ...(mirrors.length === 0 ? {} : { mirrors }),
    name: `${PREVIEW_RULE_PREFIX}${names.service}`,
    match: (matches.length === 0 ? [{}] : matches).map((ruleMatch) => ({
      ...ruleMatch,
      headers: { ...asRecord(ruleMatch['headers']), [name]: match },
    })),
    route: [
      {
        ...rest,
        destination: {
          ...destinationFields,
          host: replaceServiceInHost(asString(destinationFields['host']) ?? '', names.to),
        },
      },
    ],
  };
};

/**
 * Returns true if the rule already matches on this header. `withoutHeaders` counts too, because a copy with the preview
 * condition would match nothing.
 */
const hasHeaderMatch = (rule: UnknownRecord, name: string): boolean =>
  asArray(rule['match'])
    .map(asRecord)
    .flatMap(({ headers, withoutHeaders }) => Object.keys({ ...asRecord(headers), ...asRecord(withoutHeaders) }))
    .some((header) => header.toLowerCase() === name);

/** Istio uses the first rule that matches, so each preview rule is inserted ahead of the rule that it copies. */
const previewRules: PreviewRulesAdapter = {
  open: (object, service, targetService, cohort) => {
    const namespace = object.metadata.namespace ?? '';
    const [name] = buildCohortHeaderMatch(cohort);
    const stableRules = listHttpRules(object).flatMap((rule, index) => {
      const entry = isPreviewRule(rule) ? null : findActiveStableDestination(rule, namespace, service);
      return entry === null ? [] : [{ rule, index, entry }];
    });
    if (stableRules.length === 0) return problem(`no rule in spec.http routes to Service ${service}`);
    if (stableRules.some(({ rule }) => hasHeaderMatch(rule, name)))
      return problem(`its rules already match on the header ${name}`);
    // Rules are inserted starting from the last, so that no index moves before it is used.
    return ok(
      [...stableRules]
        .reverse()
        .map(({ rule, index, entry }) =>
          buildAddOperation(
            `/spec/http/${index}`,
            cloneJsonWithChanges(buildPreviewRule(rule, entry, { service, to: targetService }, cohort)),
          ),
        ),
    );
  },
  address: (object, service) => {
    const host = asString(asArray(asRecord(object['spec'])['hosts'])[0]);
    const rule = listHttpRules(object).find(
      (candidate) => findActiveStableDestination(candidate, object.metadata.namespace ?? '', service) !== null,
    );
    const uri = asRecord(asRecord(asArray(rule?.['match'])[0])['uri']);
    return host === null || host.startsWith('*')
      ? null
      : `${host}${asString(uri['prefix']) ?? asString(uri['exact']) ?? '/'}`;
  },
  rules: (object, service) =>
    listHttpRules(object).flatMap((rule, index) => {
      if (asString(rule['name']) !== `${PREVIEW_RULE_PREFIX}${service}`) return [];
      const pointer = `/spec/http/${index}`;
      const { host = '' } = parseIstioDestination(asArray(rule['route'])[0]) ?? {};
      return [
        {
          service: host.split('.')[0] ?? '',
          identity: [buildTestOperation(`${pointer}/name`, `${PREVIEW_RULE_PREFIX}${service}`)],
          point: (targetService) => [
            buildAddOperation(`${pointer}/route/0/destination/host`, replaceServiceInHost(host, targetService)),
          ],
          remove: [buildRemoveOperation(pointer)],
        },
      ];
    }),
  fields: (_object, service) => [`spec.http[${PREVIEW_RULE_PREFIX}${service}]`],
};

const getMirrorHost = (mirror: unknown): string => parseIstioDestination(mirror)?.host ?? '';

/**
 * Mirrors traffic with a rule's `mirrors` list. A percentage of 0 mirrors nothing, and an omitted percentage mirrors
 * everything (istio pilot/pkg/networking/core/route/route.go, MirrorPercentByPolicy).
 */
const mirrorAdapter: MirrorAdapter = {
  describeObstacle: (object, service) => {
    const stableRules = listHttpRules(object).filter(
      (rule) => findActiveStableDestination(rule, object.metadata.namespace ?? '', service) !== null,
    );
    if (stableRules.length === 0) return `no rule in spec.http routes to Service ${service}`;
    // Istio's validation rejects an HTTP route that has both `mirror` and `mirrors` (pkg/config/validation).
    return stableRules.some((rule) => rule['mirror'] !== undefined)
      ? 'a rule uses `mirror`, which cannot be combined with `mirrors`. Convert it to `mirrors`'
      : null;
  },
  rules: (object, service, canaryService) =>
    listHttpRules(object).flatMap((rule: UnknownRecord, index) => {
      const entry = isPreviewRule(rule)
        ? null
        : findActiveStableDestination(rule, object.metadata.namespace ?? '', service);
      if (entry === null) return [];
      const host = replaceServiceInHost(asString(asRecord(entry['destination'])['host']) ?? '', canaryService);
      const pointer = `/spec/http/${index}/mirrors`;
      const mirrors = asArray(rule['mirrors']);
      const mirrorIndex = mirrors.findIndex((mirror) => getMirrorHost(mirror) === host);
      const { subset: _subset, ...destination } = asRecord(entry['destination']);
      const buildMirrorEntry = (value: number) =>
        cloneJsonWithChanges({ destination: { ...destination, host }, percentage: { value } });
      return [
        {
          share:
            mirrorIndex < 0
              ? null
              : Math.round(Number(asRecord(asRecord(mirrors[mirrorIndex])['percentage'])['value'] ?? 100) * 100),
          identity: mirrorIndex < 0 ? [] : [buildTestOperation(`${pointer}/${mirrorIndex}/destination/host`, host)],
          put: (share) => {
            if (mirrorIndex >= 0)
              return [buildAddOperation(`${pointer}/${mirrorIndex}/percentage`, { value: share / 100 })];
            return [
              mirrors.length === 0
                ? buildAddOperation(pointer, [buildMirrorEntry(share / 100)])
                : buildAddOperation(`${pointer}/-`, buildMirrorEntry(share / 100)),
            ];
          },
          remove: [buildRemoveOperation(mirrors.length === 1 ? pointer : `${pointer}/${mirrorIndex}`)],
        },
      ];
    }),
};

const RULE_SECTIONS = ['http', 'tls', 'tcp'] as const;

const createRouteDestinationParser = (
  list: unknown,
  namespace: string,
  serviceNames: ServiceNames,
): ((entry: UnknownRecord) => BackendDescription | null) => {
  const subsets = findStableSubsets(list, namespace, serviceNames);
  return (entry) => {
    const destination = parseIstioDestination(entry);
    if (destination === null) return null;
    const { host, port, subset } = destination;
    const role = classifyDestinationHost(host, namespace, serviceNames);
    const name = host.slice(0, 100);
    return {
      role: role === 'stable' && !subsets.has(subset) ? 'foreign' : role,
      name: subset === null ? name : `${name} (subset ${subset.slice(0, 63)})`,
      pair: String(port),
      key: toCanonicalJson([parseServiceHost(host, namespace) ?? host, port, subset]),
      identity: ['/destination/host', '/destination/subset', '/destination/port/number'],
    };
  };
};

/**
 * The effective weight of a rule's only destination if its weight is 0. It is larger than any planned weight, so that
 * it cannot be mistaken for a written one.
 */
const SOLE_DESTINATION_WEIGHT = 1_000_000;

/** Istio sends all of a rule's traffic to its only destination, even at weight 0 (pilot/pkg/networking/core/route). */
const withSoleDestinationWeight = (backends: readonly Backend[]): readonly Backend[] =>
  backends.map((backend) =>
    backends.length === 1 && backend.weight === 0 ? { ...backend, weight: SOLE_DESTINATION_WEIGHT } : backend,
  );

const parseVirtualServiceRules: RouteAdapter['rules'] = (object, serviceNames) => {
  const spec = asRecord(object['spec']);
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  const routeRules: RouteRule[] = [];
  for (const section of RULE_SECTIONS) {
    const list = spec[section] ?? [];
    if (!Array.isArray(list)) return problem(`spec.${section} is not a list`);
    for (const [index, fields] of list.entries()) {
      if (isPreviewRule(fields)) continue;
      const text = `spec.${section}[${index}]`;
      // A rule that redirects, responds directly or delegates has no `route` field.
      const route = isRecord(fields) ? (fields['route'] ?? []) : null;
      const pointer = `/spec/${section}/${index}/route`;
      const backends = parseBackendList(
        route,
        pointer,
        createRouteDestinationParser(route, namespace, serviceNames),
        DEFAULT_WEIGHT_ZERO_UNLESS_ALONE,
      );
      if (backends === null)
        return problem(`${text}.route is not a list of destinations with non-negative integer weights`);
      const { name, match } = asRecord(fields);
      routeRules.push({
        index,
        text,
        signature: toCanonicalJson([section, name, match]),
        backends: withSoleDestinationWeight(backends),
        form: null,
      });
    }
  }
  return ok(routeRules);
};

/**
 * Istio's weights are relative to their sum, which must fit into 32 bits in Envoy. Old Istio versions required a sum of
 * 100. An omitted weight is 0, but a rule's only destination gets all traffic.
 * https://istio.io/latest/docs/reference/config/networking/virtual-service/#HTTPRouteDestination
 */
const virtualServiceAdapter: RouteAdapter = {
  kind: {
    apiVersion: 'networking.istio.io/v1',
    kind: 'VirtualService',
    plural: 'virtualservices',
    aliases: ['virtualservice', 'virtualservices'],
    versions: ['v1', 'v1beta1', 'v1alpha3'],
  },
  limits: { relative: { largest: 1_000_000, parts: 1000 }, maxBackends: null },
  // The canary can stay in the rule at weight 0, because Istio then gives Envoy only the other destination.
  zeroWeightEntry: true,
  rules: parseVirtualServiceRules,
  noneIfAbsent: true,
  insert: (_rule, stable, { canary }, serviceNames) => [
    buildInsertAfterOperation(
      stable,
      cloneJsonWithChanges(stable.fields, {
        destination: cloneJsonWithChanges(buildCanaryDestination(stable.fields, serviceNames)),
        weight: canary,
      }),
    ),
  ],
  remove: buildRemoveBackendOperations,
  rename: ({ at, fields }, { service, subsets }) => {
    const { host, subset } = parseIstioDestination(fields) ?? {};
    const subsetsToAdd = subset === null ? (subsets?.own.slice(0, 1) ?? []) : [];
    return service === null || host === undefined
      ? []
      : [
          buildAddOperation(`${at}/destination/host`, replaceServiceInHost(host, service)),
          ...subsetsToAdd.map((name) => buildAddOperation(`${at}/destination/subset`, name)),
        ];
  },
  check: checkIstioVirtualService,
  status: verifyIstiodAnalysis,
  fields: (rule, { canaryService }, isScaled) => {
    const formatDestinationPath = (host: string): string => `${rule.text}.route[destination.host=${host}]`;
    const hosts = [
      ...new Set(listBackendsByRole(rule, 'stable').flatMap(({ fields }) => parseIstioDestination(fields)?.host ?? [])),
    ];
    return [
      ...hosts.map((host) => formatDestinationPath(replaceServiceInHost(host, canaryService ?? ''))),
      ...(isScaled ? [`${rule.text}.route[].weight`] : hosts.map((host) => `${formatDestinationPath(host)}.weight`)),
    ];
  },
};

const DATAPLANE_MODE_LABEL = 'istio.io/dataplane-mode';
/**
 * Istio sets this annotation on each pod that ztunnel has captured, even if ambient mode is enabled by a namespace
 * label (istio.io/api, annotations).
 */
const AMBIENT_REDIRECTION_ANNOTATION = 'ambient.istio.io/redirection';

/** Lists the Deployment's pods from the cache. The list is empty if the poll did not read any pods. */
const listCachedDeploymentPods = (cache: ObjectCache, deployment: KubeObject): readonly KubeObject[] => {
  const selector = Object.entries(asBuiltInKind('Deployment', deployment).spec?.selector?.matchLabels ?? {});
  return [...cache.lists.values()]
    .flat()
    .filter(({ kind }) => kind === 'Pod')
    .filter(
      ({ metadata }) => selector.length > 0 && selector.every(([key, value]) => metadata.labels?.[key] === value),
    );
};

const isStableInAmbientMode = (cache: ObjectCache, target: Target): boolean => {
  const stable = getCachedObject(cache, createObjectRef(DEPLOYMENT, target.namespace, target.deployment));
  if (stable === null) return false;
  const mode = asBuiltInKind('Deployment', stable).spec?.template.metadata?.labels?.[DATAPLANE_MODE_LABEL];
  if (mode !== undefined) return mode === 'ambient';
  return listCachedDeploymentPods(cache, stable).some(
    ({ metadata }) => metadata.annotations?.[AMBIENT_REDIRECTION_ANNOTATION] === 'enabled',
  );
};

/**
 * Reports whether a VirtualService applies only to in-mesh calls (`mesh`, the default gateway), to them and to
 * gateways, or only to gateways.
 */
const classifyMeshOrGatewayUse = (object: KubeObject): 'only' | 'too' | 'not' => {
  const { gateways, hosts } = asRecord(object['spec']);
  const names = asArray(gateways);
  // A delegate VirtualService has no hosts, and inherits the gateways of its root.
  if (asArray(hosts).length === 0) return 'too';
  if (names.length === 0 || names.every((name) => name === 'mesh')) return 'only';
  return names.includes('mesh') ? 'too' : 'not';
};

/**
 * In ambient mode there are no sidecars, so in-mesh calls ignore a VirtualService's weights unless there is a waypoint.
 * VirtualService support in waypoints is alpha: https://istio.io/latest/docs/ambient/usage/waypoint/
 */
const checkAmbientMode = (cache: ObjectCache, target: Target): readonly Finding[] => {
  if (!isStableInAmbientMode(cache, target)) return [];
  return listExistingRoutes(cache, target).flatMap(({ ref, object }) => {
    const meshScope = classifyMeshOrGatewayUse(object);
    if (meshScope === 'not') return [];
    const where = formatObjectRef(ref);
    const fact = `The pods of Deployment ${target.deployment} are in Istio ambient mode, where in-mesh calls ignore a VirtualService unless a waypoint supports it`;
    return [
      createFinding(
        'istio-ambient',
        where,
        `${where}: ${fact}${meshScope === 'only' ? '' : '. Calls through a gateway are split'}`,
        `Create an HTTPRoute with \`parentRefs: [{group: "", kind: Service, name: ${target.service}}]\` and a waypoint for the Service (label istio.io/use-waypoint). Then set \`route: httproute/NAME\`.`,
        meshScope === 'only' ? { allow: 'ambient' } : { severity: 'warning' },
      ),
    ];
  });
};

const istioWeightedRouter = createWeightedRouter({
  name: 'istio',
  title: 'Istio: VirtualService',
  adapters: [virtualServiceAdapter],
  // A VirtualService has a status only if istiod's analysis is on, and that status does not cover the proxies.
  rung: 'V0',
  // Istiod pushes a change once the mesh has been quiet for 100 ms, or after 10s at most (PILOT_DEBOUNCE_AFTER, _MAX).
  // With few proxies, 0.1 to 0.7s was measured. Large meshes need seconds, and `drain` covers longer delays.
  settleMs: 5000,
  writes: [
    '`spec.http[].route[].weight`, `spec.tls[].route[].weight`, `spec.tcp[].route[].weight`',
    'an entry of that `route` for the canary',
  ],
  reads: (target) => [createObjectRef(DEPLOYMENT, target.namespace, target.deployment)],
  checkRelated: checkAmbientMode,
});

/** The router for Istio, which sets destination weights in VirtualServices. */
export const istioRouter: TrafficRouter = {
  ...withStickySessions(
    withPreviewRules(withTrafficMirroring(istioWeightedRouter, mirrorAdapter), previewRules),
    createVirtualServiceStickyAdapter(parseVirtualServiceRules),
  ),
  bySubsets: true,
};
