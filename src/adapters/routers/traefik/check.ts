// Checks Traefik routes for settings that a traffic split would affect.
import type { RuleId } from '../../../base/findings/catalog/index.ts';
import type { Finding } from '../../../base/findings/finding.ts';
import {
  BALANCER_CONFLICT_ADVICE,
  isSameTraefikPort,
  listDifferingBalancerSettings,
} from '../../../base/kube/objects/traefik-balancers.ts';
import { buildSplitsConnectionsFinding, createRouteFinding } from '../base/findings.ts';
import type { Backend, RouteAdapter, RouteRule, WeightedRoute } from '../base/weighted/adapter.ts';
import { hasStableBackend, listBackendsByRole } from '../base/weighted/rules.ts';
import { getTraefikServiceEntry, getTraefikServiceSpec, type TraefikServiceEntry } from './resources.ts';

// Unless a comment names another source, the Traefik behaviour described below is from github.com/traefik/traefik at
// v3.7.10, pkg/provider/kubernetes/crd/kubernetes_http.go.

const DOCS_PAGE = 'docs/routers/traefik.md';

type FindingFactory = (rule: RuleId, text: string, advice: string) => Finding;

const createWarningFindingFactory =
  (route: WeightedRoute): FindingFactory =>
  (rule, text, advice) =>
    createRouteFinding(rule, route, `: ${text}`, advice, { severity: 'warning' });

/** Creates findings for side effects on stable's traffic. They are errors that the `allow` input can downgrade. */
const createAllowableErrorFactory =
  (route: WeightedRoute): FindingFactory =>
  (rule, text, advice) =>
    createRouteFinding(rule, route, `: ${text}`, advice, { allow: `${route.ref.kind}/${route.ref.name}` });

/**
 * Warns that without `allowEmptyServices`, Traefik returns 404 at every weight while no canary pod is ready (measured
 * on 3.7.10). This is only a warning, because the option is in Traefik's static configuration, which pre-flight cannot
 * locate. Backends with `nativeLB` are not affected, because Traefik then uses the Service's own address.
 */
const checkAllowEmptyServices = (stableBackends: readonly Backend[], warn: FindingFactory): readonly Finding[] => {
  if (stableBackends.map(getTraefikServiceEntry).every(({ nativeLB }) => nativeLB === true)) return [];
  return [
    warn(
      'traefik-empty-services',
      'Traefik returns 404 for all requests while no canary pod is ready, unless `providers.kubernetesCRD.allowEmptyServices` is enabled. Pre-flight cannot read that setting',
      `Check that it is enabled. The Helm chart enables it, but Traefik's own default is off (${DOCS_PAGE}).`,
    ),
  ];
};

/** Returns the setting that pins a client to a pod within one Traefik service, or null if there is none. */
const findSessionAffinitySetting = ({ sticky, strategy }: TraefikServiceEntry): string | null => {
  if (sticky?.cookie !== undefined) return 'sticky.cookie';
  return strategy === 'hrw' ? 'strategy hrw' : null;
};

/**
 * Reports a Traefik setting that pins a client to a pod but not to a version, which only `weighted.sticky` does. A
 * cookie on a single service entry is named after that service by default. With an explicit name, whichever version
 * responds overwrites it (pkg/server/cookie, pkg/server/service/loadbalancer/sticky.go).
 */
const checkTraefikSessionAffinity = (
  { text }: RouteRule,
  stableBackends: readonly Backend[],
  report: FindingFactory,
): readonly Finding[] => {
  const affinitySetting = stableBackends
    .map(getTraefikServiceEntry)
    .map(findSessionAffinitySetting)
    .find((setting) => setting !== null);
  if (affinitySetting === undefined) return [];
  return [
    report(
      'traefik-pod-affinity',
      `${text} pins users to a pod with ${affinitySetting}, but not to a version. A user's requests can go to either version, and may return to a different pod`,
      `Use a TraefikService with \`weighted.sticky.cookie\`. See ${DOCS_PAGE} for an example.`,
    ),
  ];
};

/** The canary Service has no node ports, so with `nodePortLB` Traefik falls back to calling its pods by their IPs. */
const checkNodePortLoadBalancing = (
  { text }: RouteRule,
  stableBackends: readonly Backend[],
  report: FindingFactory,
): readonly Finding[] => {
  if (!stableBackends.map(getTraefikServiceEntry).some(({ nodePortLB }) => nodePortLB === true)) return [];
  return [
    report(
      'traefik-node-port',
      `${text} has nodePortLB, but the canary Service has no node ports. Traefik could not reach it from outside the cluster`,
      'Run Traefik where it can reach pod IPs, or use another route.',
    ),
  ];
};

/**
 * Warns that Traefik's sticky sessions keep users on their first version:
 * https://doc.traefik.io/traefik/reference/routing-configuration/http/load-balancing/service/#sticky-sessions
 */
