// Findings that all routers share.
import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import { guardOf, MARK_PREFIX } from '../../kube/objects/fencing-tokens.ts';
import { type KubeObject, type ObjectRef, refText } from '../../kube/objects/objects.ts';
import { cohortText } from '../../rollout/model/cohort-text.ts';
import type { Target } from '../../rollout/model/plan.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { someOf } from '../../util/nearest.ts';

interface Found {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
}

/** A finding whose message begins with the route's name; `text` goes on from there. */
export const routeFinding = (
  rule: RuleId,
  { ref }: Pick<Found, 'ref'>,
  text: string,
  advice: string | null = null,
  more: Parameters<typeof finding>[4] = {},
): Finding => finding(rule, refText(ref), `${refText(ref)}${text}`, advice, more);

/** `backends`: where it leads instead. */
export const leadsElsewhere = (
  route: Pick<Found, 'ref'>,
  service: string | null,
  backends: readonly string[],
): Finding => {
  const names = [...new Set(backends)]
    .filter((name) => name !== '')
    .map((name) => (name === service ? `another ${name}` : name));
  const key = /^(?:HTTP|GRPC)Route$/.test(route.ref.kind) ? 'the `backendRefs`' : 'the backends';
  const fields = key === 'the backends' ? 'kind and namespace' : '`kind`, `group` and `namespace`';
  const ifRight = backends.some((name) => name === service)
    ? `check the ${fields} of its backend ${service}, which only shares the Service's name`
    : `add Service ${service} to ${key} of a rule`;
  return routeFinding(
    'route-no-stable-backend',
    route,
    ` has no rule that routes to Service ${service}. It ${names.length === 0 ? 'has no backends' : `routes to ${someOf(names)}`}`,
    `If this is the right route, ${ifRight}. Otherwise omit \`route\` to auto-detect it.`,
  );
};

/** For a route that works on connections instead of requests. */
export const splitsConnections = (route: Pick<Found, 'ref'>): Finding =>
  routeFinding(
    'route-splits-connections',
    route,
    ' splits new connections only. Open connections stay on their current version',
    'Set `drain` to the longest connection lifetime. Canary pods are kept for that long.',
  );

/** The controller that manages the route, from annotations and owner references. */
const ownerOf = ({ object }: Pick<Found, 'object'>): string | null => {
  if (object.metadata.annotations?.['argo-rollouts.argoproj.io/managed-by-rollouts'] !== undefined)
    return 'Argo Rollouts (annotation managed-by-rollouts)';
  const owner = object.metadata.ownerReferences?.find(
    ({ controller, kind, apiVersion }) =>
      controller === true || kind === 'Canary' || kind === 'Rollout' || /(^|\.)knative\.dev\//.test(apiVersion),
  );
  return owner === undefined ? null : `its owner, ${owner.kind} ${owner.name}`;
};

const tokenKeysOf = ({ object }: Pick<Found, 'object'>): readonly string[] =>
  Object.keys(object.metadata.annotations ?? {}).filter((key) => key.startsWith(MARK_PREFIX));

const ownKeys = (target: Target): readonly string[] => {
  const { holder, wayBack } = guardOf(target.namespace, target.deployment, '', '');
  return [holder.key, wayBack.key];
};

/** Whether this rollout has claimed the route: entries of the canary are its own then. */
export const isClaimed = (route: Pick<Found, 'object'>, target: Target): boolean =>
  tokenKeysOf(route).some((key) => ownKeys(target).includes(key));

/** Whether another rollout of this action has claimed it. */
export const isShared = (route: Pick<Found, 'object'>, target: Target): boolean =>
  tokenKeysOf(route).some((key) => !ownKeys(target).includes(key));

/** Checks that apply to every route: managed by another controller, or being deleted. */
export const objectFindings = (route: Found): readonly Finding[] => {
  const owner = ownerOf(route);
  return [
    ...(owner === null ? [] : [routeFinding('route-owned-by-controller', route, ` is managed by ${owner}`)]),
    ...(route.object.metadata.deletionTimestamp === undefined
      ? []
      : [routeFinding('route-terminating', route, ' is being deleted')]),
  ];
};

/** `what` chooses a pod for each user, and the weights choose the Service before that. */
export const stickyFinding = (route: { readonly ref: ObjectRef }, what: string): Finding =>
  routeFinding(
    'route-pod-affinity',
    route,
    `: ${what} pins a user to a pod but not to a version. While traffic is split, each request can go to either version`,
    'Keep session state where both versions can read it.',
  );

/** `why` is a clause about the route. */
export const cannotPreview = (ref: ObjectRef, why: string, cohort: Cohort): Finding =>
  finding(
    'preview-route-unsupported',
    refText(ref),
    `${refText(ref)} cannot route requests with ${cohortText(cohort)} to the canary: ${why}`,
    'Use another header or cookie, or remove `preview` or `match`.',
  );
