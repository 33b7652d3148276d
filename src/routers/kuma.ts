import type { Finding } from '../findings/finding.ts';
import { buildAddOperation } from '../kube/objects/json-patch.ts';
import type { KubeObject } from '../kube/objects/objects.ts';
import type { ServiceHost } from '../kube/objects/service-host.ts';
import { buildLabelsForCopy } from '../kube/objects/tracking.ts';
import { buildCohortCookiePattern } from '../model/cohort-text.ts';
import type { Cohort } from '../model/traffic.ts';
import type { SupportedRouteKind, TrafficRouter } from '../ports/traffic-router.ts';
import { asArray, asCount, asRecord, asString, isRecord, toCanonicalJson, type UnknownRecord } from '../util/shape.ts';
import { type Json, ok, problem } from '../util/units.ts';
import { buildSplitsConnectionsFinding, createRouteFinding } from './base/findings.ts';
import { createRouteKind } from './base/kinds.ts';
import {
  listRuleMatches,
  OVERLAPPING_RULE_REASON,
  type PreviewRouteAdapter,
  type ServiceNameField,
  wouldPreviewOverrideMatch,
} from './base/preview/adapter.ts';
import { withPreviewRoutes } from './base/preview/sibling.ts';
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

/**
 * The labels of the MeshService that Kuma generates for a Service: https://kuma.io/docs/latest/networking/meshservice/
 */
const DISPLAY_NAME_LABEL = 'kuma.io/display-name';
const NAMESPACE_LABEL = 'k8s.kuma.io/namespace';

/** The Service that a Kuma backendRef references, and how to point that reference at another Service. */
export interface KumaServiceReference extends ServiceHost {
  /** Returns the fields to set in order to reference another Service in the same namespace. */
  readonly fieldsForService: (service: string) => readonly (readonly [member: string, value: Json])[];
  readonly identity: BackendDescription['identity'];
}

/**
 * Matches a `kuma.io/service` tag such as `checkout_shop_svc_80`, which meshes without MeshServices use:
 * https://kuma.io/docs/latest/production/dp-config/dpp-on-kubernetes/
 */
const SERVICE_TAG_PATTERN = /^([a-z0-9-]+)_([a-z0-9-]+)_svc_([0-9]+)$/;

/**
 * Resolves a MeshService reference by name and namespace, by tag, or by labels (the only form from Kuma 3.0). Returns
 * null if it does not identify a single Service.
 */
const resolveMeshServiceRef = (entry: UnknownRecord, policyNamespace: string): KumaServiceReference | null => {
  const name = asString(entry['name']);
  const labels = entry['labels'];
  if (entry['kind'] !== 'MeshService') return null;
  if (name !== null) {
    const [, service, namespace, port] = SERVICE_TAG_PATTERN.exec(name) ?? [];
    const identity = ['/name'];
    if (service !== undefined && namespace !== undefined)
      return {
        name: service,
        namespace,
        identity,
        fieldsForService: (otherService) => [['name', `${otherService}_${namespace}_svc_${port}`]],
      };
    const serviceNamespace = asString(entry['namespace']) ?? policyNamespace;
    return {
      name,
      namespace: serviceNamespace,
      identity,
      fieldsForService: (otherService) => [['name', otherService]],
    };
  }
  if (!isRecord(labels)) return null;
  const [service, namespace] = [asString(labels[DISPLAY_NAME_LABEL]), asString(labels[NAMESPACE_LABEL])];
  if (service === null || namespace === null) return null;
  const fieldsForService = (otherService: string) =>
    [['labels', cloneJsonWithChanges(labels, { [DISPLAY_NAME_LABEL]: otherService })]] as const;
  return { name: service, namespace, identity: ['/labels'], fieldsForService };
};

/** Kuma requires header names in lower case (api/common/v1alpha1/header.go, HeaderName). */
const buildCohortHeaderMatch = (cohort: Cohort): UnknownRecord =>
  cohort.kind === 'header'
    ? { type: 'Exact', name: cohort.name.toLowerCase(), value: cohort.value }
    : { type: 'RegularExpression', name: 'cookie', value: buildCohortCookiePattern(cohort) };

const listPolicyDestinations = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])['to']).map(asRecord);
const listRulesOfDestination = (destination: UnknownRecord): readonly UnknownRecord[] =>
  asArray(destination['rules']).map(asRecord);
const listBackendRefs = (rule: UnknownRecord): readonly UnknownRecord[] =>
  asArray(asRecord(rule['default'])['backendRefs']).map(asRecord);
const listHeaderMatches = (match: UnknownRecord): readonly unknown[] => asArray(match['headers']);

