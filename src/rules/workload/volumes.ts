import { createFinding, type Finding } from '../../findings/finding.ts';
import { asBuiltInKind } from '../../kube/objects/built-in.ts';
import {
  createListRef,
  getCachedList,
  type KubeObject,
  type ListRef,
  type ObjectCache,
  type ResourceKind,
  toCacheKey,
} from '../../kube/objects/objects.ts';
import { getPodSpec, listObjectItems } from '../../kube/objects/pods.ts';
import type { Target } from '../../model/plan.ts';
import type { ClusterCheck } from '../../ports/rule.ts';
import { asString } from '../../util/shape.ts';
import { findVersionDeployment } from '../../workloads/deployment/canary/version-objects.ts';
import { toSanitizedLine } from '../../workloads/deployment/read/shape.ts';
import { withReleasedTemplate } from '../../workloads/deployment/read/template.ts';

const PERSISTENT_VOLUME_CLAIM: ResourceKind = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  plural: 'persistentvolumeclaims',
};

const getPvcListRef = ({ namespace }: Target): ListRef => createListRef(PERSISTENT_VOLUME_CLAIM, namespace);

/**
 * Lists the PersistentVolumeClaims that the new version's pods mount by name. Generic ephemeral volumes are skipped,
 * because each pod gets its own claim.
 */
const listMountedClaimNames = (cache: ObjectCache, target: Target): readonly string[] => {
  const stable = findVersionDeployment(cache, target, 'stable');
  if (stable === null) return [];
  const { template } = withReleasedTemplate(stable, target);
  const volumes = listObjectItems(getPodSpec(template).volumes);
  return [...new Set(volumes.flatMap((volume) => asString(volume.persistentVolumeClaim?.claimName) ?? []))];
};

type VolumeSharing = 'shared' | 'one-node' | 'one-pod';

/**
 * The access modes in a claim's status take precedence over its spec, because the bound volume may differ from the
 * request.
 */
const classifyClaimAccessMode = (claim: KubeObject): VolumeSharing => {
  const { spec, status } = asBuiltInKind('PersistentVolumeClaim', claim);
  const modes = status?.accessModes?.length ? status.accessModes : (spec?.accessModes ?? []);
  if (modes.includes('ReadWriteMany') || modes.includes('ReadOnlyMany')) return 'shared';
  return modes.includes('ReadWriteOnce') ? 'one-node' : modes.includes('ReadWriteOncePod') ? 'one-pod' : 'shared';
};

const SHARED_VOLUME_ADVICE = 'Use a ReadWriteMany volume, or keep that state outside the pods.';

const checkVolumeClaims = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const claims = getCachedList(cache, getPvcListRef(target));
  if (!cache.lists.has(toCacheKey(getPvcListRef(target)))) return [];
  return listMountedClaimNames(cache, target).flatMap((name) => {
    const claim = claims.find(({ metadata }) => metadata.name === name);
    const where = `PersistentVolumeClaim ${target.namespace}/${toSanitizedLine(name)}`;
    const allow = `PersistentVolumeClaim/${toSanitizedLine(name)}`;
    if (claim === undefined) {
      const message = `${where} does not exist, so the new version's pods would stay Pending.`;
      return [createFinding('pvc-missing', where, message, 'Create it first.', { allow })];
    }
    const mode = classifyClaimAccessMode(claim);
    if (mode === 'one-pod') {
      const message = `${where} is ReadWriteOncePod, so a canary pod cannot start while stable uses it.`;
      return [createFinding('pvc-read-write-once-pod', where, message, SHARED_VOLUME_ADVICE)];
    }
    const message = `${where} is ReadWriteOnce. A canary pod on another node would not start, and on the same node both versions would write to the volume.`;
    return mode === 'shared'
      ? []
      : [createFinding('pvc-read-write-once', where, message, SHARED_VOLUME_ADVICE, { allow })];
  });
};

/** Detects volumes that stable and the canary cannot mount at the same time. */
export const volumesCheck: ClusterCheck = {
  name: 'volumes',
  withoutRoute: true,
  reads: ({ target }, cache) => (listMountedClaimNames(cache, target).length > 0 ? [getPvcListRef(target)] : []),
  permissions: [
    {
      group: '',
      resource: 'persistentvolumeclaims',
      verbs: [],
      optional: ['list'],
      why: "check that both versions can mount stable's volumes",
    },
  ],
  find: ({ target }, cache) => checkVolumeClaims(cache, target),
};