const buildVersionAffinityFinding = (canaryService: string, warn: FindingFactory): Finding => ({
  ...warn(
    'route-version-affinity',
    'spec.weighted.sticky.cookie pins users to the version that served them first, so weight changes affect only new users',
    `A rollback removes the backend ${canaryService} immediately, which returns its users to stable.`,
  ),
  routeAffinity: 'until-weight-0',
});

/**
 * Checks a TraefikService for settings that affect a traffic split. All findings are warnings, because earlier releases
 * of this action accepted these settings.
 */
export const checkTraefikService: NonNullable<RouteAdapter['check']> = (route, serviceNames, isRolloutStarted) => {
  const { canaryService } = serviceNames;
  if (isRolloutStarted || canaryService === null) return [];
  const warn = createWarningFindingFactory(route);
  const hasVersionCookie = getTraefikServiceSpec(route.object).weighted?.sticky?.cookie !== undefined;
  const findings: Finding[] = [];
  for (const rule of route.rules.filter(hasStableBackend)) {
    const stableBackends = listBackendsByRole(rule, 'stable');
    findings.push(...checkAllowEmptyServices(stableBackends, warn));
    // Traefik's own session affinity is not checked with `sticky: true`, because the rollout then pins users to a
    // version with its own cookie.
    if (serviceNames.sticky === undefined) {
      if (hasVersionCookie) findings.push(buildVersionAffinityFinding(canaryService, warn));
      else findings.push(...checkTraefikSessionAffinity(rule, stableBackends, warn));
    }
    findings.push(...checkNodePortLoadBalancing(rule, stableBackends, warn));
  }
  return findings;
};

// The code below checks for side effects of adding a second service to an IngressRoute's rule.

interface StableReference {
  readonly rule: RouteRule;
  readonly backend: Backend;
}

/**
 * Reports IngressRoute rules that use different settings for the same Service port. Traefik names a rule's only service
 * after the route, but names each of several after its Service and port (fullServiceName). Once the canary is added,
 * the rules share one definition, and the last rule's settings apply to all.
 */
const checkConflictingServiceSettings = (route: WeightedRoute, report: FindingFactory): readonly Finding[] => {
  const references: readonly StableReference[] = route.rules.flatMap((rule) =>
    listBackendsByRole(rule, 'stable').map((backend) => ({ rule, backend })),
  );
  const findings: Finding[] = [];
  for (const [index, reference] of references.entries()) {
    const earlierReference = references
      .slice(0, index)
      .find(({ backend }) => isSameTraefikPort(backend.fields, reference.backend.fields));
    if (earlierReference === undefined) continue;
    const hasSoleBackendRule = [reference, earlierReference].some(({ rule }) => rule.backends.length === 1);
    const fields = listDifferingBalancerSettings(earlierReference.backend.fields, reference.backend.fields);
    if (!hasSoleBackendRule || fields.length === 0) continue;
    findings.push(
      report(
        'traefik-conflicting-settings',
        `${earlierReference.rule.text} and ${reference.rule.text} route to Service ${reference.backend.name} with different ${fields.join(', ')}. During the rollout, Traefik would apply one rule's settings to both`,
        BALANCER_CONFLICT_ADVICE,
      ),
    );
  }
  return findings;
};

/**
 * Rejects IngressRoute settings under which a traffic split would have side effects for stable's users. For a
 * TraefikService such settings are only warnings, because earlier releases of this action accepted them there.
 */
export const checkIngressRoute: NonNullable<RouteAdapter['check']> = (route, { canaryService }, isRolloutStarted) => {
  const reject = createAllowableErrorFactory(route);
  const allStableBackends = route.rules.flatMap((rule) => listBackendsByRole(rule, 'stable'));
  if (isRolloutStarted || canaryService === null || allStableBackends.length === 0) return [];
  const findings = [...checkAllowEmptyServices(allStableBackends, createWarningFindingFactory(route))];
  for (const rule of route.rules) {
    const stableBackends = listBackendsByRole(rule, 'stable');
    findings.push(...checkTraefikSessionAffinity(rule, stableBackends, reject));
    findings.push(...checkNodePortLoadBalancing(rule, stableBackends, reject));
  }
  findings.push(...checkConflictingServiceSettings(route, reject));
  return findings;
};

export const checkIngressRouteTcp: NonNullable<RouteAdapter['check']> = (route, _serviceNames, isRolloutStarted) => {
  if (isRolloutStarted) return [];
  const reject = createAllowableErrorFactory(route);
  const nodePortFindings = route.rules.flatMap((rule) =>
    checkNodePortLoadBalancing(rule, listBackendsByRole(rule, 'stable'), reject),
  );
  return [...nodePortFindings, buildSplitsConnectionsFinding(route)];
};