const listActiveRefsToService = (rule: UnknownRecord, service: string, namespace: string): readonly UnknownRecord[] =>
  listBackendRefs(rule).filter((entry) => {
    const serviceRef = resolveMeshServiceRef(entry, namespace);
    return serviceRef?.name === service && serviceRef.namespace === namespace && entry['weight'] !== 0;
  });

const buildPreviewRule = (
  rule: UnknownRecord,
  backendRefs: readonly UnknownRecord[],
  condition: UnknownRecord,
): UnknownRecord => ({
  ...rule,
  matches: asArray(rule['matches'])
    .map(asRecord)
    .map((match) => ({ ...match, headers: [...listHeaderMatches(match), condition] })),
  default: { ...asRecord(rule['default']), backendRefs: backendRefs.map(({ weight: _weight, ...entry }) => entry) },
});

/** Returns true for a label that Kuma generates itself. Only `kuma.io/mesh` is set by the user. */
const isKumaGeneratedLabel = (key: string): boolean => /^(k8s\.)?kuma\.io\//.test(key) && key !== 'kuma.io/mesh';

/**
 * The preview is a separate policy. Kuma merges the rules of all policies for a destination, and ranks them as the
 * Gateway API does: by path, method, number of headers, and then number of query parameters.
 * https://github.com/kumahq/kuma at v2.14.3 (pkg/plugins/policies/meshhttproute: plugin/v1alpha1/listeners.go,
 * prepareRoutes; api/v1alpha1/compare.go, CompareMatch)
 */
const previewRoute: PreviewRouteAdapter = {
  handlesKind: ({ kind }) => kind === 'MeshHTTPRoute',
  copy: (object, service, cohort) => {
    const namespace = object.metadata.namespace ?? '';
    const condition = buildCohortHeaderMatch(cohort);
    const routesToStable = (rule: UnknownRecord): boolean =>
      listActiveRefsToService(rule, service, namespace).length > 0;
    const destinations = listPolicyDestinations(object).filter((destination) =>
      listRulesOfDestination(destination).some(routesToStable),
    );
    if (destinations.length === 0) return problem(`no rule routes to Service ${service}`);
    for (const destination of destinations) {
      const stableMatches = listRuleMatches(listRulesOfDestination(destination).filter(routesToStable));
      const otherMatches = listRuleMatches(listRulesOfDestination(destination).filter((rule) => !routesToStable(rule)));
      if (
        stableMatches.some((match) =>
          listHeaderMatches(match).some((header) => asRecord(header)['name'] === condition['name']),
        )
      )
        return problem(`its rules already match on the header ${condition['name']}`);
      if (
        otherMatches.some((match) =>
          stableMatches.some((stableMatch) => wouldPreviewOverrideMatch(match, stableMatch, false)),
        )
      )
        return problem(OVERLAPPING_RULE_REASON);
    }
    const spec = cloneJsonWithChanges({
      ...asRecord(object['spec']),
      to: destinations.map((destination) => ({
        ...destination,
        rules: listRulesOfDestination(destination)
          .filter(routesToStable)
          .map((rule) => buildPreviewRule(rule, listActiveRefsToService(rule, service, namespace), condition)),
      })),
    });
    const labels = Object.entries(buildLabelsForCopy(object)).filter(([key]) => !isKumaGeneratedLabel(key));
    return ok({ labels: Object.fromEntries(labels), fields: { spec } });
  },
  names: (copy) =>
    listPolicyDestinations(copy).flatMap((destination, destinationIndex) =>
      listRulesOfDestination(destination).flatMap((rule, ruleIndex) =>
        listBackendRefs(rule).flatMap((entry, index): readonly ServiceNameField[] => {
          const serviceRef = resolveMeshServiceRef(entry, copy.metadata.namespace ?? '');
          const [field] = serviceRef?.fieldsForService('').map(([name]) => name) ?? [];
          if (serviceRef === null || field === undefined) return [];
          const pointer = `/spec/to/${destinationIndex}/rules/${ruleIndex}/default/backendRefs/${index}/${field}`;
          return [[pointer, serviceRef.name, (service) => serviceRef.fieldsForService(service)[0]?.[1] ?? null]];
        }),
      ),
    ),
};

const createKumaRouteKind = (kind: string, plural: string): SupportedRouteKind =>
  createRouteKind('kuma.io/v1alpha1', kind, plural);

