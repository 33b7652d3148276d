// Computes the RBAC permissions needed to release a Helm chart, a set of manifests, or the workloads in the `followers`
// input.
import {
  CONFIG_MAP,
  getApiGroup,
  HPA_KIND,
  JOB,
  type Permission,
  POD,
  REPLICA_SET,
  SECRET,
} from '../../../base/kube/objects.ts';
import { toConditionalPermission } from '../../../base/kube/rbac.ts';
import type { ObjectRef, ResourceKind } from '../../../base/kube/refs.ts';
import { FOLLOWER_KINDS, isJobKind } from '../../../base/kube/workloads.ts';
import type { PlannedMigration } from '../../../base/model/whole-release.ts';
import { mayOwnVolumeClaims } from '../objects/retention.ts';
import { VOLUME_CLAIM } from '../tasks/owned-claims.ts';
import { buildObjectPermission, createObjectRefResolver, type PlannedObject } from './compare.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';
import { listKindsSearchedByPrune, PRUNED_KINDS } from './prune.ts';

type NamespacedKind = ResourceKind & { readonly namespace?: string };

const WRITE_VERBS = ['create', 'patch', 'delete'];

const buildKindPermission = (type: NamespacedKind, verbs: readonly string[], why: string): Permission => ({
  group: getApiGroup(type),
  resource: type.plural,
  verbs,
  why,
  ...(type.namespace !== undefined && { namespace: type.namespace }),
});

const ROLLBACK_RECORD_PERMISSION: Permission = {
  ...buildKindPermission(SECRET, [], 'store what the `rollback` command restores'),
  optional: ['get', 'create'],
};
const LIST_CLAIMS_PERMISSION: Permission = {
  ...buildKindPermission(VOLUME_CLAIM, [], 'keep objects that own a volume claim'),
  optional: ['list'],
};

/**
 * The kinds that charts commonly contain. Helm cannot render a chart until it may read the Secrets with its release
 * history, so the chart's real kinds are unknown at first. The first Role that the action suggests covers these kinds
 * instead.
 */
