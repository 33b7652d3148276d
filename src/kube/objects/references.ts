import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';

/** A ConfigMap or Secret that must exist before the pods of a template can start. */
export interface Reference {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
  /** The keys that the ConfigMap or Secret must have. Empty if no particular key is required. */
  readonly keys: readonly string[];
  /** The path of the first reference in the pod template, such as `containers[app].env[LEVEL]`. */
  readonly where: string;
}

type KeyReference = Omit<Reference, 'keys'> & { readonly key: string | null };

const readRequiredReferences = (
  kind: Reference['kind'],
  source: unknown,
  nameField: string,
  where: string,
): readonly KeyReference[] => {
  const fields = fieldsOf(source);
  const name = textOf(fields[nameField]);
  if (name === null || name === '' || fields['optional'] === true) return [];
  const keys = [fields, ...listOf(fields['items']).map(fieldsOf)].flatMap((item) => textOf(item['key']) ?? []);
  return keys.length === 0 ? [{ kind, name, where, key: null }] : keys.map((key) => ({ kind, name, where, key }));
};

const listContainerReferences = (container: Fields): readonly KeyReference[] => {
  const path = `containers[${textOf(container['name']) ?? ''}]`;
  const env = listOf(container['env']).flatMap((entry) => {
    const { name, valueFrom } = fieldsOf(entry);
    const where = `${path}.env[${textOf(name) ?? ''}]`;
    return [
      ...readRequiredReferences('ConfigMap', fieldsOf(valueFrom)['configMapKeyRef'], 'name', where),
      ...readRequiredReferences('Secret', fieldsOf(valueFrom)['secretKeyRef'], 'name', where),
    ];
  });
  const envFromReferences = listOf(container['envFrom']).flatMap((entry) => [
    ...readRequiredReferences('ConfigMap', fieldsOf(entry)['configMapRef'], 'name', `${path}.envFrom`),
    ...readRequiredReferences('Secret', fieldsOf(entry)['secretRef'], 'name', `${path}.envFrom`),
  ]);
  return [...env, ...envFromReferences];
};

const listVolumeReferences = (volume: Fields): readonly KeyReference[] => {
  const where = `volumes[${textOf(volume['name']) ?? ''}]`;
  const sources = listOf(fieldsOf(volume['projected'])['sources']).map(fieldsOf);
  return [
    ...readRequiredReferences('ConfigMap', volume['configMap'], 'name', where),
    // A Secret volume is the only reference that uses `secretName` instead of `name`.
    ...readRequiredReferences('Secret', volume['secret'], 'secretName', where),
    ...sources.flatMap((source) => [
      ...readRequiredReferences('ConfigMap', source['configMap'], 'name', where),
      ...readRequiredReferences('Secret', source['secret'], 'name', where),
    ]),
  ];
};

/**
 * Lists each ConfigMap and Secret that a pod template references, except those marked `optional`. The kubelet does not
 * start the pod until they exist: https://kubernetes.io/docs/concepts/configuration/configmap/
 */
export const referencesOf = (template: unknown): readonly Reference[] => {
  const spec = fieldsOf(fieldsOf(template)['spec']);
  const containers = ['initContainers', 'containers'].flatMap((list) => listOf(spec[list]).map(fieldsOf));
  const keyReferences = [
    ...containers.flatMap(listContainerReferences),
    ...listOf(spec['volumes']).map(fieldsOf).flatMap(listVolumeReferences),
  ];
  const byObject = new Map<string, Reference>();
  for (const { key, ...reference } of keyReferences) {
    const id = `${reference.kind}/${reference.name}`;
    const existing = byObject.get(id) ?? { ...reference, keys: [] };
    const isNewKey = key !== null && !existing.keys.includes(key);
    byObject.set(id, isNewKey ? { ...existing, keys: [...existing.keys, key] } : existing);
  }
  return [...byObject.values()];
};
