import { addAt, type Operation, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { TrafficRouter } from '../../ports/traffic-router.ts';
import { canonical, type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import { routeKind } from '../base/kinds.ts';
import type { Backend, Dialect, Rule, Sides } from '../base/weighted/dialect.ts';
import { copyOf, type Described, type Listing, readEntries, roleOf } from '../base/weighted/entries.ts';
import { weightedRouter } from '../base/weighted/router.ts';
import { check, status } from './check.ts';

/** `route` alone is the name of the input, and Knative has a Route too. */
const KIND = routeKind('route.openshift.io/v1', 'Route', 'routes', ['openshiftroute', 'openshiftroutes']);

/** The API fills an absent weight in: https://docs.openshift.com/container-platform/latest/rest_api/network_apis/route-route-openshift-io-v1.html */
const HUNDRED_IF_ABSENT: Listing = { weight: 'weight', absent: () => 100 };

const describe =
  (namespace: string, sides: Sides) =>
  (entry: Fields): Described | null => {
    const name = textOf(entry['name']);
    if (name === null) return null;
    const isService = ['Service', '', null].includes(textOf(entry['kind']));
    const role = roleOf(isService ? { name, namespace } : null, sides);
    return { role, name, pair: '', key: name, identity: ['/name'] };
  };

const TO = '/spec/to';
const ALTERNATES = '/spec/alternateBackends';

const backendsOf = (spec: Fields, namespace: string, sides: Sides): readonly Backend[] | null => {
  const describeEntry = describe(namespace, sides);
  const to = readEntries([spec['to']], TO, describeEntry, HUNDRED_IF_ABSENT);
  const alternates = readEntries(spec['alternateBackends'] ?? [], ALTERNATES, describeEntry, HUNDRED_IF_ABSENT);
  if (to === null || alternates === null) return null;
  // `to` is no list: its entry is where the list would be.
  const first = to.map((backend) => {
    const inTo = (path: string): string => path.replace(`${TO}/0`, TO);
    const identity = backend.identity.map((test) => ({ ...test, path: inTo(test.path) }));
    return { ...backend, at: inTo(backend.at), weightAt: inTo(backend.weightAt), identity };
  });
  return [...first, ...alternates];
};

const rules: Dialect['rules'] = (object, sides) => {
  const spec = fieldsOf(object['spec']);
  const backends = backendsOf(spec, object.metadata.namespace ?? sides.namespace, sides);
  if (backends === null) return problem('spec.to and spec.alternateBackends do not name Services with whole weights');
  const rule: Rule = {
    index: 0,
    text: 'spec',
    signature: canonical([spec['host'], spec['path']]),
    backends,
    form: null,
  };
  // The router keeps one weight for each name, whatever the list says.
  const names = backends.map(({ name }) => name);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  return twice === undefined ? ok([rule]) : problem(`names Service ${twice} more than once`);
};

const insert: Dialect['insert'] = (_rule, stable, { canary }, { canaryService }, object) => {
  const entry = copyOf(stable.fields, { name: canaryService, weight: canary });
  return Array.isArray(fieldsOf(object['spec'])['alternateBackends'])
    ? [addAt(`${ALTERNATES}/-`, entry)]
    : [addAt(ALTERNATES, [entry])];
};

const isOnly = (object: KubeObject): boolean => listOf(fieldsOf(object['spec'])['alternateBackends']).length === 1;

/**
 * With the last alternate the list goes too: the API server keeps no empty one. A way back may be sent much later: it is
 * refused where somebody has added an alternate since, which would go with the list. Where somebody made the canary's entry
 * the first, which cannot go, stable's takes its place with the weight of both.
 */
const remove: Dialect['remove'] = ({ backends }, backend, object) => {
  const stable = backends.find(({ role }) => role === 'stable');
  const emptied = isOnly(object) ? [testOf(ALTERNATES, []), removeAt(ALTERNATES)] : [];
  const taken = (at: string): readonly Operation[] => [removeAt(at), ...emptied];
  if (backend.at !== TO) return taken(backend.at);
  if (stable === undefined) return [];
  return [addAt(TO, copyOf(stable.fields, { weight: stable.weight + backend.weight })), ...taken(stable.at)];
};

const openshiftRoute: Dialect = {
  kind: KIND,
  limits: { relative: { largest: 256, parts: 100 }, maxBackends: 4 },
  // A server of weight 0 keeps the clients that have its cookie; without an entry they go to stable at once.
  zeroWeightEntry: false,
  rules,
  insert,
  remove,
  rename: ({ at }, { service }) => (service === null ? [] : [addAt(`${at}/name`, service)]),
  check,
  status,
  fields: ({ backends }, { service, canaryService }, multiplied) => {
    const inTo = backends.some(({ role, at }) => role === 'stable' && at === TO);
    const own = inTo ? 'spec.to.weight' : `spec.alternateBackends[${service}].weight`;
    return [
      `spec.alternateBackends[${canaryService}]`,
      ...(multiplied ? ['spec.to.weight', 'spec.alternateBackends[].weight'] : [own]),
    ];
  },
};

/** OpenShift's Route, served by its HAProxy router. */
export const openshift: TrafficRouter = weightedRouter({
  name: 'openshift',
  title: 'OpenShift Route',
  dialects: [openshiftRoute],
  // `Admitted` has no generation: True says that the route is served, not that this weight is.
  rung: 'V0',
  // The router reloads at most every 5 s (RELOAD_INTERVAL), and there may be several.
  settleMs: 15_000,
  writes: [
    '`spec.to.weight`',
    '`spec.alternateBackends[].weight`',
    'an entry of `spec.alternateBackends` for the canary',
  ],
});
