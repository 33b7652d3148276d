// The ConfigMaps and Secrets that a pod spec names, optional ones included.
import { type Fields, isFields } from '../../util/shape.ts';

export interface ConfigName {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
}

/** By the key that holds a reference: in `env`, `envFrom`, volumes and projected volumes. */
const KINDS: ReadonlyMap<string, ConfigName['kind']> = new Map([
  ['configMap', 'ConfigMap'],
  ['configMapRef', 'ConfigMap'],
  ['configMapKeyRef', 'ConfigMap'],
  ['secret', 'Secret'],
  ['secretRef', 'Secret'],
  ['secretKeyRef', 'Secret'],
  ['nodePublishSecretRef', 'Secret'],
  ['imagePullSecrets', 'Secret'],
]);

const mapNames = (value: unknown, rename: (config: ConfigName) => string, kind?: ConfigName['kind']): unknown => {
  if (Array.isArray(value)) return value.map((item) => mapNames(item, rename, kind));
  if (!isFields(value)) return value;
  const entries = Object.entries(value).map(([key, child]) =>
    kind !== undefined && (key === 'name' || key === 'secretName') && typeof child === 'string'
      ? [key, rename({ kind, name: child })]
      : [key, mapNames(child, rename, KINDS.get(key))],
  );
  return Object.fromEntries(entries);
};

export const isSameConfig = (one: ConfigName, other: { readonly kind: string; readonly name: string }): boolean =>
  one.kind === other.kind && one.name === other.name;

export const configNamesOf = (podSpec: Fields): readonly ConfigName[] => {
  const found: ConfigName[] = [];
  mapNames(podSpec, (config) => {
    found.push(config);
    return config.name;
  });
  return found;
};

/** The pod spec reads each copy instead of its original. */
export const withConfigCopies = (
  podSpec: Fields,
  copies: readonly (ConfigName & { readonly copy: string })[] = [],
): Fields =>
  mapNames(podSpec, (config) => copies.find((one) => isSameConfig(one, config))?.copy ?? config.name) as Fields;
