// Validates `preview`, `match`, `mirror` and `sticky` against the router.

import type { ReportFinding } from '../../base/findings/finding.ts';
import type { ObjectCache } from '../../base/kube/objects.ts';
import { describeHeaderRouting, SHELL_SAFE_ADDRESS_PATTERN } from '../../base/model/header-routing.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { Target, UnroutedTarget } from '../../base/model/target.ts';
import { canRouteBy, type HeaderRouting } from '../../base/model/traffic.ts';
import type { TrafficRouter } from '../../base/ports/traffic-router.ts';
import { formatWeight } from '../../base/util/format.ts';
import { withStickyCookie } from './sticky.ts';

type PreviewTarget = UnroutedTarget;
type SpecWithMetrics = { readonly metrics: readonly unknown[] };

const PREVIEW_INPUT = 'preview';

const canRouterRouteByHeader = ({ capabilities }: TrafficRouter, { kind, pattern }: HeaderRouting): boolean =>
  canRouteBy(capabilities, kind) &&
  (pattern === undefined || capabilities.headerPatterns?.includes(pattern.type) === true);

const formatRoutersWithHeaderOrCookieMatch = (
  routers: readonly TrafficRouter[],
  headerRouting: HeaderRouting,
): string =>
  routers
    .filter((router) => canRouterRouteByHeader(router, headerRouting))
    .map(({ name }) => `\`${name}\``)
    .join(', ');

/** Reports that canary pods would also serve the testers, whose requests would then influence the canary analysis. */
const reportPreviewSkewsAnalysis = (headerRouting: HeaderRouting, reason: string, report: ReportFinding): void =>
  report('preview-counted', {
    where: PREVIEW_INPUT,
    message: `${reason}, so canary pods would serve requests with ${describeHeaderRouting(headerRouting)}, and those requests would count in the canary analysis.`,
    advice: 'Remove `preview`. Allowing this is only safe if testers send very few requests that may fail.',
    allow: 'counted-preview',
  });

/** Adapts the target's preview to the router's capabilities, and reports an unsupported `preview` or `match`. */
const applyPreviewOrMatchInput = (
  target: PreviewTarget,
  spec: Pick<Spec, 'preview' | 'match'> & SpecWithMetrics,
  router: TrafficRouter,
  routers: readonly TrafficRouter[],
  report: ReportFinding,
): PreviewTarget => {
  const { preview, ...targetWithoutPreview } = target;
  const headerRouting = spec.match ?? spec.preview;
  if (headerRouting === undefined) return target;
  // A workload that manages its own revisions, such as a Knative Service, has no pod or Service for testers.
  const hasPreviewBackend = spec.match === undefined ? preview !== undefined : target.canaryService !== null;
  if (!hasPreviewBackend || router.preview === undefined || !canRouterRouteByHeader(router, headerRouting)) {
    const reason = `Router \`${router.name}\` cannot match requests by ${describeHeaderRouting(headerRouting)}.`;
    const advice = `Supported routers: ${formatRoutersWithHeaderOrCookieMatch(routers, headerRouting)}. With any router, you can reach the new version with \`kubectl port-forward\` to the canary Deployment.`;
    const where = spec.match === undefined ? PREVIEW_INPUT : 'match';
    report('preview-unsupported', { where, message: reason, advice });
    return targetWithoutPreview;
  }
  if (spec.match !== undefined)
    return { ...targetWithoutPreview, preview: { headerRouting, pod: null, selectsRealUsers: true } };
  if (router.preview.supportsPreviewPod && preview?.pod !== null) return target;
  const reason = router.preview.supportsPreviewPod
    ? 'With `canary-deployment`, no separate preview pod is created'
    : `Router \`${router.name}\` supports only one canary per route`;
  // Without metrics there is no canary analysis for testers' requests to distort.
  if (spec.metrics.length > 0) reportPreviewSkewsAnalysis(headerRouting, reason, report);
  return { ...targetWithoutPreview, preview: { headerRouting, pod: null } };
};

/**
 * Applies `preview`, `match`, `mirror` and `sticky` to the target, and reports those that the router does not support.
 */
export const applyPreviewMirrorAndStickyInputs = (
  target: PreviewTarget,
  spec: Pick<Spec, 'mirror' | 'preview' | 'match' | 'sticky' | 'timeoutMs' | 'clusterOptions' | 'policy'> &
    SpecWithMetrics,
  router: TrafficRouter,
  routers: readonly TrafficRouter[],
  report: ReportFinding,
): PreviewTarget => {
  const withPreview = applyPreviewOrMatchInput(target, spec, router, routers, report);
  const withMirror = applyMirrorInput(withPreview, spec, router, routers, report);
  return withStickyCookie(withMirror, spec, router, routers, report);
};

/** Adds the address at which testers reach the preview. The routes must already be in the cache. */
export const withPreviewAddress = (target: Target, router: TrafficRouter, cache: ObjectCache): Target => {
  const { preview, service, routes } = target;
  if (preview === undefined || service === null) return target;
  for (const ref of routes) {
    const object = cache.get(ref);
    const routeAddress = object === null ? null : (router.preview?.findPublicAddress(object, service) ?? null);
    if (routeAddress === null) continue;
    // If the route's path is a pattern, the host alone is used as the address.
    const host = routeAddress.split('/')[0] ?? '';
    const publicAddress = [routeAddress, host].find((candidate) => SHELL_SAFE_ADDRESS_PATTERN.test(candidate));
    if (publicAddress !== undefined) return { ...target, preview: { ...preview, publicAddress } };
  }
  return target;
};

/** Enables traffic mirroring to the canary, or reports that the router does not support it. */
const applyMirrorInput = (
  target: PreviewTarget,
  { mirror }: Pick<Spec, 'mirror'>,
  router: TrafficRouter,
  routers: readonly TrafficRouter[],
  report: ReportFinding,
): PreviewTarget => {
  if (mirror === undefined) return target;
  if (!router.capabilities.supportsMirror) {
    const supportingRouters = routers
      .filter(({ capabilities }) => capabilities.supportsMirror)
      .map(({ name }) => `\`${name}\``);
    report('mirror-unsupported', {
      where: 'mirror',
      message: `Router \`${router.name}\` cannot mirror a percentage of requests.`,
      advice: `Remove \`mirror\`. Supported routers: ${supportingRouters.join(', ')}.`,
    });
    return target;
  }
  report('mirror-repeated-requests', {
    where: 'mirror',
    message: `The new version would receive copies of ${formatWeight(mirror)} of requests and repeat their side effects, including orders and payments.`,
    advice: 'Allow this only if every request is idempotent, or the new version writes to a separate data store.',
    allow: 'repeated-requests',
  });
  return { ...target, mirrorsRequests: true };
};
