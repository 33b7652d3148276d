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
    ? `its backend ${service} has only the name of that Service: see to its ${fields}`
    : `name Service ${service} in ${key} of a rule`;
  return routeFinding(
    'route-no-stable-backend',
    route,
    ` has no rule that leads to Service ${service}: it ${names.length === 0 ? 'names no backend' : `leads to ${someOf(names)}`}`,
    `If it is the right route, ${ifRight}. Else leave \`route\` out: the one that leads to the Service is looked for.`,
  );
};

/** Of a route that does not see requests. */
export const splitsConnections = (route: Pick<Found, 'ref'>): Finding =>
  routeFinding(
    'route-splits-connections',
    route,
    ' splits connections when they are made: open ones stay with the version that they have',
    'Set `drain` to how long they may last: pods of the canary are not taken away before.',
  );

/** What other tools leave on a route that they write themselves. */
const ownerOf = ({ object }: Pick<Found, 'object'>): string | null => {
  if (object.metadata.annotations?.['argo-rollouts.argoproj.io/managed-by-rollouts'] !== undefined)
    return 'Argo Rollouts writes its weights (annotation managed-by-rollouts)';
  const owner = object.metadata.ownerReferences?.find(
    ({ controller, kind, apiVersion }) =>
      controller === true || kind === 'Canary' || kind === 'Rollout' || /(^|\.)knative\.dev\//.test(apiVersion),
  );
  return owner === undefined ? null : `it belongs to ${owner.kind} ${owner.name}`;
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

/** What is wrong with a route whatever it holds: another controller writes it, or it is going. */
export const objectFindings = (route: Found): readonly Finding[] => {
  const owner = ownerOf(route);
  return [
    ...(owner === null ? [] : [routeFinding('route-owned-by-controller', route, ` has another controller: ${owner}`)]),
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
    `: ${what} holds a user on a pod of one Service; while the traffic is split, the weights choose the Service anew for each request`,
    'What a session needs has to be there for both versions.',
  );

/** `why` is a clause about the route. */
export const cannotPreview = (ref: ObjectRef, why: string, cohort: Cohort): Finding =>
  finding(
    'preview-route-unsupported',
    refText(ref),
    `${refText(ref)} cannot lead requests with ${cohortText(cohort)} to the new version: ${why}`,
    'Choose another header or cookie, or leave `preview` or `match` out.',
  );
