// Checks Traefik routes for settings that a traffic split would affect.
import type { ReportFinding } from '../../../base/findings/finding.ts';
import {
  BALANCER_CONFLICT_ADVICE,
  isSameTraefikPort,
  listDifferingBalancerSettings,
} from '../../../base/kube/traefik-balancers.ts';
import { aboutRoute, reportSplitsConnections } from '../base/findings.ts';
import type { Backend, RouteCheck, RouteRule, WeightedRoute } from '../base/weighted/adapter.ts';
import { hasStableBackend, listBackendsByRole } from '../base/weighted/rules.ts';
import { getTraefikServiceEntry, getTraefikServiceSpec, type TraefikServiceEntry } from './resources.ts';

// Unless a comment names another source, the Traefik behaviour described below is from github.com/traefik/traefik at
// v3.7.10, pkg/provider/kubernetes/crd/kubernetes_http.go.

const DOCS_PAGE = 'docs/routers/traefik.md';

/** Reports side effects on stable's traffic. They are errors that the `allow` input can downgrade. */
const asAllowableErrors =
  ({ ref }: WeightedRoute, report: ReportFinding): ReportFinding =>
  (rule, details) =>
    report(rule, { ...details, allow: `${ref.kind}/${ref.name}` });

/**
 * Warns that without `allowEmptyServices`, Traefik returns 404 at every weight while no canary pod is ready (measured
 * on 3.7.10). This is only a warning, because the option is in Traefik's static configuration, which pre-flight cannot
 * locate. Backends with `nativeLB` are not affected, because Traefik then uses the Service's own address.
 */
const checkAllowEmptyServices = (
  route: WeightedRoute,
  stableBackends: readonly Backend[],
  report: ReportFinding,
): void => {
  if (stableBackends.map(getTraefikServiceEntry).every(({ nativeLB }) => nativeLB === true)) return;
  const text =
    ': Traefik returns 404 for all requests while no canary pod is ready, unless `providers.kubernetesCRD.allowEmptyServices` is enabled. Pre-flight cannot read that setting';
  report('traefik-empty-services', {
    ...aboutRoute(route, text),
    advice: `Check that it is enabled. The Helm chart enables it, but Traefik's own default is off (${DOCS_PAGE}).`,
  });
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
const checkTraefikSessionAffinity = (route: WeightedRoute, rule: RouteRule, report: ReportFinding): void => {
  const affinitySetting = listBackendsByRole(rule, 'stable')
    .map(getTraefikServiceEntry)
    .map(findSessionAffinitySetting)
    .find((setting) => setting !== null);
  if (affinitySetting === undefined) return;
  const text = `: ${rule.fieldPath} pins users to a pod with ${affinitySetting}, but not to a version. A user's requests can go to either version, and may return to a different pod`;
  report('traefik-pod-affinity', {
    ...aboutRoute(route, text),
    advice: `Use a TraefikService with \`weighted.sticky.cookie\`. See ${DOCS_PAGE} for an example.`,
  });
};

/** The canary Service has no node ports, so with `nodePortLB` Traefik falls back to calling its pods by their IPs. */
const checkNodePortLoadBalancing = (route: WeightedRoute, rule: RouteRule, report: ReportFinding): void => {
  const entries = listBackendsByRole(rule, 'stable').map(getTraefikServiceEntry);
  if (!entries.some(({ nodePortLB }) => nodePortLB === true)) return;
  const text = `: ${rule.fieldPath} has nodePortLB, but the canary Service has no node ports. Traefik could not reach it from outside the cluster`;
  report('traefik-node-port', {
    ...aboutRoute(route, text),
    advice: 'Run Traefik where it can reach pod IPs, or use another route.',
  });
};

/**
 * Warns that Traefik's sticky sessions keep users on their first version:
 * https://doc.traefik.io/traefik/reference/routing-configuration/http/load-balancing/service/#sticky-sessions
 */
const reportVersionAffinity = (route: WeightedRoute, canaryService: string, report: ReportFinding): void => {
  const text =
    ': spec.weighted.sticky.cookie pins users to the version that served them first, so weight changes affect only new users';
  report('route-version-affinity', {
    ...aboutRoute(route, text),
    advice: `A rollback removes the backend ${canaryService} immediately, which returns its users to stable.`,
    routeAffinity: 'until-weight-0',
  });
};

/** Rejects TraefikService settings under which a traffic split would have side effects for stable's users. */
export const checkTraefikService: RouteCheck = (route, serviceNames, isRolloutStarted, report) => {
  const { canaryService } = serviceNames;
  if (isRolloutStarted || canaryService === null) return;
  const reject = asAllowableErrors(route, report);
  const hasVersionCookie = getTraefikServiceSpec(route.object).weighted?.sticky?.cookie !== undefined;
  for (const rule of route.rules.filter(hasStableBackend)) {
    checkAllowEmptyServices(route, listBackendsByRole(rule, 'stable'), report);
    // Traefik's own session affinity is not checked with `sticky: true`, because the rollout then pins users to a
    // version with its own cookie.
    if (serviceNames.sticky === undefined) {
      if (hasVersionCookie) reportVersionAffinity(route, canaryService, report);
      else checkTraefikSessionAffinity(route, rule, reject);
    }
    checkNodePortLoadBalancing(route, rule, reject);
  }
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
const checkConflictingServiceSettings = (route: WeightedRoute, report: ReportFinding): void => {
  const references: readonly StableReference[] = route.rules.flatMap((rule) =>
    listBackendsByRole(rule, 'stable').map((backend) => ({ rule, backend })),
  );
  for (const [index, reference] of references.entries()) {
    const earlierReference = references
      .slice(0, index)
      .find(({ backend }) => isSameTraefikPort(backend.fields, reference.backend.fields));
    if (earlierReference === undefined) continue;
    const hasSoleBackendRule = [reference, earlierReference].some(({ rule }) => rule.backends.length === 1);
    const fields = listDifferingBalancerSettings(earlierReference.backend.fields, reference.backend.fields);
    if (!hasSoleBackendRule || fields.length === 0) continue;
    const text = `: ${earlierReference.rule.fieldPath} and ${reference.rule.fieldPath} route to Service ${reference.backend.name} with different ${fields.join(', ')}. During the rollout, Traefik would apply one rule's settings to both`;
    report('traefik-conflicting-settings', { ...aboutRoute(route, text), advice: BALANCER_CONFLICT_ADVICE });
  }
};

/** Rejects IngressRoute settings under which a traffic split would have side effects for stable's users. */
export const checkIngressRoute: RouteCheck = (route, { canaryService }, isRolloutStarted, report) => {
  const reject = asAllowableErrors(route, report);
  const allStableBackends = route.rules.flatMap((rule) => listBackendsByRole(rule, 'stable'));
  if (isRolloutStarted || canaryService === null || allStableBackends.length === 0) return;
  checkAllowEmptyServices(route, allStableBackends, report);
  for (const rule of route.rules) {
    checkTraefikSessionAffinity(route, rule, reject);
    checkNodePortLoadBalancing(route, rule, reject);
  }
  checkConflictingServiceSettings(route, reject);
};

export const checkIngressRouteTcp: RouteCheck = (route, _serviceNames, isRolloutStarted, report) => {
  if (isRolloutStarted) return;
  const reject = asAllowableErrors(route, report);
  for (const rule of route.rules) checkNodePortLoadBalancing(route, rule, reject);
  reportSplitsConnections(route, report);
};
