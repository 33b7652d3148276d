import { JsonPatch } from '../../../base/kube/json-patch.ts';
import { DEPLOYMENT } from '../../../base/kube/objects.ts';
import { createObjectRef } from '../../../base/kube/refs.ts';
import { parseServiceHost, replaceServiceInHost, toServiceBackend } from '../../../base/kube/service-host.ts';
import type { TrafficRouter } from '../../../base/ports/traffic-router.ts';
import { isRecord, toCanonicalJson } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { withTrafficMirroring } from '../base/mirror/router.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import { withStickySessions } from '../base/sticky/router.ts';
import { asObjectList } from '../base/typed-fields.ts';
import type { Backend, RouteAdapter, RouteRule, ServiceNames } from '../base/weighted/adapter.ts';
import {
  type BackendDescription,
  DEFAULT_WEIGHT_ZERO_UNLESS_ALONE,
  parseBackendList,
} from '../base/weighted/entries.ts';
import { createWeightedRouter } from '../base/weighted/router.ts';
import { listBackendsByRole } from '../base/weighted/rules.ts';
import { buildBackendRemoval, cloneWith, insertAfterBackend } from '../base/weighted/write-backends.ts';
import { ISTIO_DATA_PLANE } from '../data-planes/envoy.ts';
import { checkAmbientMode } from './ambient.ts';
import { checkIstioVirtualService, verifyIstiodAnalysis } from './check.ts';
import { buildCanaryDestination, classifyHost, findStableSubsets, parseIstioDestination } from './destinations.ts';
import { istioMirrorAdapter } from './mirror.ts';
import { isIstioPreviewRule, istioPreviewAdapter } from './preview.ts';
import { createVirtualServiceStickyAdapter } from './sticky.ts';
import {
  getVirtualServiceSpec,
  listVirtualServiceRules,
  type RouteDestination,
  RULE_SECTIONS,
} from './virtual-service.ts';

const createRouteDestinationParser = (
  entries: readonly RouteDestination[],
  namespace: string,
  serviceNames: ServiceNames,
): ((entry: RouteDestination) => BackendDescription | null) => {
  const subsets = findStableSubsets(entries, namespace, serviceNames);
  return (entry) => {
    const destination = parseIstioDestination(entry);
    if (destination === null) return null;
    const { host, port, subset } = destination;
    const role = classifyHost(host, namespace, serviceNames);
    const name = host.slice(0, 100);
    return {
      role: role === 'stable' && !subsets.has(subset) ? 'foreign' : role,
      name: subset === null ? name : `${name} (subset ${subset.slice(0, 63)})`,
      service: toServiceBackend(parseServiceHost(host, namespace), port),
      pairKey: String(port),
      key: toCanonicalJson([parseServiceHost(host, namespace) ?? host, port, subset]),
      identityPointers: ['/destination/host', '/destination/subset', '/destination/port/number'],
    };
  };
};

/**
 * The effective weight of an Istio rule's only destination when its weight is 0, because it still gets all traffic. The
 * value is far above the weights that the rollout normally writes, so that it is not mistaken for one.
 */
const SOLE_DESTINATION_WEIGHT = 1_000_000;

/** Istio sends all of a rule's traffic to its only destination, even at weight 0 (pilot/pkg/networking/core/route). */
const withSoleDestinationWeight = (backends: readonly Backend[]): readonly Backend[] =>
  backends.map((backend) =>
    backends.length === 1 && backend.weight === 0 ? { ...backend, weight: SOLE_DESTINATION_WEIGHT } : backend,
  );

