import { type Finding, finding } from '../findings/finding.ts';
import { copiedKindOf, copyPermissions } from '../kube/objects/copied-kinds.ts';
import { groupOf, type ObjectRef, type Permission } from '../kube/objects/objects.ts';
import { grantYaml, mergePermissions } from '../kube/objects/rbac.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { Spec } from '../rollout/model/spec.ts';
import type { Chosen } from './find-route.ts';
import { previewPermissions } from './preview.ts';
import { APPLY, checkRbac, missingPermissions } from './rbac.ts';
import { routePermissions } from './rbac-routes.ts';
import { actorOf } from './self-subject-review.ts';

interface LateInput {
  readonly spec: Pick<Spec, 'route' | 'preview' | 'match'>;
  readonly cluster: Cluster;
  readonly namespace: string;
  readonly signal: AbortSignal;
}

const AUTOSCALERS = ['HorizontalPodAutoscaler', 'ScaledObject'];

const permission = (ref: ObjectRef, verbs: readonly string[], why: string): Permission => ({
  group: groupOf(ref),
  resource: ref.plural,
  verbs,
  why,
});

/** What is optional in the Role until something scales stable. */
const autoscalerPermissions = ({ autoscaler, companions }: Target): readonly Permission[] =>
  mergePermissions([
    ...(autoscaler === null ? [] : [permission(autoscaler.ref, ['get', 'patch'], 'hold what scales stable')]),
    ...companions
      .filter(({ ref }) => AUTOSCALERS.includes(ref.kind))
      .map(({ ref }) => permission(ref, ['get', 'create', 'patch', 'delete'], "create and remove the canary's copy")),
  ]);

/** What is in no Role until something is copied that nobody asked to copy. */
const permissionsForCopies = ({ companions }: Target): readonly Permission[] =>
  copyPermissions([...new Set(companions.flatMap(({ ref }) => copiedKindOf(ref) ?? []))]);

/** Rights that are needed only because something scales stable: one finding, with the Role that has them. */
export const checkAutoscalerRbac = async (
  cluster: Cluster,
  target: Target,
  signal: AbortSignal,
): Promise<readonly Finding[]> => {
  const { namespace, deployment } = target;
  const missing = await missingPermissions(cluster, autoscalerPermissions(target), namespace, signal);
  if (!('rights' in missing)) return [missing.problem];
  const [first] = missing.rights;
  if (first === undefined) return [];
  const names = missing.rights.map(({ verbs, resource }) => `${verbs.join(', ')} ${resource}`).join('; ');
  return [
    finding(
      'rbac-autoscaler',
      first.resource,
      `something scales Deployment ${namespace}/${deployment}, and these credentials may not ${names} in the namespace ${namespace}: it could take stable's pods away while the canary is judged`,
      `${APPLY}\n${grantYaml(missing.rights, namespace, await actorOf(cluster, signal))}`,
    ),
  ];
};

/** Rights that are known to be needed only when the target is: on a route that was looked for, and on what scales stable. */
export const checkLateRbac = async (
  { spec, cluster, namespace, signal }: LateInput,
  target: Target,
  permissions: readonly Permission[],
  { router, words }: Pick<Chosen, 'router' | 'words'>,
): Promise<{ readonly found: readonly Finding[]; readonly needed: readonly Permission[] }> => {
  const ofRoute = [
    ...(spec.route === null ? routePermissions(router, words, true) : []),
    ...previewPermissions(spec, router, words),
  ];
  const needed = [...permissions, ...ofRoute, ...autoscalerPermissions(target), ...permissionsForCopies(target)];
  const found = await Promise.all([
    ofRoute.length === 0 ? [] : checkRbac(cluster, ofRoute, namespace, signal),
    checkAutoscalerRbac(cluster, target, signal),
  ]);
  return { found: found.flat(), needed };
};
