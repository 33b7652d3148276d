import type { ReportFinding } from '../../../base/findings/finding.ts';
import { formatObjectRef } from '../../../base/kube/refs.ts';
import type { Verification } from '../../../base/model/traffic.ts';
import { formatNameList } from '../../../base/util/name-suggestions.ts';
import { asArray, asRecord, asString } from '../../../base/util/shape.ts';
import { aboutRoute } from '../base/findings.ts';
import { truncateQuotedText } from '../base/status.ts';
import type { Backend, RouteCheck, RouteRule, ServiceNames, WeightedRoute } from '../base/weighted/adapter.ts';
import { hasStableBackend, listBackendsByRole } from '../base/weighted/rules.ts';
import {
  classifyHost,
  isOtherDeploymentSubset,
  listMirrorDestinations,
  parseIstioDestination,
} from './destinations.ts';
import { listVirtualServiceRules, RULE_SECTIONS, type VirtualServiceRule } from './virtual-service.ts';

// Istio's CRD preserves unknown fields in the status, so the types of its values are checked on reading.

interface IstioStatus {
  /** The generation as a number or a string, because Istio's JSON encodes 64-bit integers as strings. */
  readonly observedGeneration?: unknown;
  readonly validationMessages?: unknown;
}

interface AnalysisMessage {
  readonly type?: unknown;
  readonly level?: unknown;
}

/**
 * Lists the error codes from istiod's analysis of the current generation. That analysis is off by default, reports only
 * problems, and lags slightly. https://istio.io/latest/docs/reference/config/analysis
 */
const listIstiodErrorCodes = ({ object }: Pick<WeightedRoute, 'object'>): readonly string[] => {
  const status: IstioStatus = asRecord(object['status']);
  if (Number(status.observedGeneration ?? Number.NaN) !== object.metadata.generation) return [];
  const codes = new Set<string>();
  for (const message of asArray(status.validationMessages)) {
    const { type, level }: AnalysisMessage = asRecord(message);
    const code = asString(asRecord(type)['code']);
    if (code !== null && /^IST\d{4}$/.test(code) && asString(level)?.toUpperCase() === 'ERROR') codes.add(code);
  }
  return [...codes];
};

/** Istio's code for a SchemaValidationError. Istiod ignores an object that has this error. */
const SCHEMA_VALIDATION_ERROR_CODE = 'IST0106';

/**
 * Only an error that makes istiod drop the VirtualService counts as a rejection. IST0101 (unknown host) may concern
 * another rule, and is also reported for the canary Service until istiod has seen it.
 */
export const verifyIstiodAnalysis = (route: WeightedRoute): Verification | null => {
  if (!listIstiodErrorCodes(route).includes(SCHEMA_VALIDATION_ERROR_CODE)) return null;
  return {
    kind: 'refused',
    code: 'route-not-accepted',
    reason: `istiod rejected ${formatObjectRef(route.ref)}: ${SCHEMA_VALIDATION_ERROR_CODE}`,
  };
};

const truncateForMessage = (text: string): string => truncateQuotedText(text, 100);

const getVirtualServiceRuleFields = (route: WeightedRoute, rule: RouteRule): VirtualServiceRule => {
  const section = RULE_SECTIONS.find((name) => name === rule.specField) ?? 'http';
  return listVirtualServiceRules(route.object, section)[rule.index] ?? {};
};

/** Returns the backend's subset if it selects another Deployment's pods behind stable's Service, and otherwise null. */
const findOtherDeploymentSubset = (
  route: WeightedRoute,
  { fields }: Backend,
  serviceNames: ServiceNames,
): string | null => {
  const { host = '', subset = null } = parseIstioDestination(fields) ?? {};
  const isStableHost = classifyHost(host, route.ref.namespace, serviceNames) === 'stable';
  return isStableHost && isOtherDeploymentSubset(subset, serviceNames) ? subset : null;
};

// The checks below report VirtualService settings that can block a rollout.