const parseVirtualServiceRules: RouteAdapter['parseRules'] = (object, serviceNames) => {
  const spec = getVirtualServiceSpec(object);
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  const routeRules: RouteRule[] = [];
  for (const specField of RULE_SECTIONS) {
    const list = spec[specField] ?? [];
    if (!Array.isArray(list)) return problem(`spec.${specField} is not a list`);
    for (const [index, rule] of listVirtualServiceRules(object, specField).entries()) {
      if (isIstioPreviewRule(rule)) continue;
      const fieldPath = `spec.${specField}[${index}]`;
      // A rule that redirects, responds directly or delegates has no `route` field.
      const route = isRecord(list[index]) ? (rule.route ?? []) : null;
      const pointer = `/spec/${specField}/${index}/route`;
      const backends = parseBackendList(
        route,
        pointer,
        createRouteDestinationParser(asObjectList(rule.route), namespace, serviceNames),
        DEFAULT_WEIGHT_ZERO_UNLESS_ALONE,
      );
      if (backends === null)
        return problem(`${fieldPath}.route is not a list of destinations with non-negative integer weights`);
      routeRules.push({
        specField,
        index,
        fieldPath,
        matchKey: toCanonicalJson([specField, rule.name, rule.match]),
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
  weightLimits: { relative: { maxWeight: 1_000_000, weightTotal: 1000 }, maxBackends: null },
  // The canary can stay in the rule at weight 0, because Istio then gives Envoy only the other destination.
  allowsZeroWeight: true,
  parseRules: parseVirtualServiceRules,
  missingWeightIsZero: true,
  insertCanaryBackend: (_rule, stable, { canary }, serviceNames) => [
    insertAfterBackend(
      stable,
      cloneWith(stable.fields, {
        destination: cloneWith(buildCanaryDestination(stable.fields, serviceNames)),
        weight: canary,
      }),
    ),
  ],
  removeBackend: buildBackendRemoval,
  pointBackendAtStable: ({ pointer, fields }, { service, subsets }) => {
    const { host, subset } = parseIstioDestination(fields) ?? {};
    if (service === null || host === undefined) return [];
    const operations = [JsonPatch.add(`${pointer}/destination/host`, replaceServiceInHost(host, service))];
    const stableSubset = subsets?.stableOnly[0];
    if (subset === null && stableSubset !== undefined)
      operations.push(JsonPatch.add(`${pointer}/destination/subset`, stableSubset));
    return operations;
  },
  check: checkIstioVirtualService,
  readStatus: verifyIstiodAnalysis,
  listWrittenFields: (rule, { canaryService }, isScaled) => {
    const formatDestinationPath = (host: string): string => `${rule.fieldPath}.route[destination.host=${host}]`;
    const hosts = [
      ...new Set(listBackendsByRole(rule, 'stable').flatMap(({ fields }) => parseIstioDestination(fields)?.host ?? [])),
    ];
    const canaryPaths = hosts.map((host) => formatDestinationPath(replaceServiceInHost(host, canaryService ?? '')));
    if (isScaled) return [...canaryPaths, `${rule.fieldPath}.route[].weight`];
    return [...canaryPaths, ...hosts.map((host) => `${formatDestinationPath(host)}.weight`)];
  },
};

const istioWeightedRouter = createWeightedRouter({
  name: 'istio',
  title: 'Istio: VirtualService',
  dataPlanes: [ISTIO_DATA_PLANE],
  adapters: [virtualServiceAdapter],
  // A VirtualService has a status only if istiod's analysis is on, and that status does not cover the proxies.
  verificationLevel: 'V0',
  // Istiod pushes a change once the mesh has been quiet for 100 ms, or after 10s at most (PILOT_DEBOUNCE_AFTER, _MAX).
  // With few proxies, 0.1 to 0.7s was measured. Large meshes need seconds, and the `drain` input covers longer delays.
  settleMs: 5000,
  writtenFields: [
    '`spec.http[].route[].weight`, `spec.tls[].route[].weight`, `spec.tcp[].route[].weight`',
    'an entry of that `route` for the canary',
  ],
  listRelatedReads: (target) => [createObjectRef(DEPLOYMENT, target.namespace, target.deployment)],
  checkRelated: checkAmbientMode,
});

/** The router for Istio, which sets destination weights in VirtualServices. */
export const istioRouter: TrafficRouter = {
  ...withStickySessions(
    withPreviewRules(withTrafficMirroring(istioWeightedRouter, istioMirrorAdapter), istioPreviewAdapter),
    createVirtualServiceStickyAdapter(parseVirtualServiceRules),
  ),
  supportsSubsets: true,
};