const createKumaBackendRefParser =
  (namespace: string, serviceNames: ServiceNames) =>
  (entry: UnknownRecord): BackendDescription => {
    const { weight: _weight, ...rest } = entry;
    const serviceRef = resolveMeshServiceRef(entry, namespace);
    const port = asCount(entry['port']);
    const tag = SERVICE_TAG_PATTERN.exec(asString(entry['name']) ?? '')?.[3];
    return {
      role: classifyBackendService(serviceRef, serviceNames),
      name: serviceRef?.name ?? asString(entry['name']) ?? asString(entry['kind']) ?? '?',
      pair: toCanonicalJson([
        port,
        entry['sectionName'] ?? null,
        tag ?? null,
        { ...asRecord(entry['labels']), [DISPLAY_NAME_LABEL]: null },
      ]),
      key: toCanonicalJson(rest),
      identity: [...(serviceRef?.identity ?? []), '/port'],
    };
  };

interface LocatedRule {
  readonly text: string;
  readonly at: string;
  readonly to: UnknownRecord;
  readonly rule: UnknownRecord;
}

/** Lists the rules of all destinations in `spec.to`, each with its location. Returns null if the spec is malformed. */
const listPolicyRulesWithPaths = (spec: UnknownRecord): readonly LocatedRule[] | null => {
  const { to: list = [] } = spec;
  if (!Array.isArray(list)) return null;
  const locatedRules: LocatedRule[] = [];
  for (const [destinationIndex, destination] of list.entries()) {
    const rules = asRecord(destination)['rules'] ?? [];
    if (!Array.isArray(rules)) return null;
    for (const [ruleIndex, rule] of rules.entries()) {
      const text = `spec.to[${destinationIndex}].rules[${ruleIndex}]`;
      locatedRules.push({
        text,
        at: `/spec/to/${destinationIndex}/rules/${ruleIndex}`,
        to: asRecord(destination),
        rule: asRecord(rule),
      });
    }
  }
  return locatedRules;
};

const parseKumaRouteRules: RouteAdapter['rules'] = (object, serviceNames) => {
  const locatedRules = listPolicyRulesWithPaths(asRecord(object['spec']));
  if (locatedRules === null) return problem('spec.to is not a list of destinations with a list of rules each');
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  return parseRouteRules(locatedRules, ({ text, at, to, rule }, index) => {
    const refs = asRecord(rule['default'])['backendRefs'] ?? [];
    const backends = parseBackendList(
      refs,
      `${at}/default/backendRefs`,
      createKumaBackendRefParser(namespace, serviceNames),
    );
    if (backends === null) return `${text}.default.backendRefs is not a list of backends with integer weights`;
    const signature = toCanonicalJson([to['targetRef'], to['hostnames'], rule['matches']]);
    return { index, text, signature, backends, form: null };
  });
};

const isRedirectRule = (rule: UnknownRecord): boolean =>
  asArray(asRecord(rule['default'])['filters']).some((filter) => asRecord(filter)['type'] === 'RequestRedirect');

/**
 * Lists the rules without backendRefs whose destination is stable. They route to all of its ports, and have no backend
 * to copy for the canary.
 */
const listImplicitStableRules = (object: KubeObject, serviceNames: ServiceNames): readonly LocatedRule[] =>
  (listPolicyRulesWithPaths(asRecord(object['spec'])) ?? []).filter(({ to, rule }) => {
    const isEmpty = asArray(asRecord(rule['default'])['backendRefs']).length === 0;
    const serviceRef = resolveMeshServiceRef(
      asRecord(to['targetRef']),
      object.metadata.namespace ?? serviceNames.namespace,
    );
    return isEmpty && !isRedirectRule(rule) && classifyBackendService(serviceRef, serviceNames) === 'stable';
  });

const checkRulesWithoutBackendRefs = ({ object, ref }: WeightedRoute, serviceNames: ServiceNames): readonly Finding[] =>
  listImplicitStableRules(object, serviceNames).map(({ text }) =>
    createRouteFinding(
      'kuma-no-backend-refs',
      { ref },
      `: ${text} has no backendRefs, so its traffic to Service ${serviceNames.service} cannot be weighted`,
      `Add \`backendRefs: [{ kind: MeshService, name: ${serviceNames.service}, namespace: ${serviceNames.namespace}, port: PORT }]\`.`,
    ),
  );

/**
 * Rejects a MeshServiceSubset. Its tags select versions within one Service, so the Service alone does not identify
 * stable's pods.
 */
const checkMeshServiceSubsets = ({ object, ref }: WeightedRoute, serviceNames: ServiceNames): readonly Finding[] =>
  (listPolicyRulesWithPaths(asRecord(object['spec'])) ?? []).flatMap(({ text, rule }) => {
    const isSubset = asArray(asRecord(rule['default'])['backendRefs'])
      .map(asRecord)
      .some(
        (entry) =>
          entry['kind'] === 'MeshServiceSubset' &&
          classifyBackendService(
            resolveMeshServiceRef({ ...entry, kind: 'MeshService' }, ref.namespace),
            serviceNames,
          ) === 'stable',
      );
    if (!isSubset) return [];
    const message = `: ${text} splits Service ${serviceNames.service} by tags (MeshServiceSubset), which Kuma 3.0 rejects`;
    const advice = 'Reference the whole Service with `kind: MeshService`.';
    return [createRouteFinding('kuma-subset', { ref }, message, advice)];
  });

