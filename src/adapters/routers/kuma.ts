import type { ReportFinding } from '../../base/findings/finding.ts';
import { JsonPatch } from '../../base/kube/json-patch.ts';
import type { KubeObject } from '../../base/kube/objects.ts';
import type { ServiceHost } from '../../base/kube/service-host.ts';
import { buildLabelsForCanaryObject } from '../../base/kube/tracking.ts';
import { toHeaderCondition } from '../../base/model/header-routing.ts';
import type { HeaderRouting } from '../../base/model/traffic.ts';
import type { SupportedRouteKind, TrafficRouter } from '../../base/ports/traffic-router.ts';
import { asRecord, asString, toCanonicalJson } from '../../base/util/shape.ts';
import { type Json, ok, problem } from '../../base/util/units.ts';
import { aboutRoute, reportSplitsConnections } from './base/findings.ts';
import { createRouteKind } from './base/kinds.ts';
import {
  listRuleMatches,
  OVERLAPPING_RULE_REASON,
  type PreviewRouteAdapter,
  type ServiceNameField,
  wouldPreviewOverrideMatch,
} from './base/preview/adapter.ts';
import { withPreviewRoutes } from './base/preview/sibling.ts';
import type { RouteAdapter, RouteCheck, ServiceNames, WeightedRoute } from './base/weighted/adapter.ts';
import {
  type BackendDescription,
  classifyBackend,
  parseBackendList,
  parseRouteRules,
} from './base/weighted/entries.ts';
import { createWeightedRouter } from './base/weighted/router.ts';
import { buildBackendRemoval, cloneWith, insertAfterBackend } from './base/weighted/write-backends.ts';
import { KUMA_DATA_PLANE } from './data-planes/envoy.ts';

/**
 * The labels of the MeshService that Kuma generates for a Service: https://kuma.io/docs/latest/networking/meshservice/
 */
const DISPLAY_NAME_LABEL = 'kuma.io/display-name';
const NAMESPACE_LABEL = 'k8s.kuma.io/namespace';

interface KumaTargetRef {
  readonly kind?: string;
  readonly name?: string;
  readonly namespace?: string;
  readonly sectionName?: string;
  readonly labels?: Readonly<Record<string, string>>;
}

interface KumaBackendRef extends KumaTargetRef {
  readonly port?: number;
  readonly weight?: number;
}

interface KumaHeaderMatch {
  readonly type?: string;
  readonly name?: string;
  readonly value?: string;
}

interface KumaMatch {
  readonly headers?: readonly KumaHeaderMatch[];
}

interface KumaRule {
  readonly matches?: readonly KumaMatch[];
  readonly default?: {
    readonly backendRefs?: readonly KumaBackendRef[];
    readonly filters?: readonly { readonly type?: string }[];
  };
}

interface KumaDestination {
  readonly targetRef?: KumaTargetRef;
  readonly hostnames?: readonly string[];
  readonly rules?: readonly KumaRule[];
}

/** The fields of a MeshHTTPRoute or MeshTCPRoute that the router reads. */
interface MeshRouteSpec {
  readonly targetRef?: KumaTargetRef;
  readonly to?: readonly KumaDestination[];
}

const getMeshRouteSpec = (object: KubeObject): MeshRouteSpec => asRecord(object['spec']);

