import type { ReportFinding } from '../../../base/findings/finding.ts';
import { formatObjectRef } from '../../../base/kube/refs.ts';
import type { Verification } from '../../../base/model/traffic.ts';
import { formatNameList } from '../../../base/util/name-suggestions.ts';
import { asRecord } from '../../../base/util/shape.ts';
import { aboutRoute } from '../base/findings.ts';
import { formatControllerMessage } from '../base/status.ts';
import type { RouteAdapter, RouteCheck, RouteRule, WeightedRoute } from '../base/weighted/adapter.ts';
import { hasStableBackend, listBackendsByRole } from '../base/weighted/rules.ts';
import { checkNginxSplitsSideEffects } from './split-side-effects.ts';
import { getCanaryCookieName, listUpstreams, listUsedStableUpstreams, toCanaryUpstreamName } from './upstreams.ts';
import {
  getBackendAction,
  getVirtualServerSpec,
  type VirtualServerStatus,
  type VirtualServerUpstream,
} from './virtual-server.ts';

/**
 * Reads a VirtualServer's `status.state` (`Valid`, `Warning` or `Invalid`) and the controller's message. The message is
 * truncated, because it can quote user input.
 */
const readVirtualServerStatus = ({ object }: Pick<WeightedRoute, 'object'>) => {
  const status = asRecord(object['status']);
  const { state, reason }: VirtualServerStatus = status;
  return { state, reason, text: formatControllerMessage(status) };
};

/** A VirtualServer's `status.state` has no generation, so it can reject a weight but not confirm it. */
export const verifyVirtualServerStatus: NonNullable<RouteAdapter['readStatus']> = (route): Verification | null => {
  const { state, text } = readVirtualServerStatus(route);
  if (state !== 'Invalid') return null;
  return {
    kind: 'refused',
    code: 'route-not-accepted',
    reason: `the controller rejected ${formatObjectRef(route.ref)}: ${text}`,
  };
};

const checkVirtualServerAccepted = (route: WeightedRoute, isRolloutStarted: boolean, report: ReportFinding): void => {
  const { state, reason, text } = readVirtualServerStatus(route);
  const lacksHost = reason === 'NoVirtualServerFound';
  if (state === 'Invalid' || lacksHost) report('route-not-accepted', aboutRoute(route, ` is not served: ${text}`));
  else if (state === 'Warning' && !isRolloutStarted)
    report('f5-controller-warning', aboutRoute(route, ` has a controller warning: ${text}`));
};

const checkStableUpstream = (route: WeightedRoute, upstream: VirtualServerUpstream, report: ReportFinding): void => {
  const name = upstream.name ?? '';
  if (listUpstreams(route.object).some((otherUpstream) => otherUpstream.name === toCanaryUpstreamName(name))) {
    const text = `: spec.upstreams already defines ${toCanaryUpstreamName(name)}, the name of the canary upstream`;
    report('route-name-conflict', {
      ...aboutRoute(route, text),
      advice: 'Remove or rename it. The rollout adds its own.',
    });
    return;
  }
  if (upstream.subselector !== undefined) {
    report('f5-subselector', {
      ...aboutRoute(route, `: the upstream ${name} has a subselector, which does not match the canary pods`),
      advice: 'Remove the subselector, and route to a Service that selects these pods.',
    });
    return;
  }
  const cookie = getCanaryCookieName(upstream);
  if (cookie === null) return;
  const text = `: the sessionCookie of the upstream ${name} pins users to a pod but not to a version. Each request can go to either version. Users keep their stable pod because the canary uses a separate cookie, ${cookie}`;
  report('route-pod-affinity', {
    ...aboutRoute(route, text),
    advice: 'Keep session state where both versions can read it.',
  });
};

/**
 * With `-weight-changes-dynamic-reload`, NGINX Plus may apply a weight to the wrong rule if several rules are split:
 * https://github.com/nginx/kubernetes-ingress/issues/10826
 */
const checkDynamicWeightReload = (
  route: WeightedRoute,
  stableRules: readonly RouteRule[],
  report: ReportFinding,
): void => {
  if (stableRules.length < 2) return;
  const text = `: ${stableRules.length} of its rules route to the Service. With \`-weight-changes-dynamic-reload\`, NGINX Plus may apply a weight to the wrong rule`;
  report('f5-dynamic-reload', {
    ...aboutRoute(route, text),
    advice: 'Run the controller without that flag (nginx/kubernetes-ingress issue 10826).',
  });
};

/**
 * Reports a `rewritePath` with a quote or a backslash. The F5 controller may reject it once the action becomes a split,
 * because it validates the two differently:
 * https://docs.nginx.com/nginx-ingress-controller/configuration/virtualserver-and-virtualserverroute-resources/#actionproxy
 */
const checkRewritePathQuotes = (route: WeightedRoute, rule: RouteRule, report: ReportFinding): void => {
  const actions = listBackendsByRole(rule, 'stable').map(getBackendAction);
  if (!actions.some(({ proxy }) => /["\\]/.test(proxy?.rewritePath ?? ''))) return;
  const text = `: ${rule.fieldPath} has a rewritePath with a quote or a backslash, which the controller may reject in splits`;
  report('f5-rewrite-path', { ...aboutRoute(route, text), advice: 'Remove them from the path.' });
};

const checkDuplicateStableSplits = (route: WeightedRoute, rule: RouteRule, report: ReportFinding): void => {
  if (listBackendsByRole(rule, 'stable').length < 2) return;
  report('f5-duplicate-splits', {
    ...aboutRoute(route, `: ${rule.fieldPath} has several splits for the Service, and all splits must add up to 100`),
    advice: 'List the Service once per rule.',
  });
};

/**
 * Reports a VirtualServer that only delegates to VirtualServerRoutes. Its `route` fields name them as `NAME` or
 * `NAMESPACE/NAME`.
 */
const checkRouteDelegation = (route: WeightedRoute, report: ReportFinding): void => {
  const names = (getVirtualServerSpec(route.object).routes ?? [])
    .map((entry) => entry.route?.split('/').at(-1))
    .filter((name) => name !== undefined);
  if (names.length === 0) return;
  report('route-delegates', {
    ...aboutRoute(route, ' delegates to VirtualServerRoutes and does not route to the Service itself'),
    advice: `Set \`route\` to the VirtualServerRoute that does: ${formatNameList(names.map((name) => `virtualserverroute/${name}`))}.`,
  });
};

/**
 * Checks a VirtualServer or VirtualServerRoute for settings that could make the controller reject the rollout's write.
 * A rejected write takes the whole host offline.
 */
export const checkVirtualServer: RouteCheck = (route, _serviceNames, isRolloutStarted, report) => {
  checkVirtualServerAccepted(route, isRolloutStarted, report);
  if (isRolloutStarted) return;

  const stableRules = route.rules.filter(hasStableBackend);
  if (stableRules.length === 0) checkRouteDelegation(route, report);
  for (const upstream of listUsedStableUpstreams(route)) checkStableUpstream(route, upstream, report);
  checkDynamicWeightReload(route, stableRules, report);
  checkNginxSplitsSideEffects(route, report);
  for (const rule of stableRules) {
    checkRewritePathQuotes(route, rule, report);
    checkDuplicateStableSplits(route, rule, report);
  }
};
