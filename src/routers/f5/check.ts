import type { Finding } from '../../findings/finding.ts';
import { refText } from '../../kube/objects/objects.ts';
import type { Verification } from '../../rollout/model/traffic.ts';
import { someOf } from '../../util/nearest.ts';
import { fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { routeFinding } from '../base/findings.ts';
import { complaint } from '../base/status.ts';
import type { Dialect, Route, Rule } from '../base/weighted/dialect.ts';
import { hasStable, ofRole } from '../base/weighted/rules.ts';
import { openedFindings, quoting } from './as-splits.ts';
import { canaryCookie, canaryUpstream, upstreamsOf, usedUpstreams } from './upstreams.ts';

/** `Valid`, `Warning` or `Invalid`, with what the controller says of it, cut: it quotes what others wrote. */
const stateOf = ({ object }: Pick<Route, 'object'>) => {
  const status = fieldsOf(object['status']);
  return { state: textOf(status['state']), reason: textOf(status['reason']), text: complaint(status) };
};

/** The state names no generation: it can refuse, but it cannot confirm. */
export const status: NonNullable<Dialect['status']> = (route): Verification | null => {
  const { state, text } = stateOf(route);
  return state === 'Invalid'
    ? { kind: 'refused', code: 'route-not-accepted', reason: `the controller refuses ${refText(route.ref)}: ${text}` }
    : null;
};

const acceptance = (route: Route, claimed: boolean): readonly Finding[] => {
  const { state, reason, text } = stateOf(route);
  const lacksHost = reason === 'NoVirtualServerFound';
  if (state === 'Invalid' || lacksHost) return [routeFinding('route-not-accepted', route, ` is not served: ${text}`)];
  if (state !== 'Warning' || claimed) return [];
  return [routeFinding('f5-controller-warning', route, ` has a warning of its controller: ${text}`)];
};

const upstreamFindings = (route: Route): readonly Finding[] => {
  const names = new Set(upstreamsOf(route.object).map(({ name }) => textOf(name)));
  return usedUpstreams(route).flatMap((upstream): readonly Finding[] => {
    const name = textOf(upstream['name']) ?? '';
    if (names.has(canaryUpstream(name)))
      return [
        routeFinding(
          'route-name-conflict',
          route,
          `: spec.upstreams has ${canaryUpstream(name)}, the name that the canary's upstream gets`,
          'Remove it, or give it another name: the rollout adds its own.',
        ),
      ];
    if (upstream['subselector'] !== undefined)
      return [
        routeFinding(
          'f5-subselector',
          route,
          `: the upstream ${name} takes a part of the Service's pods by subselector, and the canary's labels differ`,
          'Lead to a Service that selects these pods, without subselector.',
        ),
      ];
    const cookie = canaryCookie(upstream);
    if (cookie === null) return [];
    return [
      routeFinding(
        'route-pod-affinity',
        route,
        `: the sessionCookie of the upstream ${name} holds users on a pod, but not on a version: the weights choose that anew for each request. On stable they find their pod again: the canary has a cookie of its own, ${cookie}`,
        'What a session needs has to be there for both versions.',
      ),
    ];
  });
};

/** https://github.com/nginx/kubernetes-ingress/issues/10826 */
const dynamicReload = (route: Route, ours: readonly Rule[]): readonly Finding[] =>
  ours.length < 2
    ? []
    : [
        routeFinding(
          'f5-dynamic-reload',
          route,
          `: ${ours.length} of its rules lead to the Service; with \`-weight-changes-dynamic-reload\`, NGINX Plus may give a weight to the wrong one`,
          'Run the controller without that flag (nginx/kubernetes-ingress issue 10826).',
        ),
      ];

const severalEntries = (route: Route, rule: Rule): readonly Finding[] =>
  ofRole(rule, 'stable').length < 2
    ? []
    : [
        routeFinding(
          'f5-duplicate-splits',
          route,
          `: ${rule.text} has several splits for the Service, and all of them have to add up to 100`,
          'Lead to the Service once in each rule.',
        ),
      ];

/** A write that the controller refuses takes the whole host off: what could lead to one is refused here. */
/** `route` is `NAME` or `NAMESPACE/NAME` of a VirtualServerRoute. */
const delegation = (route: Route): readonly Finding[] => {
  const names = listOf(fieldsOf(route.object['spec'])['routes']).flatMap(
    (one) => textOf(fieldsOf(one)['route'])?.split('/').at(-1) ?? [],
  );
  if (names.length === 0) return [];
  return [
    routeFinding(
      'route-delegates',
      route,
      ' hands paths on to others, and its own routes do not lead to the Service',
      `Name the VirtualServerRoute that does: ${someOf(names.map((name) => `virtualserverroute/${name}`))}.`,
    ),
  ];
};

export const check: NonNullable<Dialect['check']> = (route, _sides, claimed) => {
  const ours = route.rules.filter(hasStable);
  return [
    ...acceptance(route, claimed),
    ...(claimed
      ? []
      : [
          ...(ours.length === 0 ? delegation(route) : []),
          ...upstreamFindings(route),
          ...dynamicReload(route, ours),
          ...openedFindings(route, ours),
          ...ours.flatMap((rule) => [...quoting(route, rule), ...severalEntries(route, rule)]),
        ]),
  ];
};
