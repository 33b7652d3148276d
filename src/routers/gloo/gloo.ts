import { addAt, removeAt } from '../../kube/objects/json-patch.ts';
import type { TrafficRouter } from '../../ports/traffic-router.ts';
import { canonical, fieldsOf, isFields } from '../../util/shape.ts';
import { type Json, problem } from '../../util/units.ts';
import { routeKind } from '../base/kinds.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import type { Dialect } from '../base/weighted/dialect.ts';
import { addAfter, copyOf, readRules, removeEntry } from '../base/weighted/entries.ts';
import { weightedRouter } from '../base/weighted/router.ts';
import { checkOf, status } from './check.ts';
import { backendsIn, namedBy, routesIn, type Shape, UNDER } from './destinations.ts';
import { isPreviewRoute, previewRulesOf } from './preview.ts';

const rulesOf =
  (shape: Shape): Dialect['rules'] =>
  (object, sides) => {
    const where = ['spec', ...shape.path];
    const routes = routesIn(shape, object);
    if (!Array.isArray(routes)) return problem(`${where.join('.')} is not a list`);
    return readRules(routes, (route, index) => {
      if (isPreviewRoute(route)) return null;
      const text = `${where.join('.')}[${index}]`;
      const { routeAction, matchers, name } = fieldsOf(route);
      const action = fieldsOf(routeAction);
      const backends = backendsIn(action, `/${where.join('/')}/${index}/routeAction`, sides);
      if (backends === null)
        return `${text}.routeAction.multi.destinations is not a list of destinations with whole weights`;
      const form = isFields(action['single']) ? 'single' : null;
      return { index, text, signature: canonical([name, matchers]), backends, form };
    });
  };

const entryOf = (destination: Json, weight: number): Json => ({ destination, weight });

/** `multi` in place of `single`, or one more entry. */
const insert: Dialect['insert'] = (rule, stable, weights, sides) => {
  const destination = fieldsOf(stable.fields['destination']);
  const copied = namedBy(destination, sides)?.renamed(sides.canaryService ?? '') ?? {};
  if (rule.form === null)
    return [addAfter(stable, copyOf(stable.fields, { destination: copied, weight: weights.canary }))];
  const action = stable.at.slice(0, stable.at.lastIndexOf('/'));
  const destinations = [entryOf(copyOf(destination), weights.stable), entryOf(copied, weights.canary)];
  return [removeAt(stable.at), addAt(`${action}/multi`, { destinations })];
};

/** Back to `single`; where somebody has added a destination or options, the list stays, with the weights of both at stable. */
const close: NonNullable<Dialect['close']> = ({ backends }) => {
  const canaries = backends.filter(({ role }) => role === 'canary');
  const [stable, ...others] = backends.filter(({ role }) => role !== 'canary');
  if (stable?.role === 'stable' && others.length === 0 && stable.fields['options'] === undefined) {
    const action = stable.at.slice(0, stable.at.indexOf('/multi/'));
    return [removeAt(`${action}/multi`), addAt(`${action}/single`, copyOf(fieldsOf(stable.fields['destination'])))];
  }
  const [first] = backends.filter(({ role }) => role === 'stable');
  if (first === undefined) return null;
  const returned = canaries.reduce((sum, { weight }) => sum + weight, first.weight);
  return [
    ...(returned === first.weight ? [] : [addAt(first.weightAt, returned)]),
    ...[...canaries].reverse().map(({ at }) => removeAt(at)),
  ];
};

const rename: Dialect['rename'] = ({ at, fields }, sides) => {
  const renamed =
    sides.service === null ? null : namedBy(fieldsOf(fields['destination']), sides)?.renamed(sides.service);
  return renamed == null ? [] : [addAt(`${at}${UNDER}`, renamed)];
};

/** https://docs.solo.io/gloo-edge/latest/reference/api/ (WeightedDestination.weight: uint32; all of a route at 0 break the listener) */
const dialectOf = (shape: Shape): Dialect => ({
  kind: shape.kind,
  // Envoy refuses a route whose weights add up to more than 4294967295: dozens of these do not.
  limits: { relative: { largest: 100_000_000, parts: 1000 }, maxBackends: null },
  zeroWeightEntry: true,
  rules: rulesOf(shape),
  insert,
  opens: ({ form }) => form !== null,
  remove: removeEntry,
  close,
  rename,
  check: checkOf(shape),
  status,
  fields: ({ text, form }, { service, canaryService }, multiplied) => {
    if (form !== null) return [`${text}.routeAction.single`, `${text}.routeAction.multi`];
    const list = `${text}.routeAction.multi.destinations`;
    return [`${list}[${canaryService}]`, multiplied ? `${list}[].weight` : `${list}[${service}].weight`];
  },
});

const API_VERSION = 'gateway.solo.io/v1';
const SHAPES: readonly Shape[] = [
  { kind: routeKind(API_VERSION, 'RouteTable', 'routetables'), path: ['routes'] },
  {
    kind: routeKind(API_VERSION, 'VirtualService', 'virtualservices', ['gloovirtualservice', 'gloovirtualservices']),
    path: ['virtualHost', 'routes'],
  },
];

const router = weightedRouter({
  name: 'gloo',
  title: 'Gloo Edge: RouteTable and VirtualService of gateway.solo.io',
  dialects: SHAPES.map(dialectOf),
  // Its status names no generation, so an acceptance may be that of the version before.
  rung: 'V0',
  settleMs: 10_000,
  writes: [
    '`routeAction.multi.destinations[].weight`',
    'an entry of `routeAction.multi.destinations` for the canary; `multi` in place of `single`, and back',
  ],
});

/** Gloo Edge: the weights of destinations in its own kinds. */
export const gloo: TrafficRouter = withPreviewRules(router, previewRulesOf(SHAPES));
