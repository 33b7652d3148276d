import type { Finding } from '../../findings/finding.ts';
import { refText } from '../../kube/objects/objects.ts';
import type { Verification } from '../../rollout/model/traffic.ts';
import { someOf } from '../../util/nearest.ts';
import { type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { routeFinding } from '../base/findings.ts';
import { shortened } from '../base/status.ts';
import type { Dialect, Route, Rule, Sides } from '../base/weighted/dialect.ts';
import { hasStable, ofRole } from '../base/weighted/rules.ts';
import { destinationOf, isOfOthers, mirrorsOf, roleOfHost } from './destinations.ts';

/** `observedGeneration` is a number for Kubernetes, and a 64-bit one, which is a string, in Istio's JSON. */
const observedIn = (status: Fields): number => Number(status['observedGeneration'] ?? Number.NaN);

/**
 * What istiod's analysis says of this very generation, by code. It is off by default, writes nothing about what is in order,
 * and is a moment behind. https://istio.io/latest/docs/reference/config/analysis/
 */
const analysisErrors = ({ object }: Pick<Route, 'object'>): readonly string[] => {
  const status = fieldsOf(object['status']);
  if (observedIn(status) !== object.metadata.generation) return [];
  const codes = listOf(status['validationMessages']).flatMap((message) => {
    const { type, level } = fieldsOf(message);
    const code = textOf(fieldsOf(type)['code']);
    return code !== null && /^IST\d{4}$/.test(code) && textOf(level)?.toUpperCase() === 'ERROR' ? [code] : [];
  });
  return [...new Set(codes)];
};

/** The schema of the object is wrong: istiod does not use it (SchemaValidationError). */
const UNUSABLE = 'IST0106';

/**
 * Only what makes istiod drop the object is a no. IST0101, a host that is not known, may be about another rule, and is said
 * of the canary's Service too until istiod has seen it.
 */
export const analysis = (route: Route): Verification | null =>
  analysisErrors(route).includes(UNUSABLE)
    ? {
        kind: 'refused',
        code: 'route-not-accepted',
        reason: `istiod does not accept ${refText(route.ref)}: ${UNUSABLE}`,
      }
    : null;

const bounded = (text: string): string => shortened(text, 100);

const fieldsAt = (route: Route, { text }: Rule): Fields => {
  const [, section = '', index = ''] = /^spec\.(\w+)\[(\d+)\]$/.exec(text) ?? [];
  return fieldsOf(listOf(fieldsOf(route.object['spec'])[section])[Number(index)]);
};

// --- what is refused ------------------------------------------------------------

/** Rules that another VirtualService of the name has: its weights are there. */
const delegated = (route: Route, sides: Sides): readonly Finding[] =>
  route.rules.flatMap((rule) => {
    const { delegate } = fieldsAt(route, rule);
    if (!isFields(delegate)) return [];
    const name = bounded(textOf(delegate['name']) ?? '?');
    const namespace = bounded(textOf(delegate['namespace']) || route.ref.namespace);
    const what = `${rule.text} is delegated to VirtualService ${namespace}/${name}`;
    const advice =
      namespace === sides.namespace
        ? `If that one leads to Service ${sides.service}, name it in \`route\`: \`virtualservice/${name}\`.`
        : `The weights are in namespace ${namespace}: release from there, or move the delegate into namespace ${sides.namespace}.`;
    return route.rules.some(hasStable)
      ? [
          routeFinding(
            'istio-delegate',
            route,
            `: ${what}, which has its own weights: they are not written unless it is named too`,
            advice,
            { severity: 'warning' },
          ),
        ]
      : [routeFinding('istio-delegate', route, `: ${what}: the weights are there`, advice)];
  });

/** Envoy refuses them, and all other routes of the same push: measured on istiod and Envoy. */
const frozen = (route: Route): readonly Finding[] =>
  route.rules
    .filter(({ backends }) => backends.length > 1 && backends.every(({ weight }) => weight === 0))
    .map(({ text }) =>
      routeFinding(
        'istio-zero-weights',
        route,
        `: ${text} has several destinations and no weight above 0: proxies refuse it, and with it every change of their routes`,
        'Give one of them a weight.',
      ),
    );

const subsetsOf = (rule: Rule): readonly (string | null)[] => [
  ...new Set(ofRole(rule, 'stable').map(({ fields }) => destinationOf(fields)?.subset ?? null)),
];

const ambiguous = (route: Route, rule: Rule, { service }: Sides): readonly Finding[] => {
  const subsets = subsetsOf(rule);
  if (subsets.length < 2) return [];
  const names = subsets.slice(0, 5).map((subset) => bounded(subset ?? 'none'));
  return [
    routeFinding(
      'istio-several-subsets',
      route,
      `: ${rule.text} splits the requests of Service ${service} between its subsets (${names.join(', ')}): which of them runs the stable version cannot be told`,
      'Give one of them all of the weight for the time of the release, or give the pods of the other a Service of their own.',
    ),
  ];
};

/** What reaches the pods of others too is not stable's traffic. Previews and mirrors go by the host, and would take theirs. */
const shared = (route: Route, rule: Rule, sides: Sides): readonly Finding[] => {
  const { subsets, service } = sides;
  if (subsets === undefined) return [];
  if (subsetsOf(rule).some((subset) => subset === null || !subsets.own.includes(subset)))
    return [
      routeFinding(
        'istio-shared-service',
        route,
        `: ${rule.text} leads to pods of Service ${service} that are not stable's alone`,
        `Give its destination \`subset: ${bounded(subsets.own[0] ?? '')}\`.`,
      ),
    ];
  const other = rule.backends.find(({ fields, weight }) => {
    const { host = '', subset = null } = destinationOf(fields) ?? {};
    return weight > 0 && roleOfHost(host, route.ref.namespace, sides) === 'stable' && isOfOthers(subset, sides);
  });
  return other === undefined || (sides.preview === undefined && sides.mirrors === undefined)
    ? []
    : [
        routeFinding(
          'istio-shared-service',
          route,
          `: ${rule.text} leads to ${other.name}, whose requests \`preview\`, \`match\` and \`mirror\` cannot tell from stable's`,
          'Release by weights alone, or give these pods a Service of their own.',
        ),
      ];
};

/** The Service is named, so that "no rule leads to it" would send people to look for what is there. */
const passedOver = (route: Route, sides: Sides): readonly Finding[] => {
  const backends = route.rules.flatMap((rule) => rule.backends);
  const others = backends.flatMap(({ fields }) => {
    const { host = '', subset = null } = destinationOf(fields) ?? {};
    return roleOfHost(host, route.ref.namespace, sides) === 'stable' && isOfOthers(subset, sides) ? [subset ?? ''] : [];
  });
  const [own] = sides.subsets?.own ?? [];
  if (own === undefined || others.length === 0 || backends.some(({ role }) => role !== 'foreign')) return [];
  return [
    routeFinding(
      'istio-subset-unrouted',
      route,
      ` sends stable nothing: its pods are the subset ${bounded(own)} of Service ${sides.service}, and the rules lead only to ${someOf([...new Set(others)].map(bounded))}`,
      `Name the Deployment that has these requests with \`deployment\`, or first let a rule lead to \`subset: ${bounded(own)}\`.`,
    ),
  ];
};

/** Copies of requests are counted by the version that gets them. */
const mirrored = (route: Route, rule: Rule, sides: Sides): readonly Finding[] => {
  const roles = mirrorsOf(fieldsAt(route, rule)).map(({ host }) => roleOfHost(host, route.ref.namespace, sides));
  return [
    ...(roles.includes('canary')
      ? [
          routeFinding(
            'istio-existing-mirror',
            route,
            `: ${rule.text} mirrors requests to Service ${sides.canaryService}: they would count as the canary's`,
            'Remove the mirror.',
          ),
        ]
      : []),
    ...(roles.includes('stable')
      ? [
          routeFinding(
            'istio-existing-mirror',
            route,
            `: ${rule.text} mirrors requests to Service ${sides.service}: they stay with stable, and count among its requests`,
            null,
            { severity: 'warning' },
          ),
        ]
      : []),
  ];
};

// --- what surprises -------------------------------------------------------------

/** A host with a dot is whole for istiod: it completes `checkout` alone (pilot/pkg/model, ResolveShortnameToFQDN). */
const halfNamed = (route: Route, rule: Rule): readonly Finding[] => {
  const hosts = ofRole(rule, 'stable').flatMap(({ fields }) => destinationOf(fields)?.host ?? []);
  return hosts
    .filter((host) => [2, 3].includes(host.split('.').length))
    .map((host) => {
      const [name = ''] = host.split('.');
      const advice = `Write \`${name}\`, or the whole name such as \`${name}.NAMESPACE.svc.cluster.local\`.`;
      return routeFinding(
        'istio-partial-host',
        route,
        `: ${rule.text} names the host ${bounded(host)}, which istiod takes for a whole name: it may know no such host`,
        advice,
      );
    });
};

const surprising = (route: Route, rule: Rule): readonly Finding[] => {
  const { fault } = fieldsAt(route, rule);
  return [
    ...halfNamed(route, rule),
    ...(fault === undefined
      ? []
      : [
          routeFinding(
            'istio-fault-injection',
            route,
            `: ${rule.text} injects faults: where the proxies count, they are failures of both versions`,
          ),
        ]),
    ...(rule.text.startsWith('spec.http')
      ? []
      : [
          routeFinding(
            'route-splits-connections',
            route,
            `: ${rule.text} splits connections: those that are open stay with the version that they are with`,
          ),
        ]),
  ];
};

const analysed = (route: Route): readonly Finding[] => {
  const codes = analysisErrors(route);
  if (codes.length === 0) return [];
  return [
    routeFinding(
      'route-not-accepted',
      route,
      `: istiod finds errors in it: ${codes.slice(0, 5).join(', ')}`,
      '`istioctl analyze` tells what they are about.',
      { severity: codes.includes(UNUSABLE) ? 'error' : 'warning' },
    ),
  ];
};

/** What istiod says of the object, and what its rules mean for the split. */
export const checkVirtualService: NonNullable<Dialect['check']> = (route, sides, claimed) => {
  const always = [...frozen(route), ...analysed(route)];
  if (claimed) return always;
  return [
    ...always,
    ...delegated(route, sides),
    ...route.rules.flatMap((rule) => [...mirrored(route, rule, sides), ...shared(route, rule, sides)]),
    ...route.rules.filter(hasStable).flatMap((rule) => [...ambiguous(route, rule, sides), ...surprising(route, rule)]),
    ...passedOver(route, sides),
  ];
};