/** Reports rules that delegate to another VirtualService, because their weights are in that object. */
const checkDelegatedRules = (route: WeightedRoute, serviceNames: ServiceNames, report: ReportFinding): void => {
  for (const rule of route.rules) {
    const { delegate } = getVirtualServiceRuleFields(route, rule);
    if (delegate === undefined) continue;
    const name = truncateForMessage(delegate.name ?? '?');
    const namespace = truncateForMessage(delegate.namespace || route.ref.namespace);
    const clause = `${rule.fieldPath} is delegated to VirtualService ${namespace}/${name}`;
    const routeInput = `virtualservice/${namespace === serviceNames.namespace ? '' : `${namespace}/`}${name}`;
    const advice = `If it routes to Service ${serviceNames.service}, add \`${routeInput}\` to \`route\`.`;
    if (route.rules.some(hasStableBackend)) {
      const text = `: ${clause}, whose weights are updated only if it is also listed in \`route\``;
      report('istio-delegate', { ...aboutRoute(route, text), advice, severity: 'warning' });
    } else {
      report('istio-delegate', { ...aboutRoute(route, `: ${clause}, which has the weights`), advice });
    }
  }
};

/**
 * Envoy rejects a rule whose weights are all 0, together with all other routes in the same push. This was measured with
 * istiod and Envoy.
 */
const checkAllZeroWeights = (route: WeightedRoute, report: ReportFinding): void => {
  for (const rule of route.rules) {
    if (rule.backends.length < 2 || rule.backends.some(({ weight }) => weight !== 0)) continue;
    const text = `: ${rule.fieldPath} has several destinations and none has a weight above 0. Proxies reject it, which blocks all their route updates`;
    report('istio-zero-weights', { ...aboutRoute(route, text), advice: 'Give one of them a weight.' });
  }
};

const listRuleStableSubsets = (rule: RouteRule): readonly (string | null)[] => [
  ...new Set(listBackendsByRole(rule, 'stable').map(({ fields }) => parseIstioDestination(fields)?.subset ?? null)),
];

const checkAmbiguousStableSubset = (
  route: WeightedRoute,
  rule: RouteRule,
  { service }: ServiceNames,
  report: ReportFinding,
): void => {
  const subsets = listRuleStableSubsets(rule);
  if (subsets.length < 2) return;
  const names = subsets.slice(0, 5).map((subset) => truncateForMessage(subset ?? 'none'));
  const text = `: ${rule.fieldPath} splits Service ${service} between several subsets (${names.join(', ')}), so the stable subset is ambiguous`;
  report('istio-several-subsets', {
    ...aboutRoute(route, text),
    advice: 'Give one subset all of the weight during the rollout, or move the other pods to their own Service.',
  });
};

/**
 * Checks a VirtualService rule when the Service selects other Deployments' pods as well as stable's. The rule must use
 * stable's subset, so that traffic to the other pods does not count as stable's. Previews and mirrors would also
 * capture that traffic, because they select destinations by host.
 */
const checkSharedServiceSubsets = (
  route: WeightedRoute,
  rule: RouteRule,
  serviceNames: ServiceNames,
  report: ReportFinding,
): void => {
  const { subsets, service } = serviceNames;
  if (subsets === undefined) return;
  if (listRuleStableSubsets(rule).some((subset) => subset === null || !subsets.stableOnly.includes(subset))) {
    report('istio-shared-service', {
      ...aboutRoute(route, `: ${rule.fieldPath} routes to pods of Service ${service} that are not all stable's`),
      advice: `Set \`subset: ${truncateForMessage(subsets.stableOnly[0] ?? '')}\` on its destination.`,
    });
    return;
  }
  if (serviceNames.preview === undefined && serviceNames.mirrorsRequests === undefined) return;
  const otherBackend = rule.backends.find(
    (backend) => backend.weight > 0 && findOtherDeploymentSubset(route, backend, serviceNames) !== null,
  );
  if (otherBackend === undefined) return;
  const text = `: ${rule.fieldPath} routes to ${otherBackend.name}. \`preview\`, \`match\` and \`mirror\` cannot distinguish those requests from stable's`;
  report('istio-shared-service', {
    ...aboutRoute(route, text),
    advice: 'Use weights only, or give these pods their own Service.',
  });
};

/**
 * Reports a VirtualService that references the Service, but only through subsets that belong to other Deployments. The
 * generic message, that no rule routes to the Service, would be misleading here.
 */
const checkStableSubsetIsRouted = (route: WeightedRoute, serviceNames: ServiceNames, report: ReportFinding): void => {
  const backends = route.rules.flatMap((rule) => rule.backends);
  const otherSubsets = backends.flatMap((backend) => findOtherDeploymentSubset(route, backend, serviceNames) ?? []);
  const [stableSubset] = serviceNames.subsets?.stableOnly ?? [];
  if (stableSubset === undefined || otherSubsets.length === 0 || backends.some(({ role }) => role !== 'foreign'))
    return;
  const text = ` sends no traffic to stable, the subset ${truncateForMessage(stableSubset)} of Service ${serviceNames.service}. Its rules route only to ${formatNameList([...new Set(otherSubsets)].map(truncateForMessage))}`;
  report('istio-subset-unrouted', {
    ...aboutRoute(route, text),
    advice: `Set \`deployment\` to the Deployment that gets the traffic, or route to \`subset: ${truncateForMessage(stableSubset)}\` first.`,
  });
};

