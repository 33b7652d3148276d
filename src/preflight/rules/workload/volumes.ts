import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import type { KubeObject, ObjectCache } from '../../../base/kube/objects.ts';
import { withReleasedTemplate } from '../../../base/kube/pod-template.ts';
import { getPodSpec, listObjectItems } from '../../../base/kube/pods.ts';
import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import type { Target } from '../../../base/model/target.ts';
import { asString } from '../../../base/util/shape.ts';
import { findVersionDeployment } from '../../../core/workloads/pods.ts';
import { defineRule } from '../define-rule.ts';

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
  if (modes.includes('ReadWriteOnce')) return 'one-node';
  return modes.includes('ReadWriteOncePod') ? 'one-pod' : 'shared';
};

const SHARED_VOLUME_ADVICE = 'Use a ReadWriteMany volume, or keep that state outside the pods.';

/** Detects volumes that stable and the canary cannot mount at the same time. */
export const volumesCheck = defineRule({
  name: 'volumes',
  isRouteIndependent: true,
  lists: [
    {
      kind: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', plural: 'persistentvolumeclaims' },
      why: "check that both versions can mount stable's volumes",
      isNeeded: ({ cache, target }) => listMountedClaimNames(cache, target).length > 0,
    },
  ],
  check: ({ cache, target }, report, claims) => {
    if (claims === null) return;
    for (const name of listMountedClaimNames(cache, target)) {
      const claim = claims.find(({ metadata }) => metadata.name === name);
      const where = `PersistentVolumeClaim ${target.namespace}/${toSanitizedLine(name)}`;
      const allow = `PersistentVolumeClaim/${toSanitizedLine(name)}`;
      if (claim === undefined) {
        const message = `${where} does not exist, so the new version's pods would stay Pending.`;
        report('pvc-missing', { where, message, advice: 'Create it first.', allow });
        continue;
      }
      const sharing = classifyClaimAccessMode(claim);
      if (sharing === 'one-pod') {
        const message = `${where} is ReadWriteOncePod, so a canary pod cannot start while stable uses it.`;
        report('pvc-read-write-once-pod', { where, message, advice: SHARED_VOLUME_ADVICE });
      } else if (sharing === 'one-node') {
        const message = `${where} is ReadWriteOnce. A canary pod on another node would not start, and on the same node both versions would write to the volume.`;
        report('pvc-read-write-once', { where, message, advice: SHARED_VOLUME_ADVICE, allow });
      }
    }
  },
});
