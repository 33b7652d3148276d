// The permissions for any release of an application, by kind. Unlike the plan, this works without access to the cluster's objects.
import {
  CONFIG_MAP,
  groupOf,
  HORIZONTAL_POD_AUTOSCALER,
  JOB,
  type Permission,
  POD,
  type ResourceKind,
  SECRET,
  SERVICE,
} from '../../kube/objects/objects.ts';
import { conditional } from '../../kube/objects/rbac.ts';
import { FOLLOWER_KINDS } from '../objects/workloads.ts';
import { locator } from './compare.ts';
import type { Planning } from './wanted.ts';

type Kind = ResourceKind & { readonly namespace?: string };

const WRITE = ['create', 'patch', 'delete'];

const on = (type: Kind, verbs: readonly string[], why: string): Permission => ({
  group: groupOf(type),
  resource: type.plural,
  verbs,
  why,
  ...(type.namespace !== undefined && { namespace: type.namespace }),
});

const INGRESS: Kind = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' };

/** The kinds that `prune` lists in any case. */
const PRUNED: readonly Kind[] = [CONFIG_MAP, SECRET, SERVICE, ...FOLLOWER_KINDS, JOB, INGRESS];

/** Helm cannot render a chart without reading its Secrets, so the first Role covers the kinds that charts usually have. */
const USUAL: readonly Kind[] = [
  ...PRUNED,
  HORIZONTAL_POD_AUTOSCALER,
  { apiVersion: 'v1', kind: 'ServiceAccount', plural: 'serviceaccounts' },
  { apiVersion: 'v1', kind: 'PersistentVolumeClaim', plural: 'persistentvolumeclaims' },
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

export const applicationPermissions = async (planning: Planning): Promise<readonly Permission[]> => {
  const { application, namespace } = planning;
  if (application.spec === undefined) return [];
  const { followers, prune } = application.spec;
  const helm = application.helm(namespace);
  const waits = helm?.ok === true && helm.value.command.has('--wait', '--atomic', '--rollback-on-failure');
  const verbs = [...WRITE, ...(waits ? ['list', 'watch'] : [])];
  const kinds = await kindsOf(planning);
  const pruned = prune === null ? [] : [...PRUNED, ...(kinds ?? [])];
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
    ...ofFollowers(followers),
  ];
};
