import { asArray, asRecord, asString, type UnknownRecord } from '../util/shape.ts';

/** A ConfigMap or Secret that must exist before the pods of a template can start. */
export interface ConfigReference {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
  /** The keys that the ConfigMap or Secret must have. Empty if no particular key is required. */
  readonly requiredKeys: readonly string[];
  /** The path of the first reference in the pod template, such as `containers[app].env[LEVEL]`. */
  readonly fieldPath: string;
}

type KeyReference = Omit<ConfigReference, 'requiredKeys'> & { readonly key: string | null };

const readRequiredConfigMapOrSecretKeys = (
  kind: ConfigReference['kind'],
  source: unknown,
  nameField: string,
  fieldPath: string,
): readonly KeyReference[] => {
  const fields = asRecord(source);
  const name = asString(fields[nameField]);
  if (name === null || name === '' || fields['optional'] === true) return [];
  const keys = [fields, ...asArray(fields['items']).map(asRecord)].flatMap((item) => asString(item['key']) ?? []);
  return keys.length === 0
    ? [{ kind, name, fieldPath, key: null }]
    : keys.map((key) => ({ kind, name, fieldPath, key }));
};

const listContainerConfigReferences = (container: UnknownRecord): readonly KeyReference[] => {
  const path = `containers[${asString(container['name']) ?? ''}]`;
  const env = asArray(container['env']).flatMap((entry) => {
    const { name, valueFrom } = asRecord(entry);
    const where = `${path}.env[${asString(name) ?? ''}]`;
    return [
      ...readRequiredConfigMapOrSecretKeys('ConfigMap', asRecord(valueFrom)['configMapKeyRef'], 'name', where),
      ...readRequiredConfigMapOrSecretKeys('Secret', asRecord(valueFrom)['secretKeyRef'], 'name', where),
    ];
  });
  const envFromReferences = asArray(container['envFrom']).flatMap((entry) => [
    ...readRequiredConfigMapOrSecretKeys('ConfigMap', asRecord(entry)['configMapRef'], 'name', `${path}.envFrom`),
    ...readRequiredConfigMapOrSecretKeys('Secret', asRecord(entry)['secretRef'], 'name', `${path}.envFrom`),
  ]);
  return [...env, ...envFromReferences];
};

const listVolumeConfigReferences = (volume: UnknownRecord): readonly KeyReference[] => {
  const where = `volumes[${asString(volume['name']) ?? ''}]`;
  const sources = asArray(asRecord(volume['projected'])['sources']).map(asRecord);
  return [
    ...readRequiredConfigMapOrSecretKeys('ConfigMap', volume['configMap'], 'name', where),
    // A Secret volume is the only reference that uses `secretName` instead of `name`.
    ...readRequiredConfigMapOrSecretKeys('Secret', volume['secret'], 'secretName', where),
    ...sources.flatMap((source) => [
      ...readRequiredConfigMapOrSecretKeys('ConfigMap', source['configMap'], 'name', where),
      ...readRequiredConfigMapOrSecretKeys('Secret', source['secret'], 'name', where),
    ]),
  ];
};

/**
 * Lists each ConfigMap and Secret that a pod template references, except those marked `optional`. The kubelet does not
 * start the pod until they exist: https://kubernetes.io/docs/concepts/configuration/configmap/
 */
export const listRequiredConfigReferences = (template: unknown): readonly ConfigReference[] => {
  const spec = asRecord(asRecord(template)['spec']);
  const containers = ['initContainers', 'containers'].flatMap((list) => asArray(spec[list]).map(asRecord));
  const keyReferences = [
    ...containers.flatMap(listContainerConfigReferences),
    ...asArray(spec['volumes']).map(asRecord).flatMap(listVolumeConfigReferences),
  ];
  const byObject = new Map<string, ConfigReference>();
  for (const { key, ...reference } of keyReferences) {
    const id = `${reference.kind}/${reference.name}`;
    const existing = byObject.get(id) ?? { ...reference, requiredKeys: [] };
    const isNewKey = key !== null && !existing.requiredKeys.includes(key);
    byObject.set(id, isNewKey ? { ...existing, requiredKeys: [...existing.requiredKeys, key] } : existing);
  }
  return [...byObject.values()];
};
