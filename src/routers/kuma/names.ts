import type { ServiceHost } from '../../kube/objects/service-host.ts';
import { type Fields, isFields, textOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { copyOf, type Described } from '../base/weighted/entries.ts';

/** Labels of the MeshService that Kuma makes of a Service. https://kuma.io/docs/latest/networking/meshservice/ */
export const NAME = 'kuma.io/display-name';
const NAMESPACE = 'k8s.kuma.io/namespace';

/** How an entry names a Service. */
export interface Named extends ServiceHost {
  /** What the entry has to say to name another Service of the namespace. */
  readonly renamed: (service: string) => readonly (readonly [member: string, value: Json])[];
  readonly identity: Described['identity'];
}

/** `checkout_shop_svc_80`: the tag `kuma.io/service`, for meshes without MeshServices. https://kuma.io/docs/latest/production/dp-config/dpp-on-kubernetes/ */
export const TAG = /^([a-z0-9-]+)_([a-z0-9-]+)_svc_([0-9]+)$/;

/** By name and namespace, by the tag, or by labels (the one way from Kuma 3.0 on). null: something else than one Service. */
export const namedBy = (entry: Fields, ownNamespace: string): Named | null => {
  const name = textOf(entry['name']);
  const labels = entry['labels'];
  if (entry['kind'] !== 'MeshService') return null;
  if (name !== null) {
    const [, service, namespace, port] = TAG.exec(name) ?? [];
    const identity = ['/name'];
    if (service !== undefined && namespace !== undefined)
      return {
        name: service,
        namespace,
        identity,
        renamed: (other) => [['name', `${other}_${namespace}_svc_${port}`]],
      };
    const own = textOf(entry['namespace']) ?? ownNamespace;
    return { name, namespace: own, identity, renamed: (other) => [['name', other]] };
  }
  if (!isFields(labels)) return null;
  const [service, namespace] = [textOf(labels[NAME]), textOf(labels[NAMESPACE])];
  if (service === null || namespace === null) return null;
  const renamed = (other: string) => [['labels', copyOf(labels, { [NAME]: other })]] as const;
  return { name: service, namespace, identity: ['/labels'], renamed };
};
