import type { RuleId } from '../../findings/catalog/index.ts';
import type { Finding } from '../../findings/finding.ts';
import { APART, differingSettings, isSamePort } from '../../kube/objects/traefik-balancers.ts';
import { type Fields, fieldsOf } from '../../util/shape.ts';
import { routeFinding, splitsConnections } from '../base/findings.ts';
import type { Backend, Dialect, Route, Rule } from '../base/weighted/dialect.ts';
import { ofRole } from '../base/weighted/rules.ts';

// Facts without a link are from github.com/traefik/traefik at v3.7.10, pkg/provider/kubernetes/crd/kubernetes_http.go.

const PAGE = 'docs/routers/traefik.md';

type Report = (rule: RuleId, text: string, advice: string) => Finding;

const warner =
  (route: Route): Report =>
  (rule, text, advice) =>
    routeFinding(rule, route, `: ${text}`, advice, { severity: 'warning' });

/** What users on stable would notice, and a user may judge otherwise. */
const refuser =
  (route: Route): Report =>
  (rule, text, advice) =>
    routeFinding(rule, route, `: ${text}`, advice, { allow: `${route.ref.kind}/${route.ref.name}` });

/**
 * Measured on 3.7.10, at every weight. With `nativeLB` the only server is the address of the Service itself. The option
 * stands in Traefik's own start, in a namespace that nobody here knows.
 */
const emptiness = (stables: readonly Backend[], warn: Report): readonly Finding[] =>
  stables.every(({ fields }) => fields['nativeLB'] === true)
    ? []
    : [
        warn(
          'traefik-empty-services',
          'while no pod of the canary is ready, Traefik answers 404 to everybody, unless it runs with `providers.kubernetesCRD.allowEmptyServices`, which cannot be seen from here',
          `The Helm chart sets that option, the program's own default is off: ${PAGE}.`,
        ),
      ];

/** What sends a client to the same pod each time, within one service. */
const holdOf = ({ sticky, strategy }: Fields): string | null => {
  if (fieldsOf(sticky)['cookie'] !== undefined) return 'sticky.cookie';
  return strategy === 'hrw' ? 'strategy hrw' : null;
};

/**
 * Of the balancer over both versions only `weighted.sticky` is a memory; below it, a cookie without a name is called after
 * the service, and one with a name is overwritten by whichever version answers (pkg/server/cookie,
 * pkg/server/service/loadbalancer/sticky.go).
 */
const scattered = ({ text }: Rule, stables: readonly Backend[], report: Report): readonly Finding[] => {
  const hold = stables.map(({ fields }) => holdOf(fields)).find((one) => one !== null) ?? null;
  return hold === null
    ? []
    : [
        report(
          'traefik-pod-affinity',
          `${text} holds each user on one pod by ${hold}, and nothing holds them on one version: beside the canary, requests of one user go to both, and may come back to another pod`,
          `Let a TraefikService with \`weighted.sticky.cookie\` hold them: ${PAGE} has one to paste.`,
        ),
      ];
};

/** The canary's Service has no node ports: Traefik calls its pods by their own addresses then. */
const outside = ({ text }: Rule, stables: readonly Backend[], report: Report): readonly Finding[] =>
  stables.some(({ fields }) => fields['nodePortLB'] === true)
    ? [
        report(
          'traefik-node-port',
          `${text} has nodePortLB, and the Service of the canary has no node ports: a Traefik outside the cluster could not reach it`,
          'Let Traefik run where it reaches the addresses of pods, or split by another route.',
        ),
      ]
    : [];

/** https://doc.traefik.io/traefik/reference/routing-configuration/http/load-balancing/service/#sticky-sessions */
const held = (canaryService: string, warn: Report): Finding =>
  warn(
    'route-version-affinity',
    'spec.weighted.sticky.cookie holds users on the version that they met first: a higher weight counts for new users only',
    `Whoever is on ${canaryService} leaves it when its entry goes, which a roll back does at once.`,
  );

/** Releases have lived with all of it: it is told. */
export const checkTraefikService: NonNullable<Dialect['check']> = (route, { canaryService }, claimed) => {
  const warn = warner(route);
  const { sticky } = fieldsOf(fieldsOf(route.object['spec'])['weighted']);
  const isHeld = fieldsOf(sticky)['cookie'] !== undefined;
  if (claimed || canaryService === null) return [];
  return route.rules.flatMap((rule) => {
    const stables = ofRole(rule, 'stable');
    if (stables.length === 0) return [];
    return [
      ...emptiness(stables, warn),
      ...(isHeld ? [held(canaryService, warn)] : scattered(rule, stables, warn)),
      ...outside(rule, stables, warn),
    ];
  });
};

// --- an IngressRoute's one service that becomes several --------------------------------

interface Reached {
  readonly rule: Rule;
  readonly backend: Backend;
}

/**
 * A service that is alone in its route is called after the route; one beside others after Service and port, however many
 * routes have it, and the last one's settings are those of all (fullServiceName).
 */
const merged = (route: Route, report: Report): readonly Finding[] => {
  const reached: readonly Reached[] = route.rules.flatMap((rule) =>
    ofRole(rule, 'stable').map((backend) => ({ rule, backend })),
  );
  return reached.flatMap((one, index) => {
    const before = reached.slice(0, index).find(({ backend }) => isSamePort(backend.fields, one.backend.fields));
    const isNew = [one, before].some((each) => each?.rule.backends.length === 1);
    const fields = before === undefined ? [] : differingSettings(before.backend.fields, one.backend.fields);
    if (before === undefined || !isNew || fields.length === 0) return [];
    return [
      report(
        'traefik-conflicting-settings',
        `${before.rule.text} and ${one.rule.text} reach Service ${one.backend.name} with another ${fields.join(', ')}: beside the canary, Traefik takes the settings of one of them for both`,
        APART,
      ),
    ];
  });
};

/** New to releases: what users on stable would notice is refused. */
export const checkIngressRoute: NonNullable<Dialect['check']> = (route, { canaryService }, claimed) => {
  const refuse = refuser(route);
  const all = route.rules.flatMap((rule) => ofRole(rule, 'stable'));
  if (claimed || canaryService === null || all.length === 0) return [];
  return [
    ...emptiness(all, warner(route)),
    ...route.rules.flatMap((rule) => {
      const stables = ofRole(rule, 'stable');
      return [...scattered(rule, stables, refuse), ...outside(rule, stables, refuse)];
    }),
    ...merged(route, refuse),
  ];
};

export const checkIngressRouteTcp: NonNullable<Dialect['check']> = (route, _sides, claimed) =>
  claimed
    ? []
    : [
        ...route.rules.flatMap((rule) => outside(rule, ofRole(rule, 'stable'), refuser(route))),
        splitsConnections(route),
      ];
