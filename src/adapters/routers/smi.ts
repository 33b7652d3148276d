import type { KubeObject } from '../../base/kube/objects.ts';
import type { SupportedRouteKind, TrafficRouter } from '../../base/ports/traffic-router.ts';
import { asRecord, toCanonicalJson } from '../../base/util/shape.ts';
import { ok, problem } from '../../base/util/units.ts';
import { aboutRoute } from './base/findings.ts';
import type { RouteAdapter, RouteCheck, RouteRule, ServiceNames } from './base/weighted/adapter.ts';
import {
  type BackendDescription,
  classifyBackend,
  DEFAULT_WEIGHT_ZERO_UNLESS_ALONE,
  parseBackendList,
} from './base/weighted/entries.ts';
import { createWeightedRouter } from './base/weighted/router.ts';
import { createListWriters } from './base/weighted/write-backends.ts';
import { LINKERD_SMI_DATA_PLANE } from './data-planes/others.ts';

interface TrafficSplitBackend {
  readonly service?: string;
}

interface TrafficSplitSpec {
  /** The root Service, which clients call. */
  readonly service?: string;
  readonly matches?: readonly unknown[];
  readonly backends?: readonly TrafficSplitBackend[];
}

const getTrafficSplitSpec = (object: KubeObject): TrafficSplitSpec => asRecord(object['spec']);

/** TrafficSplit v1alpha1 is not supported, because it writes weights as quantities such as `500m`. */
const TRAFFIC_SPLIT: SupportedRouteKind = {
  apiVersion: 'split.smi-spec.io/v1alpha4',
  kind: 'TrafficSplit',
  plural: 'trafficsplits',
  aliases: ['trafficsplit', 'trafficsplits'],
  versions: ['v1alpha4', 'v1alpha3', 'v1alpha2'],
};

/** A TrafficSplit's backends are Services in its own namespace. */
const createTrafficSplitBackendParser =
  (namespace: string, serviceNames: ServiceNames) =>
  ({ service: name }: TrafficSplitBackend): BackendDescription | null => {
    if (name === undefined) return null;
    return {
      role: classifyBackend({ name, namespace }, serviceNames),
      name,
      service: { name, namespace, port: null },
      pairKey: '',
      key: name,
      identityPointers: ['/service'],
    };
  };

const parseTrafficSplitRules: RouteAdapter['parseRules'] = (object, serviceNames) => {
  const { service, matches, backends: list } = getTrafficSplitSpec(object);
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  const backends = parseBackendList(
    list ?? [],
    '/spec/backends',
    createTrafficSplitBackendParser(namespace, serviceNames),
    DEFAULT_WEIGHT_ZERO_UNLESS_ALONE,
  );
  if (backends === null) return problem('spec.backends is not a list of Services with integer weights');
  if (backends.filter(({ role }) => role === 'stable').length > 1)
    return problem(`spec.backends lists Service ${serviceNames.service} more than once`);
  const rule: RouteRule = {
    index: 0,
    fieldPath: 'spec',
    matchKey: toCanonicalJson([service, matches]),
    backends,
    form: null,
  };
  return ok([rule]);
};

const checkTrafficSplit: RouteCheck = (route, { service }, isRolloutStarted, report) => {
  if (isRolloutStarted) return;
  const { service: rootService, matches = [] } = getTrafficSplitSpec(route.object);
  const text = ': SMI was archived in October 2023, and no maintained mesh supports TrafficSplit without an extension';
  report('router-end-of-life', {
    ...aboutRoute(route, text),
    advice: 'Move to the Gateway API: an HTTPRoute whose parent is the Service (Linkerd, Istio ambient).',
  });
  if (rootService === service) {
    const text = `: Service ${service} is both the root service and a backend. Linkerd supports this, but other meshes may not`;
    report('smi-root-is-backend', {
      ...aboutRoute(route, text),
      advice: 'If requests loop, set `spec.service` to a separate root Service.',
    });
  }
  if (matches.length > 0)
    report('route-partial-split', {
      ...aboutRoute(route, ': only requests selected by its `matches` are split'),
      advice: 'All other requests go to the pods of `spec.service`.',
    });
};

/**
 * TrafficSplit weights are relative integers. The specification does not define what happens if all of them are 0.
 * https://github.com/servicemeshinterface/smi-spec/blob/main/apis/traffic-split/v1alpha4/traffic-split.md
 */
const trafficSplitAdapter: RouteAdapter = {
  kind: TRAFFIC_SPLIT,
  weightLimits: { relative: { maxWeight: 1_000_000, weightTotal: 1000 }, maxBackends: null },
  allowsZeroWeight: true,
  missingWeightIsZero: true,
  parseRules: parseTrafficSplitRules,
  ...createListWriters('service', () => 'spec.backends'),
  check: checkTrafficSplit,
};

/**
 * The router for SMI TrafficSplits. It works where an SMI mesh still runs, and warns that the specification is
 * archived.
 */
export const smiRouter: TrafficRouter = createWeightedRouter({
  name: 'smi',
  title: 'SMI TrafficSplit (archived)',
  dataPlanes: [LINKERD_SMI_DATA_PLANE],
  adapters: [trafficSplitAdapter],
  // A TrafficSplit has no status that could confirm a weight.
  verificationLevel: 'V0',
  settleMs: 10_000,
  writtenFields: ['`spec.backends[].weight`', 'an entry of `spec.backends` for the canary'],
});
