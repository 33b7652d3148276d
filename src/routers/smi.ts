import type { RouteKind, TrafficRouter } from '../ports/traffic-router.ts';
import { canonical, type Fields, fieldsOf, textOf } from '../util/shape.ts';
import { ok, problem } from '../util/units.ts';
import { routeFinding } from './base/findings.ts';
import type { Dialect, Rule, Sides } from './base/weighted/dialect.ts';
import { type Described, NONE_IF_ABSENT, namedEntries, readEntries, roleOf } from './base/weighted/entries.ts';
import { weightedRouter } from './base/weighted/router.ts';

/** v1alpha1 writes weights as quantities (`500m`) and is left out. */
const KIND: RouteKind = {
  apiVersion: 'split.smi-spec.io/v1alpha4',
  kind: 'TrafficSplit',
  plural: 'trafficsplits',
  aliases: ['trafficsplit', 'trafficsplits'],
  versions: ['v1alpha4', 'v1alpha3', 'v1alpha2'],
};

/** Backends are names of Services in the split's own namespace. */
const describe =
  (namespace: string, sides: Sides) =>
  (entry: Fields): Described | null => {
    const name = textOf(entry['service']);
    if (name === null) return null;
    return { role: roleOf({ name, namespace }, sides), name, pair: '', key: name, identity: ['/service'] };
  };

const rules: Dialect['rules'] = (object, sides) => {
  const { service, matches, backends: list } = fieldsOf(object['spec']);
  const namespace = object.metadata.namespace ?? sides.namespace;
  const backends = readEntries(list ?? [], '/spec/backends', describe(namespace, sides), NONE_IF_ABSENT);
  if (backends === null) return problem('spec.backends is not a list of Services with integer weights');
  if (backends.filter(({ role }) => role === 'stable').length > 1)
    return problem(`spec.backends lists Service ${sides.service} more than once`);
  const rule: Rule = { index: 0, text: 'spec', signature: canonical([service, matches]), backends, form: null };
  return ok([rule]);
};

const check: NonNullable<Dialect['check']> = (route, { service }, claimed) => {
  const { service: apex, matches } = fieldsOf(route.object['spec']);
  if (claimed) return [];
  return [
    routeFinding(
      'router-end-of-life',
      route,
      ': SMI was archived in October 2023, and no maintained mesh supports TrafficSplit without an extension',
      'Move to the Gateway API: an HTTPRoute whose parent is the Service (Linkerd, Istio ambient).',
    ),
    ...(apex === service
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
 * https://github.com/servicemeshinterface/smi-spec/blob/main/apis/traffic-split/v1alpha4/traffic-split.md
 * (weights are relative whole numbers; the specification says nothing about all of them being 0)
 */
const trafficSplit: Dialect = {
  kind: KIND,
  limits: { relative: { largest: 1_000_000, parts: 1000 }, maxBackends: null },
  zeroWeightEntry: true,
  noneIfAbsent: true,
  rules,
  ...namedEntries('service', () => 'spec.backends'),
  check,
};

/** SMI TrafficSplit. The specification and its meshes are archived: it works where one still runs, and says so. */
export const smi: TrafficRouter = weightedRouter({
  name: 'smi',
  title: 'SMI TrafficSplit (archived)',
  dialects: [trafficSplit],
  // TrafficSplit has no status.
  rung: 'V0',
  settleMs: 10_000,
  writes: ['`spec.backends[].weight`', 'an entry of `spec.backends` for the canary'],
});
