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
 * Error codes from istiod's analysis of this generation. Analysis is off by default, reports only problems, and lags
 * slightly. https://istio.io/latest/docs/reference/config/analysis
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
        reason: `istiod rejected ${refText(route.ref)}: ${UNUSABLE}`,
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
    const word = `virtualservice/${namespace === sides.namespace ? '' : `${namespace}/`}${name}`;
    const advice = `If it routes to Service ${sides.service}, add \`${word}\` to \`route\`.`;
    return route.rules.some(hasStable)
      ? [
          routeFinding(
            'istio-delegate',
            route,
            `: ${what}, whose weights are updated only if it is also listed in \`route\``,
            advice,
            { severity: 'warning' },
          ),
        ]
      : [routeFinding('istio-delegate', route, `: ${what}, which has the weights`, advice)];
  });

/** Envoy refuses them, and all other routes of the same push: measured on istiod and Envoy. */
const frozen = (route: Route): readonly Finding[] =>
  route.rules
    .filter(({ backends }) => backends.length > 1 && backends.every(({ weight }) => weight === 0))
    .map(({ text }) =>
      routeFinding(
        'istio-zero-weights',
        route,
        `: ${text} has several destinations and none has a weight above 0. Proxies reject it, which blocks all their route updates`,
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
      `: ${rule.text} splits Service ${service} between several subsets (${names.join(', ')}), so the stable subset is ambiguous`,
      'Give one subset all of the weight during the rollout, or move the other pods to their own Service.',
    ),
  ];
};

/** Traffic that also reaches other pods is not stable's. Previews and mirrors match by host and would capture it. */
const shared = (route: Route, rule: Rule, sides: Sides): readonly Finding[] => {
  const { subsets, service } = sides;
  if (subsets === undefined) return [];
  if (subsetsOf(rule).some((subset) => subset === null || !subsets.own.includes(subset)))
    return [
      routeFinding(
        'istio-shared-service',
        route,
        `: ${rule.text} routes to pods of Service ${service} that are not all stable's`,
        `Set \`subset: ${bounded(subsets.own[0] ?? '')}\` on its destination.`,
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
          `: ${rule.text} routes to ${other.name}. \`preview\`, \`match\` and \`mirror\` cannot distinguish those requests from stable's`,
          'Use weights only, or give these pods their own Service.',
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
      ` sends no traffic to stable, the subset ${bounded(own)} of Service ${sides.service}. Its rules route only to ${someOf([...new Set(others)].map(bounded))}`,
      `Set \`deployment\` to the Deployment that gets the traffic, or route to \`subset: ${bounded(own)}\` first.`,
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
            `: ${rule.text} mirrors requests to Service ${sides.canaryService}. They would count in the canary's metrics`,
            'Remove the mirror.',
          ),
        ]
      : []),
    ...(roles.includes('stable')
      ? [
          routeFinding(
            'istio-existing-mirror',
            route,
            `: ${rule.text} mirrors requests to Service ${sides.service}. They stay on stable and count in its metrics`,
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
      const advice = `Use the short name \`${name}\` or the FQDN \`${name}.NAMESPACE.svc.cluster.local\`.`;
      return routeFinding(
        'istio-partial-host',
        route,
        `: ${rule.text} uses the host ${bounded(host)}, which istiod treats as an FQDN and may not resolve`,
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
            `: ${rule.text} injects faults. Proxy metrics count them as failures of both versions`,
          ),
        ]),
    ...(rule.text.startsWith('spec.http')
      ? []
      : [
          routeFinding(
            'route-splits-connections',
            route,
            `: ${rule.text} splits new connections only. Open connections stay on their current version`,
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
      `: istiod reports validation errors: ${codes.slice(0, 5).join(', ')}`,
      'Run `istioctl analyze` for details.',
      { severity: codes.includes(UNUSABLE) ? 'error' : 'warning' },
    ),
  ];
};

/** Checks istiod's analysis and the side effects of the rules. */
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