/** The Service that a Kuma backendRef references, and how to point that reference at another Service. */
interface KumaServiceReference extends ServiceHost {
  /** The field of the backendRef that names the Service. */
  readonly field: 'name' | 'labels';
  /** Builds the backendRef's `name` or `labels` for another Service in the same namespace. */
  readonly valueForService: (service: string) => Json;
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
const resolveMeshServiceRef = (
  ref: KumaTargetRef | undefined,
  policyNamespace: string,
): KumaServiceReference | null => {
  if (ref?.kind !== 'MeshService') return null;
  const name = asString(ref.name);
  if (name !== null) {
    const [, service, namespace, port] = SERVICE_TAG_PATTERN.exec(name) ?? [];
    if (service !== undefined && namespace !== undefined) {
      const valueForService = (otherService: string): Json => `${otherService}_${namespace}_svc_${port}`;
      return { name: service, namespace, field: 'name', valueForService };
    }
    return {
      name,
      namespace: ref.namespace ?? policyNamespace,
      field: 'name',
      valueForService: (otherService) => otherService,
    };
  }
  const service = ref.labels?.[DISPLAY_NAME_LABEL];
  const namespace = ref.labels?.[NAMESPACE_LABEL];
  if (service === undefined || namespace === undefined) return null;
  const valueForService = (otherService: string): Json => ({ ...ref.labels, [DISPLAY_NAME_LABEL]: otherService });
  return { name: service, namespace, field: 'labels', valueForService };
};

/** Kuma requires header names in lower case (api/common/v1alpha1/header.go, HeaderName). */
const buildKumaPreviewHeaderMatch = (headerRouting: HeaderRouting): KumaHeaderMatch => {
  const { name, value, isRegex } = toHeaderCondition(headerRouting);
  return { type: isRegex ? 'RegularExpression' : 'Exact', name: name.toLowerCase(), value };
};

interface LocatedRule {
  readonly fieldPath: string;
  readonly pointer: string;
  readonly destination: KumaDestination;
  readonly rule: KumaRule;
}

/** Lists the rules of all destinations in `spec.to`, each with its location. Returns null if the spec is malformed. */
const listPolicyRulesWithPaths = (object: KubeObject): readonly LocatedRule[] | null => {
  const { to: destinations = [] } = getMeshRouteSpec(object);
  if (!Array.isArray(destinations)) return null;
  const locatedRules: LocatedRule[] = [];
  for (const [destinationIndex, entry] of destinations.entries()) {
    const destination: KumaDestination = asRecord(entry);
    const rules = destination.rules ?? [];
    if (!Array.isArray(rules)) return null;
    for (const [ruleIndex, rule] of rules.entries()) {
      locatedRules.push({
        fieldPath: `spec.to[${destinationIndex}].rules[${ruleIndex}]`,
        pointer: `/spec/to/${destinationIndex}/rules/${ruleIndex}`,
        destination,
        rule: asRecord(rule),
      });
    }
  }
  return locatedRules;
};

const listBackendRefs = (rule: KumaRule): readonly KumaBackendRef[] => rule.default?.backendRefs ?? [];

const listActiveRefsToService = (rule: KumaRule, service: string, namespace: string): readonly KumaBackendRef[] =>
  listBackendRefs(rule).filter((backendRef) => {
    const serviceRef = resolveMeshServiceRef(backendRef, namespace);
    return serviceRef?.name === service && serviceRef.namespace === namespace && backendRef.weight !== 0;
  });

const buildPreviewRule = (
  rule: KumaRule,
  backendRefs: readonly KumaBackendRef[],
  condition: KumaHeaderMatch,
): KumaRule => ({
  ...rule,
  matches: (rule.matches ?? []).map((match) => ({ ...match, headers: [...(match.headers ?? []), condition] })),
  default: { ...rule.default, backendRefs: backendRefs.map(({ weight: _weight, ...backendRef }) => backendRef) },
});

const hasHeaderMatch = (rule: KumaRule, header: KumaHeaderMatch): boolean =>
  (rule.matches ?? []).some(({ headers }) => headers?.some(({ name }) => name === header.name));

/** Returns true if the preview copy of a stable rule would take requests from one of the other rules. */
const wouldPreviewOverrideRule = (stableRules: readonly KumaRule[], otherRules: readonly KumaRule[]): boolean => {
  const stableMatches = listRuleMatches(stableRules.map(asRecord));
  return listRuleMatches(otherRules.map(asRecord)).some((match) =>
    stableMatches.some((stableMatch) => wouldPreviewOverrideMatch(match, stableMatch, false)),
  );
};

/** Returns true for a label that Kuma generates itself. Only `kuma.io/mesh` is set by the user. */
const isKumaGeneratedLabel = (key: string): boolean => /^(k8s\.)?kuma\.io\//.test(key) && key !== 'kuma.io/mesh';

/**
 * The preview is a separate policy. Kuma merges the rules of all policies for a destination, and ranks them as the
 * Gateway API does: by path, method, number of headers, and then number of query parameters.
 * https://github.com/kumahq/kuma at v2.14.3 (pkg/plugins/policies/meshhttproute: plugin/v1alpha1/listeners.go,
 * prepareRoutes; api/v1alpha1/compare.go, CompareMatch)
 */
const previewRoute: PreviewRouteAdapter = {
  // A regex becomes Envoy's full RE2 match (pkg/plugins/policies/meshhttproute/xds).
  supportedPatternTypes: ['prefix', 'regex'],
  handlesKind: ({ kind }) => kind === 'MeshHTTPRoute',
  buildPreviewRoute: (object, service, headerRouting) => {
    const namespace = object.metadata.namespace ?? '';
    const condition = buildKumaPreviewHeaderMatch(headerRouting);
    const spec = getMeshRouteSpec(object);
    const routesToStable = (rule: KumaRule): boolean => listActiveRefsToService(rule, service, namespace).length > 0;

    const previewDestinations: KumaDestination[] = [];
    for (const destination of spec.to ?? []) {
      const rules = destination.rules ?? [];
      const stableRules = rules.filter(routesToStable);
      const otherRules = rules.filter((rule) => !routesToStable(rule));
      if (stableRules.length === 0) continue;
      if (stableRules.some((rule) => hasHeaderMatch(rule, condition)))
        return problem(`its rules already match on the header ${condition.name}`);
      if (wouldPreviewOverrideRule(stableRules, otherRules)) return problem(OVERLAPPING_RULE_REASON);
      const previewRules = stableRules.map((rule) =>
        buildPreviewRule(rule, listActiveRefsToService(rule, service, namespace), condition),
      );
      previewDestinations.push({ ...destination, rules: previewRules });
    }
    if (previewDestinations.length === 0) return problem(`no rule routes to Service ${service}`);

    const labels = Object.entries(buildLabelsForCanaryObject(object)).filter(([key]) => !isKumaGeneratedLabel(key));
    return ok({
      labels: Object.fromEntries(labels),
      fields: { spec: cloneWith({ ...spec, to: previewDestinations }) },
    });
  },
  listServiceFields: (copy) => {
    const fields: ServiceNameField[] = [];
    for (const { pointer: at, rule } of listPolicyRulesWithPaths(copy) ?? []) {
      for (const [index, backendRef] of listBackendRefs(rule).entries()) {
        const serviceRef = resolveMeshServiceRef(backendRef, copy.metadata.namespace ?? '');
        if (serviceRef === null) continue;
        const pointer = `${at}/default/backendRefs/${index}/${serviceRef.field}`;
        fields.push([pointer, serviceRef.name, serviceRef.valueForService]);
      }
    }
    return fields;
  },
};

const createKumaRouteKind = (kind: string, plural: string): SupportedRouteKind =>
  createRouteKind('kuma.io/v1alpha1', kind, plural);

const createKumaBackendRefParser =
  (namespace: string, serviceNames: ServiceNames) =>
  (backendRef: KumaBackendRef): BackendDescription => {
    const { weight: _weight, ...rest } = backendRef;
    const serviceRef = resolveMeshServiceRef(backendRef, namespace);
    const tagPort = SERVICE_TAG_PATTERN.exec(backendRef.name ?? '')?.[3];
    return {
      role: classifyBackend(serviceRef, serviceNames),
      name: serviceRef?.name ?? backendRef.name ?? backendRef.kind ?? '?',
      pairKey: toCanonicalJson([
        backendRef.port ?? null,
        backendRef.sectionName ?? null,
        tagPort ?? null,
        { ...backendRef.labels, [DISPLAY_NAME_LABEL]: null },
      ]),
      key: toCanonicalJson(rest),
      identityPointers: serviceRef === null ? ['/port'] : [`/${serviceRef.field}`, '/port'],
    };
  };

const parseKumaRouteRules: RouteAdapter['parseRules'] = (object, serviceNames) => {
  const locatedRules = listPolicyRulesWithPaths(object);
  if (locatedRules === null) return problem('spec.to is not a list of destinations with a list of rules each');
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  return parseRouteRules(locatedRules, ({ fieldPath, pointer, destination, rule }, index) => {
    const backends = parseBackendList(
      listBackendRefs(rule),
      `${pointer}/default/backendRefs`,
      createKumaBackendRefParser(namespace, serviceNames),
    );
    if (backends === null) return `${fieldPath}.default.backendRefs is not a list of backends with integer weights`;
    const matchKey = toCanonicalJson([destination.targetRef, destination.hostnames, rule.matches]);
    return { index, fieldPath, matchKey, backends, form: null };
  });
};

const isRedirectRule = (rule: KumaRule): boolean =>
  (rule.default?.filters ?? []).some(({ type }) => type === 'RequestRedirect');

/**
 * Lists the Kuma rules that target stable's Service but have no backendRefs. They route to all of its ports, and have
 * no backend to copy for the canary.
 */
const listStableRulesWithoutBackendRefs = (object: KubeObject, serviceNames: ServiceNames): readonly LocatedRule[] =>
  (listPolicyRulesWithPaths(object) ?? []).filter(({ destination, rule }) => {
    if (listBackendRefs(rule).length > 0 || isRedirectRule(rule)) return false;
    const namespace = object.metadata.namespace ?? serviceNames.namespace;
    return classifyBackend(resolveMeshServiceRef(destination.targetRef, namespace), serviceNames) === 'stable';
  });

const checkRulesWithoutBackendRefs = (
  route: WeightedRoute,
  serviceNames: ServiceNames,
  report: ReportFinding,
): void => {
  for (const { fieldPath } of listStableRulesWithoutBackendRefs(route.object, serviceNames)) {
    const problem = `: ${fieldPath} has no backendRefs, so its traffic to Service ${serviceNames.service} cannot be weighted`;
    report('kuma-no-backend-refs', {
      ...aboutRoute(route, problem),
      advice: `Add \`backendRefs: [{ kind: MeshService, name: ${serviceNames.service}, namespace: ${serviceNames.namespace}, port: PORT }]\`.`,
    });
  }
};

/**
 * Rejects a MeshServiceSubset. Its tags select versions within one Service, so the Service alone does not identify
 * stable's pods.
 */
const checkMeshServiceSubsets = (route: WeightedRoute, serviceNames: ServiceNames, report: ReportFinding): void => {
  const isSubsetOfStable = (backendRef: KumaBackendRef): boolean => {
    if (backendRef.kind !== 'MeshServiceSubset') return false;
    const serviceRef = resolveMeshServiceRef({ ...backendRef, kind: 'MeshService' }, route.ref.namespace);
    return classifyBackend(serviceRef, serviceNames) === 'stable';
  };
  for (const { rule, fieldPath } of listPolicyRulesWithPaths(route.object) ?? []) {
    if (!listBackendRefs(rule).some(isSubsetOfStable)) continue;
    const problem = `: ${fieldPath} splits Service ${serviceNames.service} by tags (MeshServiceSubset), which Kuma 3.0 rejects`;
    report('kuma-subset', {
      ...aboutRoute(route, problem),
      advice: 'Reference the whole Service with `kind: MeshService`.',
    });
  }
};

const checkKumaRoute: RouteCheck = (route, serviceNames, isRolloutStarted, report) => {
  const { object, ref } = route;
  const { labels = {} } = object.metadata;
  // In a multi-zone mesh, a zone gets copies of global policies and reverts any change to them:
  // https://kuma.io/docs/latest/production/deployment/multi-zone/
  if (labels['kuma.io/origin'] === 'global') {
    const text = ' is synced from the global control plane (label kuma.io/origin), which would revert any change';
    report('route-owned-by-controller', {
      ...aboutRoute(route, text),
      advice: `Create a ${ref.kind} in this zone, in namespace ${serviceNames.namespace}.`,
    });
    return;
  }
  if (isRolloutStarted) return;

  checkRulesWithoutBackendRefs(route, serviceNames, report);
  checkMeshServiceSubsets(route, serviceNames, report);
  const targetKind = getMeshRouteSpec(object).targetRef?.kind ?? 'Mesh';
  if (targetKind !== 'Mesh') {
    const text = ' applies only to some proxies (spec.targetRef). Other callers stay on stable';
    report('route-partial-split', aboutRoute(route, text));
  }
  // A consumer policy applies only to callers in its own namespace:
  // https://kuma.io/docs/latest/policies/introduction/#producer-consumer-model
  if (labels['kuma.io/policy-role'] === 'consumer') {
    const text = ' is a consumer policy. Callers in other namespaces stay on stable';
    report('route-partial-split', aboutRoute(route, text));
  }
  if (ref.kind === 'MeshTCPRoute') reportSplitsConnections(route, report);
};

/**
 * Kuma's weights are relative, range from 0 to 4294967295, and default to 1:
 * https://kuma.io/docs/latest/policies/meshhttproute/
 */
const createKumaRouteAdapter = (kind: SupportedRouteKind): RouteAdapter => ({
  kind,
  // Envoy rejects a route whose weights add up to more than 4294967295. With each weight capped at 100,000,000, even
  // dozens of backends stay below that.
  weightLimits: { relative: { maxWeight: 100_000_000, weightTotal: 1000 }, maxBackends: null },
  allowsZeroWeight: true,
  parseRules: parseKumaRouteRules,
  routesOutsideRules: (object, serviceNames) =>
    listStableRulesWithoutBackendRefs(object, serviceNames).length > 0 || null,
  insertCanaryBackend: (_rule, stable, { canary }, { namespace, canaryService }) => {
    const serviceRef = resolveMeshServiceRef(stable.fields, namespace);
    const entry: Record<string, unknown> = { ...stable.fields };
    if (serviceRef !== null && canaryService !== null) {
      entry[serviceRef.field] = serviceRef.valueForService(canaryService);
    }
    return [insertAfterBackend(stable, cloneWith(entry, { weight: canary }))];
  },
  removeBackend: buildBackendRemoval,
  pointBackendAtStable: ({ pointer, fields }, { namespace, service }) => {
    const serviceRef = resolveMeshServiceRef(fields, namespace);
    if (serviceRef === null || service === null) return [];
    return [JsonPatch.add(`${pointer}/${serviceRef.field}`, serviceRef.valueForService(service))];
  },
  check: checkKumaRoute,
  listWrittenFields: ({ fieldPath }, { service, canaryService }, isScaled) => {
    const list = `${fieldPath}.default.backendRefs`;
    return [`${list}[${canaryService}]`, isScaled ? `${list}[].weight` : `${list}[${service}].weight`];
  },
});

const kumaWeightedRouter = createWeightedRouter({
  name: 'kuma',
  title: 'Kuma and Kong Mesh: MeshHTTPRoute and MeshTCPRoute',
  dataPlanes: [KUMA_DATA_PLANE],
  adapters: [
    createKumaRouteKind('MeshHTTPRoute', 'meshhttproutes'),
    createKumaRouteKind('MeshTCPRoute', 'meshtcproutes'),
  ].map(createKumaRouteAdapter),
  // A Kuma policy has no status for the proxies. Confirming a weight would need the DataplaneInsights of all callers.
  verificationLevel: 'V0',
  settleMs: 15_000,
  writtenFields: [
    '`spec.to[].rules[].default.backendRefs[].weight`',
    'an entry of `spec.to[].rules[].default.backendRefs` for the canary',
  ],
});

/**
 * The router for Kuma and Kong Mesh, which sets weights in their route policies. Kuma generates the canary's
 * MeshService from its Service.
 */
export const kumaRouter: TrafficRouter = withPreviewRoutes(kumaWeightedRouter, [previewRoute]);
