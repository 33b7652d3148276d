// Decides when each change is applied, and which config the canary gets a copy of. Pure.
import { configNamesOf, isSameConfig } from '../../kube/objects/config-names.ts';
import { fitName } from '../../kube/objects/fencing-tokens.ts';
import { groupOf, type KubeObject, type ResourceKind } from '../../kube/objects/objects.ts';
import type { Change, ConfigCopy } from '../../rollout/model/application.ts';
import { canonical, fieldsOf } from '../../util/shape.ts';
import { templateDigest } from '../objects/record.ts';
import { imagesOf, matchingImages, podSpecIn, rollsPods, selectsPodsOf } from '../objects/workloads.ts';
import type { Item } from './compare.ts';

export interface Ordering {
  readonly items: readonly Item[];
  /** The Deployment that gets the canary, as it will be. */
  readonly main: KubeObject | null;
  readonly stable: KubeObject | null;
  /** Whether a release that was rolled back created this object. */
  readonly isLeftOver: (live: KubeObject) => boolean;
  readonly namespace: string;
  /** The Jobs that read the new config. */
  readonly migrations: readonly KubeObject[];
  readonly routeKinds: readonly ResourceKind[];
  readonly rolloutId: string;
}

/** New objects of these kinds do nothing until a pod uses them, and a pod may not start without them. In order of creation. */
const PREREQUISITES = [
  ...['Namespace', 'CustomResourceDefinition', 'PriorityClass', 'StorageClass', 'ServiceAccount'],
  ...['ClusterRole', 'ClusterRoleBinding', 'Role', 'RoleBinding', 'ConfigMap', 'Secret'],
  ...['SecretStore', 'ExternalSecret', 'SealedSecret', 'SecretProviderClass', 'Issuer', 'Certificate'],
  ...['PersistentVolume', 'PersistentVolumeClaim'],
];
const AUTOSCALERS = ['HorizontalPodAutoscaler', 'ScaledObject', 'VerticalPodAutoscaler'];

const rankOf = ({ ref }: Pick<Change, 'ref'>): number =>
  PREREQUISITES.includes(ref.kind)
    ? PREREQUISITES.indexOf(ref.kind)
    : ['apps', 'batch'].includes(groupOf(ref))
      ? 101
      : 100;

const runsApp = ({ main }: Ordering, workload: KubeObject): boolean =>
  matchingImages(
    workload,
    imagesOf(main)
      .filter(isAppContainer(main))
      .map(({ image }) => image),
  ).length > 0;

/** The first container: init containers and sidecars are shared with databases and other apps. */
const isAppContainer =
  (main: KubeObject | null) =>
  ({ container }: { readonly container: string }): boolean =>
    container === fieldsOf([podSpecIn(main)['containers']].flat()[0])['name'];

/** A new backend such as Redis is needed too: a workload behind a Service that does not run the app's image. */
const isNeededFirst = (ordering: Ordering, { ref, next }: Item): boolean => {
  if (ref.apiVersion === 'v1' && ref.kind === 'Service') return !selectsPodsOf(next, ordering.main);
  if (!rollsPods(ref)) return PREREQUISITES.includes(ref.kind);
  return (
    !runsApp(ordering, next) &&
    ordering.items.some((one) => one.ref.kind === 'Service' && selectsPodsOf(one.next, next))
  );
};

const isLast = ({ routeKinds }: Ordering, { ref }: Item): boolean =>
  AUTOSCALERS.includes(ref.kind) || routeKinds.some((kind) => kind.kind === ref.kind && groupOf(kind) === groupOf(ref));

const contentOf = (config: KubeObject): string => canonical([config['data'] ?? {}, config['binaryData'] ?? {}]);

const reads = (workload: KubeObject | null, { ref }: Item): boolean =>
  configNamesOf(podSpecIn(workload)).some((config) => isSameConfig(config, ref));

/** The changes to all objects but the main Deployment, in the order in which they are applied. */
export const orderChanges = (
  ordering: Ordering,
): { readonly changes: readonly Change[]; readonly copies: readonly ConfigCopy[] } => {
  const { items, main, stable, isLeftOver, namespace, migrations, rolloutId } = ordering;
  // An object that a rolled-back release left is treated as new again, unless stable reads it.
  const early = items.filter(
    (item) => (item.live === null || (isLeftOver(item.live) && !reads(stable, item))) && isNeededFirst(ordering, item),
  );
  const config = items
    .filter((item) => !early.includes(item))
    .filter(
      ({ ref, live, next }) =>
        ref.apiVersion === 'v1' && ref.namespace === namespace && live !== null && contentOf(live) !== contentOf(next),
    );
  const whenOf = (item: Item): Change['when'] => {
    if (early.includes(item)) return 'before';
    if (config.includes(item) && reads(main, item)) return 'canary';
    return isLast(ordering, item) ? 'last' : 'after';
  };
  const written = items
    .filter((item) => item.request !== null || early.includes(item))
    .map((item): Change => ({ ref: item.ref, action: item.live === null ? 'create' : 'update', when: whenOf(item) }));
  // A worker would otherwise keep the old environment until its next release.
  const restarts = items
    .filter(
      ({ ref, live, next }) =>
        rollsPods(ref) && ref.namespace === namespace && templateDigest(live) === templateDigest(next),
    )
    .filter(({ next }) => runsApp(ordering, next) && config.some((one) => reads(next, one)))
    .map(({ ref }): Change => ({ ref, action: 'restart', when: 'after' }));
  const copies = config
    .filter((item) => [main, ...migrations].some((workload) => reads(workload, item)))
    .map(
      ({ ref: { kind, name } }): ConfigCopy => ({
        kind: kind === 'Secret' ? 'Secret' : 'ConfigMap',
        name,
        copy: fitName(`${name}-canary-${rolloutId.slice(0, 8).toLowerCase()}`, 253),
      }),
    );
  return { changes: [...written.toSorted((a, b) => rankOf(a) - rankOf(b)), ...restarts], copies };
};
