import { type Finding, finding } from '../../findings/finding.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import {
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  type ResourceKind,
  refKey,
} from '../../kube/objects/objects.ts';
import { entriesOf, podSpecOf } from '../../kube/objects/pods.ts';
import type { ClusterRule } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { textOf } from '../../util/shape.ts';
import { deploymentIn } from '../../workloads/deployment/canary/arms.ts';
import { plain } from '../../workloads/deployment/read/shape.ts';
import { withNewTemplate } from '../../workloads/deployment/read/template.ts';

const CLAIM: ResourceKind = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', plural: 'persistentvolumeclaims' };

const claims = ({ namespace }: Target): ListRef => listRef(CLAIM, namespace);

/** Claims that the new version's pods mount by name; generic ephemeral volumes have one of their own for each pod. */
const claimNames = (cache: ObjectCache, target: Target): readonly string[] => {
  const stable = deploymentIn(cache, target, 'stable');
  if (stable === null) return [];
  const { template } = withNewTemplate(stable, target);
  const volumes = entriesOf(podSpecOf(template).volumes);
  return [...new Set(volumes.flatMap((volume) => textOf(volume.persistentVolumeClaim?.claimName) ?? []))];
};

type Mode = 'shared' | 'one-node' | 'one-pod';

/** What is bound may do less than what was asked for. */
const modeOf = (claim: KubeObject): Mode => {
  const { spec, status } = asKind('PersistentVolumeClaim', claim);
  const modes = status?.accessModes?.length ? status.accessModes : (spec?.accessModes ?? []);
  if (modes.includes('ReadWriteMany') || modes.includes('ReadOnlyMany')) return 'shared';
  return modes.includes('ReadWriteOnce') ? 'one-node' : modes.includes('ReadWriteOncePod') ? 'one-pod' : 'shared';
};

const SHARE = 'Use a ReadWriteMany volume, or keep that state outside the pods.';

const find = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const listed = listIn(cache, claims(target));
  if (!cache.lists.has(refKey(claims(target)))) return [];
  return claimNames(cache, target).flatMap((name) => {
    const claim = listed.find(({ metadata }) => metadata.name === name);
    const where = `PersistentVolumeClaim ${target.namespace}/${plain(name)}`;
    const allow = `PersistentVolumeClaim/${plain(name)}`;
    if (claim === undefined) {
      const message = `${where} does not exist, so the new version's pods would stay Pending.`;
      return [finding('pvc-missing', where, message, 'Create it first.', { allow })];
    }
    const mode = modeOf(claim);
    if (mode === 'one-pod') {
      const message = `${where} is ReadWriteOncePod, so a canary pod cannot start while stable uses it.`;
      return [finding('pvc-read-write-once-pod', where, message, SHARE)];
    }
    const message = `${where} is ReadWriteOnce. A canary pod on another node would not start, and on the same node both versions would write to the volume.`;
    return mode === 'shared' ? [] : [finding('pvc-read-write-once', where, message, SHARE, { allow })];
  });
};

/** Volumes that two versions cannot have at the same time. */
export const volumes: ClusterRule = {
  name: 'volumes',
  withoutRoute: true,
  reads: ({ target }, cache) => (claimNames(cache, target).length > 0 ? [claims(target)] : []),
  permissions: [
    {
      group: '',
      resource: 'persistentvolumeclaims',
      verbs: [],
      optional: ['list'],
      why: "check that both versions can mount stable's volumes",
    },
  ],
  find: ({ target }, cache) => find(cache, target),
};