/** Reports existing mirrors, because mirrored requests count in the metrics of the version that receives them. */
const checkExistingMirrors = (
  route: WeightedRoute,
  rule: RouteRule,
  serviceNames: ServiceNames,
  report: ReportFinding,
): void => {
  const roles = listMirrorDestinations(getVirtualServiceRuleFields(route, rule)).map(({ host }) =>
    classifyHost(host, route.ref.namespace, serviceNames),
  );
  if (roles.includes('canary')) {
    const text = `: ${rule.fieldPath} mirrors requests to Service ${serviceNames.canaryService}. They would count in the canary's metrics`;
    report('istio-existing-mirror', { ...aboutRoute(route, text), advice: 'Remove the mirror.' });
  }
  if (roles.includes('stable')) {
    const text = `: ${rule.fieldPath} mirrors requests to Service ${serviceNames.service}. They stay on stable and count in its metrics`;
    report('istio-existing-mirror', { ...aboutRoute(route, text), severity: 'warning' });
  }
};

// The next two functions warn about VirtualService settings whose effects users may not expect.

/**
 * Reports a partly qualified host such as `checkout.shop`, which may not resolve. Istiod treats any host with a dot as
 * fully qualified, and only expands a short name such as `checkout` (pilot/pkg/model, ResolveShortnameToFQDN).
 */
const checkPartiallyQualifiedHosts = (route: WeightedRoute, rule: RouteRule, report: ReportFinding): void => {
  const hosts = listBackendsByRole(rule, 'stable').flatMap(({ fields }) => parseIstioDestination(fields)?.host ?? []);
  for (const host of hosts) {
    if (![2, 3].includes(host.split('.').length)) continue;
    const [name = ''] = host.split('.');
    const advice = `Use the short name \`${name}\` or the FQDN \`${name}.NAMESPACE.svc.cluster.local\`.`;
    const text = `: ${rule.fieldPath} uses the host ${truncateForMessage(host)}, which istiod treats as an FQDN and may not resolve`;
    report('istio-partial-host', { ...aboutRoute(route, text), advice });
  }
};

const checkStableRule = (route: WeightedRoute, rule: RouteRule, report: ReportFinding): void => {
  checkPartiallyQualifiedHosts(route, rule, report);
  if (getVirtualServiceRuleFields(route, rule).fault !== undefined) {
    const text = `: ${rule.fieldPath} injects faults. Proxy metrics count them as failures of both versions`;
    report('istio-fault-injection', aboutRoute(route, text));
  }
  if (rule.specField !== 'http') {
    const text = `: ${rule.fieldPath} splits new connections only. Open connections stay on their current version`;
    report('route-splits-connections', aboutRoute(route, text));
  }
};

const checkIstiodValidationErrors = (route: WeightedRoute, report: ReportFinding): void => {
  const codes = listIstiodErrorCodes(route);
  if (codes.length === 0) return;
  report('route-not-accepted', {
    ...aboutRoute(route, `: istiod reports validation errors: ${codes.slice(0, 5).join(', ')}`),
    advice: 'Run `istioctl analyze` for details.',
    severity: codes.includes(SCHEMA_VALIDATION_ERROR_CODE) ? 'error' : 'warning',
  });
};

/**
 * Checks a VirtualService for istiod's validation errors, and for settings in its rules that affect a traffic split.
 */
export const checkIstioVirtualService: RouteCheck = (route, serviceNames, isRolloutStarted, report) => {
  checkAllZeroWeights(route, report);
  checkIstiodValidationErrors(route, report);
  if (isRolloutStarted) return;

  checkDelegatedRules(route, serviceNames, report);
  for (const rule of route.rules) {
    checkExistingMirrors(route, rule, serviceNames, report);
    checkSharedServiceSubsets(route, rule, serviceNames, report);
  }
  for (const rule of route.rules.filter(hasStableBackend)) {
    checkAmbiguousStableSubset(route, rule, serviceNames, report);
    checkStableRule(route, rule, report);
  }
  checkStableSubsetIsRouted(route, serviceNames, report);
};
