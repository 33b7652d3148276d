// The RBAC permissions that the objects of an application need.
import {
  CONFIG_MAP,
  groupOf,
  HORIZONTAL_POD_AUTOSCALER,
  JOB,
  type ObjectRef,
  type Permission,
  POD,
  REPLICA_SET,
  type ResourceKind,
  SECRET,
} from '../../kube/objects/objects.ts';
import { conditional } from '../../kube/objects/rbac.ts';
import type { Migration } from '../../rollout/model/application.ts';
import { mayHoldClaims } from '../objects/retention.ts';
import { FOLLOWER_KINDS, isJob } from '../objects/workloads.ts';
import { VOLUME_CLAIM } from '../tasks/delete.ts';
import { type Item, locator, permissionOn } from './compare.ts';
import type { Planning, Wanted } from './planning.ts';
import { PRUNED_KINDS } from './prune.ts';

type Kind = ResourceKind & { readonly namespace?: string };

const WRITE = ['create', 'patch', 'delete'];

const on = (type: Kind, verbs: readonly string[], why: string): Permission => ({
  group: groupOf(type),
  resource: type.plural,
  verbs,
  why,
  ...(type.namespace !== undefined && { namespace: type.namespace }),
});

const ROLLBACK_KEY: Permission = {
  ...on(SECRET, [], 'encrypt the content that `command: rollback` restores'),
  optional: ['get', 'create'],
};
const CLAIM_OWNERS: Permission = {
  ...on(VOLUME_CLAIM, [], 'keep objects that own a volume claim'),
  optional: ['list'],
};

