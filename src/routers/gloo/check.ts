import type { Finding } from '../../findings/finding.ts';
import { finding } from '../../findings/finding.ts';
import { refText } from '../../kube/objects/objects.ts';
import type { Verification } from '../../rollout/model/traffic.ts';
import { countOf, type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { routeFinding, stickyFinding } from '../base/findings.ts';
import { shortened } from '../base/status.ts';
import type { Dialect, Route, Sides } from '../base/weighted/dialect.ts';
import { routesIn, type Shape } from './destinations.ts';

/** In words, or as the numbers of older versions (projects/gloo/api/v1, Status.State). */
const STATES: readonly string[] = ['Pending', 'Accepted', 'Rejected', 'Warning'];

/** Names of discovered Upstreams that are longer are cut and hashed (solo-kit, SanitizeNameV2). */
export const LONGEST_NAME = 63;

interface Reported {
  readonly state: string;
  readonly text: string;
}

/** One for each Gloo that reports, by its namespace. They carry no generation. */
const reportsOf = ({ object }: Pick<Route, 'object'>): readonly Reported[] =>
  Object.values(fieldsOf(fieldsOf(object['status'])['statuses'])).map((one) => {
    const { state, reason } = fieldsOf(one);
    const text = shortened(textOf(reason) ?? '');
    return { state: textOf(state) ?? STATES[countOf(state) ?? 0] ?? '?', text };
  });

const refusal = (route: Route, { state, text }: Reported): string =>
  `Gloo ${state === 'Rejected' ? 'rejects' : 'warns of'} ${refText(route.ref)}: ${text}`;

/** A warning from before could not be told from one of the canary. */
const complaintFinding = (route: Route, reported: Reported): Finding =>
  finding(
    'route-not-accepted',
    refText(route.ref),
    refusal(route, reported),
    'Mend what Gloo complains of, then release.',
  );

/** A warning is mostly an Upstream that discovery has not made yet. */
export const status = (route: Route): Verification | null => {
  const reports = reportsOf(route);
  const rejected = reports.find(({ state }) => state === 'Rejected');
  const warned = reports.find(({ state }) => state === 'Warning');
  if (rejected !== undefined) return { kind: 'refused', code: 'route-not-accepted', reason: refusal(route, rejected) };
  return warned === undefined
    ? null
    : { kind: 'pending', waitingFor: `Gloo to take ${refText(route.ref)} (${warned.text})`, taken: true };
};

const ended = finding(
  'router-end-of-life',
  'route',
  'the open source Gloo Gateway ends on 2026-12-31: its own kinds get no fixes after that',
  'Move the route to the Gateway API with kgateway: docs/routers/gateway-api.md.',
);

const upstreamsOf = (action: Fields): readonly string[] =>
  [action['single'], ...listOf(fieldsOf(action['multi'])['destinations']).map((one) => fieldsOf(one)['destination'])]
    .map((destination) => textOf(fieldsOf(fieldsOf(destination)['upstream'])['name']))
    .filter((name) => name !== null);

/** Routes that may lead to stable by another object: that is the one to name, or none that is written. */
const elsewhere = (shape: Shape, { object }: Route): readonly string[] =>
  listOf(routesIn(shape, object)).flatMap((route, index) => {
    const { delegateAction, routeAction } = fieldsOf(route);
    const text = `spec.${shape.path.join('.')}[${index}]`;
    if (isFields(delegateAction)) return [`${text} delegates to another RouteTable`];
    if (isFields(fieldsOf(routeAction)['upstreamGroup'])) return [`${text} leads to an UpstreamGroup`];
    return upstreamsOf(fieldsOf(routeAction)).map((name) => `${text} leads to Upstream ${name.slice(0, LONGEST_NAME)}`);
  });

const nameFindings = (route: Route, sides: Sides): readonly Finding[] =>
  route.rules.flatMap(({ text, backends }) =>
    backends
      .filter(({ role }) => role === 'stable')
      .flatMap(({ fields }) => {
        const upstream = fieldsOf(fieldsOf(fields['destination'])['upstream']);
        const port = /-([0-9]+)$/.exec(textOf(upstream['name']) ?? '')?.[1];
        const name = `${sides.namespace}-${sides.canaryService}-${port}`;
        if (port === undefined || name.length <= LONGEST_NAME) return [];
        const message = `: ${text} names an Upstream, and that of Service ${sides.canaryService} has a name too long to know`;
        const advice = 'Name the Service itself, with `kube: { ref: { name, namespace }, port }`.';
        return [routeFinding('gloo-upstream-name', route, message, advice)];
      }),
  );

const optionsOf = (shape: Shape, { object }: Route, index: number): Fields =>
  fieldsOf(fieldsOf(listOf(routesIn(shape, object))[index])['options']);

/** What a second destination means for users, and for the canary. */
const servingFindings = (shape: Shape, route: Route): readonly Finding[] =>
  route.rules.flatMap(({ index, text, backends }) => {
    const stables = backends.filter(({ role }) => role === 'stable');
    const subset = stables.find(({ fields }) => isFields(fieldsOf(fields['destination'])['subset']));
    return [
      ...(stables.length > 0 && isFields(optionsOf(shape, route, index)['lbHash'])
        ? [stickyFinding(route, `${text}.options.lbHash`)]
        : []),
      // translator/route_config.go, checkThatSubsetMatchesUpstream: else Gloo refuses the route.
      ...(subset === undefined
        ? []
        : [
            routeFinding(
              'gloo-subset',
              route,
              `: ${text} leads to a subset of the Service: the Upstream of the canary has subsets only where annotations of the Service make them`,
              'Lead to the whole Service: the versions are told apart by their Services.',
            ),
          ]),
    ];
  });

export const checkOf =
  (shape: Shape): NonNullable<Dialect['check']> =>
  (route, sides, claimed) => {
    const complaint = reportsOf(route).find(({ state }) => state === 'Rejected' || (state === 'Warning' && !claimed));
    const refused = complaint === undefined ? [] : [complaintFinding(route, complaint)];
    if (claimed) return refused;
    const leads = route.rules.some(({ backends }) => backends.some(({ role }) => role === 'stable'));
    const away = leads ? [] : elsewhere(shape, route).slice(0, 3);
    const advice = `Name the RouteTable that leads to Service ${sides.service} itself. UpstreamGroups, and Upstreams that discovery did not make, are not worked with: use \`kube\` destinations.`;
    return [
      ended,
      ...refused,
      ...nameFindings(route, sides),
      ...servingFindings(shape, route),
      ...away.map((text) => routeFinding('gloo-indirect-destination', route, `: ${text}`, advice)),
    ];
  };