const COMMON_CHART_KINDS: readonly NamespacedKind[] = [
  ...PRUNED_KINDS,
  HPA_KIND,
  { apiVersion: 'v1', kind: 'ServiceAccount', plural: 'serviceaccounts' },
  VOLUME_CLAIM,
  { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', plural: 'poddisruptionbudgets' },
];

/**
 * Lists the namespaced kinds in the chart or manifests, or returns null if those cannot be loaded. Cluster-scoped kinds
 * are left out because a Role cannot grant them.
 */
const listNamespacedKindsInRelease = async (planning: PlanningContext): Promise<readonly NamespacedKind[] | null> => {
  const source = await planning.wholeRelease.loadSource(planning.namespace);
  if (!source.ok) return null;
  const objects = [...source.value.objects, ...source.value.migrations.map(({ object }) => object)];
  const locate = await createObjectRefResolver(planning, objects);
  if (!locate.ok) return null;
  return objects.flatMap((object) => locate.value(object) ?? []).filter(({ namespace }) => namespace !== '');
};

const listPermissionsForFollowersInput = (text: string | null): readonly Permission[] => {
  if (text === null) return [];
  const words = text.split(/[\s,]+/).map((entry) => entry.split('/')[0]?.toLowerCase().split('.')[0]);
  const namedKinds = FOLLOWER_KINDS.filter(({ kind, plural, short }) =>
    [kind.toLowerCase(), plural, short].some((word) => words.includes(word)),
  );
  if (namedKinds.length > 0 && !/[=(!]/.test(text))
    return namedKinds.map((type) => buildKindPermission(type, ['get', 'patch'], 'update `followers`'));
  return FOLLOWER_KINDS.flatMap((type) => [
    buildKindPermission(type, ['list'], 'find `followers`'),
    toConditionalPermission(buildKindPermission(type, ['get', 'patch'], ''), `if a follower is a ${type.kind}`),
  ]);
};

/**
 * Lists, by kind, the RBAC permissions that any release of this chart or these manifests may need. Unlike
 * `listPermissionsForPlannedChanges`, this works without access to the cluster's objects.
 */
export const listKindPermissions = async (planning: PlanningContext): Promise<readonly Permission[]> => {
  const { wholeRelease, namespace } = planning;
  if (wholeRelease.spec === undefined) return [];
  const { followers, pruneSelector } = wholeRelease.spec;
  const helm = wholeRelease.getHelmClient(namespace);
  const waitsForWorkloads =
    helm?.ok === true && helm.value.command.hasFlag('--wait', '--atomic', '--rollback-on-failure');
  const verbs = [...WRITE_VERBS];
  if (waitsForWorkloads) verbs.push('list', 'watch');
  const kinds = await listNamespacedKindsInRelease(planning);

  const permissions: Permission[] = [];
  if (helm !== null)
    permissions.push(buildKindPermission(SECRET, ['get', 'list', 'create', 'update', 'delete'], "keep Helm's history"));
  for (const type of kinds ?? []) {
    permissions.push(
      buildKindPermission(type, ['get'], 'compare the objects of the application'),
      toConditionalPermission(buildKindPermission(type, verbs, ''), `if a release changes ${type.plural}`),
    );
    if (type.kind === JOB.kind)
      permissions.push(buildKindPermission({ ...type, ...POD }, ['list'], 'report failed migrations'));
  }
  if (kinds === null && helm !== null) {
    for (const type of COMMON_CHART_KINDS)
      permissions.push(
        toConditionalPermission(buildKindPermission(type, ['get', ...verbs], ''), `if the chart has ${type.plural}`),
      );
  }
  if (pruneSelector !== null) {
    for (const type of [...PRUNED_KINDS, ...(kinds ?? [])])
      permissions.push(
        buildKindPermission(type, ['list'], 'find objects to `prune`'),
        toConditionalPermission(
          buildKindPermission(type, ['get', 'delete'], ''),
          `if \`prune\` deletes ${type.plural}`,
        ),
      );
  }
  if (wholeRelease.spec.applyPaths.length > 0) permissions.push(ROLLBACK_RECORD_PERMISSION);
  if (pruneSelector !== null || kinds?.some(mayOwnVolumeClaims)) permissions.push(LIST_CLAIMS_PERMISSION);
  permissions.push(...listPermissionsForFollowersInput(followers));
  return permissions;
};

/** Helm stores its history in Secrets. Helm 4 also patches every object, and watches them with `--wait`. */
const listHelmPermissions = (
  { wholeRelease, namespace }: PlanningContext,
  { renderedRelease }: DesiredRelease,
  refs: readonly ObjectRef[],
): readonly Permission[] => {
  const helm = wholeRelease.getHelmClient(namespace);
  if (!helm?.ok) return [];
  const waitsForWorkloads = helm.value.command.hasFlag('--wait', '--atomic', '--rollback-on-failure');
  const verbs: string[] = [];
  if (renderedRelease?.isServerSide) {
    verbs.push('patch');
    if (waitsForWorkloads) verbs.push('list', 'watch');
  }
  const permissions = refs.map((ref) => buildObjectPermission(ref, verbs));
  if (waitsForWorkloads) permissions.push(buildObjectPermission({ ...REPLICA_SET, namespace }, ['list']));
  permissions.push({
    ...buildObjectPermission({ ...SECRET, namespace }, ['list']),
    optional: ['get', 'create', 'update', 'delete'],
  });
  return permissions;
};

const buildPlannedObjectPermission = ({ ref, live, request }: PlannedObject): Permission => {
  if (request === null) return buildObjectPermission(ref, ['get']);
  // A new object also needs `patch`, to remove the action's annotation from it later.
  // Only a rollback deletes it, so a release goes on without that verb.
  if (live === null) return { ...buildObjectPermission(ref, ['get', 'create', 'patch']), optional: ['delete'] };
  // ConfigMaps and Secrets also need `create` and `delete`, because the canary's pods read a temporary copy with the
  // new content.
  const isConfig = ref.plural === CONFIG_MAP.plural || ref.plural === SECRET.plural;
  return buildObjectPermission(ref, isConfig ? ['get', 'create', 'patch', 'delete'] : ['get', 'patch']);
};

interface PlannedObjects {
  readonly items: readonly PlannedObject[];
  readonly deleted: readonly ObjectRef[];
  readonly migrations: readonly PlannedMigration[];
  /** References to all objects and migrations of the release. */
  readonly refs: readonly ObjectRef[];
}

/** Lists the RBAC permissions needed for the changes of one planned release. */
export const listPermissionsForPlannedChanges = (
  planning: PlanningContext,
  desiredRelease: DesiredRelease,
  { items, deleted, migrations, refs }: PlannedObjects,
): readonly Permission[] => {
  const permissions = [
    ...items.map(buildPlannedObjectPermission),
    ...deleted.map((ref) => buildObjectPermission(ref, ['get', 'delete'])),
  ];
  for (const { ref } of migrations) {
    permissions.push(buildObjectPermission(ref, ['get', 'create', 'patch', 'delete']));
    if (isJobKind(ref)) permissions.push(buildObjectPermission({ ...POD, namespace: ref.namespace }, ['list']));
  }
  if (
    desiredRelease.via === 'apply' &&
    desiredRelease.undoneDigest === undefined &&
    planning.wholeRelease.spec?.pruneSelector != null
  ) {
    for (const type of listKindsSearchedByPrune(refs, planning.namespace))
      permissions.push(
        buildKindPermission({ ...type, namespace: planning.namespace }, ['list'], 'find objects to `prune`'),
      );
  }
  if (desiredRelease.via === 'apply') permissions.push(ROLLBACK_RECORD_PERMISSION);
  if (deleted.length > 0 || migrations.some(({ ref }) => mayOwnVolumeClaims(ref)))
    permissions.push(LIST_CLAIMS_PERMISSION);
  return [...permissions, ...listHelmPermissions(planning, desiredRelease, refs)];
};