/** Helm cannot render a chart without reading its Secrets, so the first Role covers the kinds that charts usually have. */
const USUAL: readonly Kind[] = [
  ...PRUNED_KINDS,
  HORIZONTAL_POD_AUTOSCALER,
  { apiVersion: 'v1', kind: 'ServiceAccount', plural: 'serviceaccounts' },
  VOLUME_CLAIM,
  { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', plural: 'poddisruptionbudgets' },
];

/** The namespaced kinds of the chart or manifests; null: they cannot be read. A Role cannot grant cluster-scoped kinds. */
const kindsOf = async (planning: Planning): Promise<readonly Kind[] | null> => {
  const source = await planning.application.source(planning.namespace);
  if (!source.ok) return null;
  const objects = [...source.value.objects, ...source.value.migrations.map(({ object }) => object)];
  const locate = await locator(planning, objects);
  return locate.ok
    ? objects.flatMap((one) => locate.value(one) ?? []).filter(({ namespace }) => namespace !== '')
    : null;
};

const ofFollowers = (text: string | null): readonly Permission[] => {
  if (text === null) return [];
  const words = text.split(/[\s,]+/).map((entry) => entry.split('/')[0]?.toLowerCase().split('.')[0]);
  const named = FOLLOWER_KINDS.filter(({ kind, plural, short }) =>
    [kind.toLowerCase(), plural, short].some((word) => words.includes(word)),
  );
  return named.length > 0 && !/[=(!]/.test(text)
    ? named.map((type) => on(type, ['get', 'patch'], 'update `followers`'))
    : FOLLOWER_KINDS.flatMap((type) => [
        on(type, ['list'], 'find `followers`'),
        conditional(on(type, ['get', 'patch'], ''), `if a follower is a ${type.kind}`),
      ]);
};

/** For any release of the application, by kind. Unlike the plan, this works without access to the cluster's objects. */
export const applicationPermissions = async (planning: Planning): Promise<readonly Permission[]> => {
  const { application, namespace } = planning;
  if (application.spec === undefined) return [];
  const { followers, prune } = application.spec;
  const helm = application.helm(namespace);
  const waits = helm?.ok === true && helm.value.command.has('--wait', '--atomic', '--rollback-on-failure');
  const verbs = [...WRITE, ...(waits ? ['list', 'watch'] : [])];
  const kinds = await kindsOf(planning);
  const pruned = prune === null ? [] : [...PRUNED_KINDS, ...(kinds ?? [])];
  return [
    ...(helm === null ? [] : [on(SECRET, ['get', 'list', 'create', 'update', 'delete'], "keep Helm's history")]),
    ...(kinds ?? []).flatMap((type) => [
      on(type, ['get'], 'compare the objects of the application'),
      conditional(on(type, verbs, ''), `if a release changes ${type.plural}`),
      ...(type.kind === JOB.kind ? [on({ ...type, ...POD }, ['list'], 'report failed migrations')] : []),
    ]),
    ...(kinds === null && helm !== null ? USUAL : []).map((type) =>
      conditional(on(type, ['get', ...verbs], ''), `if the chart has ${type.plural}`),
    ),
    ...pruned.flatMap((type) => [
      on(type, ['list'], 'find objects to `prune`'),
      conditional(on(type, ['get', 'delete'], ''), `if \`prune\` deletes ${type.plural}`),
    ]),
    ...(application.spec.apply.length > 0 ? [ROLLBACK_KEY] : []),
    ...(prune !== null || kinds?.some(mayHoldClaims) ? [CLAIM_OWNERS] : []),
    ...ofFollowers(followers),
  ];
};

/** Helm keeps its history in Secrets, and Helm 4 applies and watches every object. */
const listHelmPermissions = (
  { application, namespace }: Planning,
  { rendered }: Wanted,
  refs: readonly ObjectRef[],
): readonly Permission[] => {
  const helm = application.helm(namespace);
  if (!helm?.ok) return [];
  const waits = helm.value.command.has('--wait', '--atomic', '--rollback-on-failure');
  const verbs = rendered?.isServerSide ? ['patch', ...(waits ? ['list', 'watch'] : [])] : [];
  return [
    ...refs.map((ref) => permissionOn(ref, verbs)),
    ...(waits ? [permissionOn({ ...REPLICA_SET, namespace }, ['list'])] : []),
    { ...permissionOn({ ...SECRET, namespace }, ['list']), optional: ['get', 'create', 'update', 'delete'] },
  ];
};

const getItemPermission = ({ ref, live, request }: Item): Permission => {
  if (request === null) return permissionOn(ref, ['get']);
  // A new object is patched to remove the action's annotation from it.
  if (live === null) return permissionOn(ref, ['get', 'create', 'patch']);
  // The canary's copy of config is created and deleted.
  const isConfig = ref.plural === CONFIG_MAP.plural || ref.plural === SECRET.plural;
  return permissionOn(ref, isConfig ? ['get', 'create', 'patch', 'delete'] : ['get', 'patch']);
};

interface PlannedObjects {
  readonly items: readonly Item[];
  readonly deleted: readonly ObjectRef[];
  readonly migrations: readonly Migration[];
  /** All objects and migrations of the release. */
  readonly refs: readonly ObjectRef[];
}

/** The permissions for the changes of one planned release. */
export const listPlanPermissions = (
  planning: Planning,
  wanted: Wanted,
  { items, deleted, migrations, refs }: PlannedObjects,
): readonly Permission[] => {
  const permissions = [...items.map(getItemPermission), ...deleted.map((ref) => permissionOn(ref, ['get', 'delete']))];
  for (const { ref } of migrations) {
    permissions.push(permissionOn(ref, ['get', 'create', 'patch', 'delete']));
    if (isJob(ref)) permissions.push(permissionOn({ ...POD, namespace: ref.namespace }, ['list']));
  }
  if (wanted.via === 'apply') permissions.push(ROLLBACK_KEY);
  if ((wanted.via === 'apply' && deleted.length > 0) || migrations.some(({ ref }) => mayHoldClaims(ref)))
    permissions.push(CLAIM_OWNERS);
  return [...permissions, ...listHelmPermissions(planning, wanted, refs)];
};
