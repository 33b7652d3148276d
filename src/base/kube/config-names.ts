// Lists and renames the ConfigMaps and Secrets that a pod spec references, including optional ones.
import { isRecord, type UnknownRecord } from '../util/shape.ts';

export interface ConfigName {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
}

/**
 * Maps each pod spec key that holds a reference to the kind that it references. The keys occur in `env`, `envFrom`,
 * volumes and projected volumes.
 */
const KIND_BY_REFERENCE_KEY: ReadonlyMap<string, ConfigName['kind']> = new Map([
  ['configMap', 'ConfigMap'],
  ['configMapRef', 'ConfigMap'],
  ['configMapKeyRef', 'ConfigMap'],
  ['secret', 'Secret'],
  ['secretRef', 'Secret'],
  ['secretKeyRef', 'Secret'],
  ['nodePublishSecretRef', 'Secret'],
  ['imagePullSecrets', 'Secret'],
]);

const mapConfigReferenceNames = (
  value: unknown,
  rename: (config: ConfigName) => string,
  kind?: ConfigName['kind'],
): unknown => {
  if (Array.isArray(value)) return value.map((item) => mapConfigReferenceNames(item, rename, kind));
  if (!isRecord(value)) return value;
  const entries = Object.entries(value).map(([key, child]) =>
    kind !== undefined && (key === 'name' || key === 'secretName') && typeof child === 'string'
      ? [key, rename({ kind, name: child })]
      : [key, mapConfigReferenceNames(child, rename, KIND_BY_REFERENCE_KEY.get(key))],
  );
  return Object.fromEntries(entries);
};

export const isSameConfig = (config: ConfigName, other: { readonly kind: string; readonly name: string }): boolean =>
  config.kind === other.kind && config.name === other.name;

export const listConfigNames = (podSpec: UnknownRecord): readonly ConfigName[] => {
  const configs: ConfigName[] = [];
  mapConfigReferenceNames(podSpec, (config) => {
    configs.push(config);
    return config.name;
  });
  return configs;
};

/** Returns the pod spec with its references to ConfigMaps and Secrets renamed to the temporary copies in `copies`. */
export const withConfigCopies = (
  podSpec: UnknownRecord,
  copies: readonly (ConfigName & { readonly copy: string })[] = [],
): UnknownRecord =>
  mapConfigReferenceNames(
    podSpec,
    (config) => copies.find((candidate) => isSameConfig(candidate, config))?.copy ?? config.name,
  ) as UnknownRecord;
