import type { RouteKind, TrafficRouter } from '../ports/traffic-router.ts';
import { canonical, type Fields, fieldsOf, textOf } from '../util/shape.ts';
import { ok, problem } from '../util/units.ts';
import { routeFinding } from './base/findings.ts';
import type { Dialect, Rule, Sides } from './base/weighted/dialect.ts';
import { type Described, NONE_IF_ABSENT, namedEntries, readEntries, roleOf } from './base/weighted/entries.ts';
import { weightedRouter } from './base/weighted/router.ts';

/** TrafficSplit v1alpha1 is not supported, because it writes weights as quantities such as `500m`. */
const TRAFFIC_SPLIT: RouteKind = {
  apiVersion: 'split.smi-spec.io/v1alpha4',
  kind: 'TrafficSplit',
  plural: 'trafficsplits',
  aliases: ['trafficsplit', 'trafficsplits'],
  versions: ['v1alpha4', 'v1alpha3', 'v1alpha2'],
};

/** A TrafficSplit's backends are Services in its own namespace. */
const createTrafficSplitBackendParser =
  (namespace: string, serviceNames: Sides) =>
  (entry: Fields): Described | null => {
    const name = textOf(entry['service']);
    if (name === null) return null;
    return { role: roleOf({ name, namespace }, serviceNames), name, pair: '', key: name, identity: ['/service'] };
  };

const parseTrafficSplitRules: Dialect['rules'] = (object, serviceNames) => {
  const { service, matches, backends: list } = fieldsOf(object['spec']);
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  const backends = readEntries(
    list ?? [],
    '/spec/backends',
    createTrafficSplitBackendParser(namespace, serviceNames),
    NONE_IF_ABSENT,
  );
  if (backends === null) return problem('spec.backends is not a list of Services with integer weights');
  if (backends.filter(({ role }) => role === 'stable').length > 1)
    return problem(`spec.backends lists Service ${serviceNames.service} more than once`);
  const rule: Rule = { index: 0, text: 'spec', signature: canonical([service, matches]), backends, form: null };
  return ok([rule]);
};

const checkTrafficSplit: NonNullable<Dialect['check']> = (route, { service }, isRolloutStarted) => {
  const { service: rootService, matches } = fieldsOf(route.object['spec']);
  if (isRolloutStarted) return [];
  return [
    routeFinding(
      'router-end-of-life',
      route,
      ': SMI was archived in October 2023, and no maintained mesh supports TrafficSplit without an extension',
      'Move to the Gateway API: an HTTPRoute whose parent is the Service (Linkerd, Istio ambient).',
    ),
    ...(rootService === service
      ? [
          routeFinding(
            'smi-root-is-backend',
            route,
            `: Service ${service} is both the root service and a backend. Linkerd supports this, but other meshes may not`,
            'If requests loop, set `spec.service` to a separate root Service.',
          ),
        ]
      : []),
    ...(Array.isArray(matches) && matches.length > 0
      ? [
          routeFinding(
            'route-partial-split',
            route,
            ': only requests selected by its `matches` are split',
            'All other requests go to the pods of `spec.service`.',
          ),
        ]
      : []),
  ];
};

/**
 * TrafficSplit weights are relative integers. The specification does not define what happens if all of them are 0.
 * https://github.com/servicemeshinterface/smi-spec/blob/main/apis/traffic-split/v1alpha4/traffic-split.md
 */
const trafficSplitAdapter: Dialect = {
  kind: TRAFFIC_SPLIT,
  limits: { relative: { largest: 1_000_000, parts: 1000 }, maxBackends: null },
  zeroWeightEntry: true,
  noneIfAbsent: true,
  rules: parseTrafficSplitRules,
  ...namedEntries('service', () => 'spec.backends'),
  check: checkTrafficSplit,
};

/**
 * The router for SMI TrafficSplits. It works where an SMI mesh still runs, and warns that the specification is
 * archived.
 */
export const smi: TrafficRouter = weightedRouter({
  name: 'smi',
  title: 'SMI TrafficSplit (archived)',
  dialects: [trafficSplitAdapter],
  // A TrafficSplit has no status that could confirm a weight.
  rung: 'V0',
  settleMs: 10_000,
  writes: ['`spec.backends[].weight`', 'an entry of `spec.backends` for the canary'],
});
