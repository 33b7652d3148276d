// Reports the pre-flight findings that all routers share.
import type { FindingDetails, ReportFinding } from '../../../base/findings/finding.ts';
import { ANNOTATION_PREFIX, createFencingGuard } from '../../../base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import { describeHeaderRouting } from '../../../base/model/header-routing.ts';
import type { Target } from '../../../base/model/target.ts';
import type { HeaderRouting } from '../../../base/model/traffic.ts';
import { formatNameList } from '../../../base/util/name-suggestions.ts';

interface RouteObject {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
}

/** Returns the location and message of a finding. The message is the route's name followed by `text`. */
export const aboutRoute = ({ ref }: Pick<RouteObject, 'ref'>, text: string): FindingDetails => ({
  where: formatObjectRef(ref),
  message: `${formatObjectRef(ref)}${text}`,
});

/** Reports a route that has no backend for stable's Service. `backends` names the backends that it has instead. */
export const reportNoStableBackend = (
  route: Pick<RouteObject, 'ref'>,
  service: string | null,
  backends: readonly string[],
  report: ReportFinding,
): void => {
  const names = [...new Set(backends)]
    .filter((name) => name !== '')
    .map((name) => (name === service ? `another ${name}` : name));
  const hasBackendRefs = /^(?:HTTP|GRPC)Route$/.test(route.ref.kind);
  const backendsLabel = hasBackendRefs ? 'the `backendRefs`' : 'the backends';
  const fields = hasBackendRefs ? '`kind`, `group` and `namespace`' : 'kind and namespace';
  const advice = backends.some((name) => name === service)
    ? `check the ${fields} of its backend ${service}, which only shares the Service's name`
    : `add Service ${service} to ${backendsLabel} of a rule`;
  const text = ` has no rule that routes to Service ${service}. It ${names.length === 0 ? 'has no backends' : `routes to ${formatNameList(names)}`}`;
  report('route-no-stable-backend', {
    ...aboutRoute(route, text),
    advice: `If this is the right route, ${advice}. Otherwise omit \`route\` to auto-detect it.`,
  });
};

/** Reports a route that splits connections instead of requests. */
export const reportSplitsConnections = (route: Pick<RouteObject, 'ref'>, report: ReportFinding): void =>
  report('route-splits-connections', {
    ...aboutRoute(route, ' splits new connections only. Open connections stay on their current version'),
    advice: 'Set `drain` to the longest connection lifetime. Canary pods are kept for that long.',
  });

/**
 * Describes the controller that manages the route, according to its annotations and owner references. Returns null if
 * there is none.
 */
const describeRouteOwner = ({ object }: Pick<RouteObject, 'object'>): string | null => {
  if (object.metadata.annotations?.['argo-rollouts.argoproj.io/managed-by-rollouts'] !== undefined)
    return 'Argo Rollouts (annotation managed-by-rollouts)';
  const owner = object.metadata.ownerReferences?.find(
    ({ controller, kind, apiVersion }) =>
      controller === true || kind === 'Canary' || kind === 'Rollout' || /(^|\.)knative\.dev\//.test(apiVersion),
  );
  return owner === undefined ? null : `its owner, ${owner.kind} ${owner.name}`;
};

const listOwnershipAnnotationKeysOnRoute = ({ object }: Pick<RouteObject, 'object'>): readonly string[] =>
  Object.keys(object.metadata.annotations ?? {}).filter((key) => key.startsWith(ANNOTATION_PREFIX));

const listRolloutOwnershipAnnotationKeys = (target: Target): readonly string[] => {
  const { holder, rollbackToken } = createFencingGuard(target.namespace, target.deployment, '', '');
  return [holder.key, rollbackToken.key];
};

/**
 * Returns true if the route has this Deployment's rollout annotations, which means that its canary backends belong to
 * this rollout.
 */
export const isRouteAnnotatedByThisRollout = (route: Pick<RouteObject, 'object'>, target: Target): boolean =>
  listOwnershipAnnotationKeysOnRoute(route).some((key) => listRolloutOwnershipAnnotationKeys(target).includes(key));

/** Returns true if the route has the annotations of another Deployment's rollout. */
export const isRouteAnnotatedByOtherRollout = (route: Pick<RouteObject, 'object'>, target: Target): boolean =>
  listOwnershipAnnotationKeysOnRoute(route).some((key) => !listRolloutOwnershipAnnotationKeys(target).includes(key));

/** Reports a route that is managed by another controller or is being deleted. */
export const checkRouteMetadata = (route: RouteObject, report: ReportFinding): void => {
  const owner = describeRouteOwner(route);
  if (owner !== null) report('route-owned-by-controller', aboutRoute(route, ` is managed by ${owner}`));
  if (route.object.metadata.deletionTimestamp !== undefined)
    report('route-terminating', aboutRoute(route, ' is being deleted'));
};

/**
 * Reports session affinity that pins users to a pod but not to a version, because the weights choose the Service first.
 * `setting` names the affinity setting.
 */
export const reportPodAffinity = (route: { readonly ref: ObjectRef }, setting: string, report: ReportFinding): void => {
  const text = `: ${setting} pins a user to a pod but not to a version. While traffic is split, each request can go to either version`;
  report('route-pod-affinity', {
    ...aboutRoute(route, text),
    advice: 'Keep session state where both versions can read it.',
  });
};

/** Reports a route that cannot send preview requests to the canary. `reason` is a clause about the route. */
export const reportPreviewUnsupported = (
  ref: ObjectRef,
  reason: string,
  headerRouting: HeaderRouting,
  report: ReportFinding,
): void =>
  report('preview-route-unsupported', {
    where: formatObjectRef(ref),
    message: `${formatObjectRef(ref)} cannot route requests with ${describeHeaderRouting(headerRouting)} to the canary: ${reason}`,
    advice: 'Use another header or cookie, or remove `preview` or `match`.',
  });