const checkKumaRoute: NonNullable<RouteAdapter['check']> = (route, serviceNames, isRolloutStarted) => {
  const { object, ref } = route;
  const { labels = {} } = object.metadata;
  const { kind = 'Mesh' } = asRecord(asRecord(object['spec'])['targetRef']);
  // In a multi-zone mesh, a zone gets copies of global policies and reverts any change to them:
  // https://kuma.io/docs/latest/production/deployment/multi-zone/
  if (labels['kuma.io/origin'] === 'global')
    return [
      createRouteFinding(
        'route-owned-by-controller',
        route,
        ' is synced from the global control plane (label kuma.io/origin), which would revert any change',
        `Create a ${ref.kind} in this zone, in namespace ${serviceNames.namespace}.`,
      ),
    ];
  if (isRolloutStarted) return [];
  return [
    ...checkRulesWithoutBackendRefs(route, serviceNames),
    ...checkMeshServiceSubsets(route, serviceNames),
    ...(kind === 'Mesh'
      ? []
      : [
          createRouteFinding(
            'route-partial-split',
            route,
            ' applies only to some proxies (spec.targetRef). Other callers stay on stable',
          ),
        ]),
    // A consumer policy applies only to callers in its own namespace:
    // https://kuma.io/docs/latest/policies/introduction/#producer-consumer-model
    ...(labels['kuma.io/policy-role'] === 'consumer'
      ? [
          createRouteFinding(
            'route-partial-split',
            route,
            ' is a consumer policy. Callers in other namespaces stay on stable',
          ),
        ]
      : []),
    ...(ref.kind === 'MeshTCPRoute' ? [buildSplitsConnectionsFinding({ ref })] : []),
  ];
};

/**
 * Kuma's weights are relative, range from 0 to 4294967295, and default to 1:
 * https://kuma.io/docs/latest/policies/meshhttproute/
 */
const createKumaRouteAdapter = (kind: SupportedRouteKind): RouteAdapter => ({
  kind,
  // Envoy rejects a route whose weights add up to more than 4294967295. Dozens of weights at this limit stay below
  // that.
  limits: { relative: { largest: 100_000_000, parts: 1000 }, maxBackends: null },
  zeroWeightEntry: true,
  rules: parseKumaRouteRules,
  routesOutsideRules: (object, serviceNames) => listImplicitStableRules(object, serviceNames).length > 0 || null,
  insert: (_rule, stable, { canary }, { namespace, canaryService }) => {
    const canaryFields =
      canaryService === null
        ? []
        : (resolveMeshServiceRef(stable.fields, namespace)?.fieldsForService(canaryService) ?? []);
    return [
      buildInsertAfterOperation(
        stable,
        cloneJsonWithChanges(stable.fields, { ...Object.fromEntries(canaryFields), weight: canary }),
      ),
    ];
  },
  remove: buildRemoveBackendOperations,
  rename: ({ at, fields }, { namespace, service }) =>
    service === null
      ? []
      : (resolveMeshServiceRef(fields, namespace)?.fieldsForService(service) ?? []).map(([field, value]) =>
          buildAddOperation(`${at}/${field}`, value),
        ),
  check: checkKumaRoute,
  fields: ({ text }, { service, canaryService }, isScaled) => {
    const list = `${text}.default.backendRefs`;
    return [`${list}[${canaryService}]`, isScaled ? `${list}[].weight` : `${list}[${service}].weight`];
  },
});

const kumaWeightedRouter = createWeightedRouter({
  name: 'kuma',
  title: 'Kuma and Kong Mesh: MeshHTTPRoute and MeshTCPRoute',
  adapters: [
    createKumaRouteKind('MeshHTTPRoute', 'meshhttproutes'),
    createKumaRouteKind('MeshTCPRoute', 'meshtcproutes'),
  ].map(createKumaRouteAdapter),
  // A Kuma policy has no status for the proxies. Confirming a weight would need the DataplaneInsights of all callers.
  rung: 'V0',
  settleMs: 15_000,
  writes: [
    '`spec.to[].rules[].default.backendRefs[].weight`',
    'an entry of `spec.to[].rules[].default.backendRefs` for the canary',
  ],
});

/**
 * The router for Kuma and Kong Mesh, which sets weights in their route policies. Kuma generates the canary's
 * MeshService from its Service.
 */
export const kumaRouter: TrafficRouter = withPreviewRoutes(kumaWeightedRouter, [previewRoute]);
