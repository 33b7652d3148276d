import { isDeepStrictEqual } from 'node:util';
import type { Claims } from '../../harness/claims.ts';
import { at, type KubeObject } from '../../harness/json.ts';
import { CUSTOM_KINDS, collectionOf, NEIGHBOUR_KINDS } from '../../harness/kinds.ts';
import type { Path } from '../../harness/kube.ts';
import { deployment, httpRoute, service } from '../../harness/objects.ts';
import { KINDS, type Snapshot, snapshot } from '../../harness/remains.ts';
import type { Context, Shop } from '../../harness/shop.ts';

/** The kinds that a release may change, and the kinds of the objects around it. */
export const ALL_KINDS: Readonly<Record<string, (namespace: string) => Path>> = {
  ...KINDS,
  ...Object.fromEntries(
    [...CUSTOM_KINDS, ...NEIGHBOUR_KINDS].map(({ kind }) => [kind, (ns: string) => collectionOf(kind, ns)]),
  ),
};

/** Objects of these kinds are created and deleted with their owners, so they are not compared. */
const TRANSIENT_KINDS = ['ReplicaSet', 'Pod', 'EndpointSlice', 'Lease', 'Job'];

/** Builds the default shop of a case: the `checkout` Deployment with three replicas, its Service and its route. */
export const shopObjects = (namespace: string): readonly KubeObject[] => [
  deployment({ namespace, name: 'checkout', version: '1.0' }),
  service(namespace, 'checkout'),
  httpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]),
];

/**
 * Builds another owner's object, such as a policy. Its kind must be in the harness's list of kinds. `fields` holds
 * `spec` and any other top-level fields.
 */
export const foreignObject = (
  apiVersion: string,
  kind: string,
  metadata: KubeObject['metadata'],
  fields: object,
): KubeObject => ({ apiVersion, kind, metadata, ...fields });

const SERVER_OWNED_METADATA = new Set(['managedFields', 'resourceVersion', 'generation']);

/** Returns the fields that clients wrote, without the status and the API server's bookkeeping. */
const withoutServerFields = (object: KubeObject): unknown => {
  const { status: _status, metadata, ...rest } = object;
  return {
    ...rest,
    metadata: Object.fromEntries(Object.entries(metadata).filter(([key]) => !SERVER_OWNED_METADATA.has(key))),
  };
};

const describeChangedFields = (original: KubeObject, current: KubeObject): readonly string[] => {
  const [before, after] = [withoutServerFields(original), withoutServerFields(current)];
  const listKeys = (value: unknown, key: string): readonly string[] => Object.keys((at(value, key) as object) ?? {});
  return ['metadata', 'spec', 'data', 'value'].flatMap((section) =>
    [...new Set([...listKeys(before, section), ...listKeys(after, section)])]
      .filter((key) => !isDeepStrictEqual(at(before, section, key), at(after, section, key)))
      .map(
        (key) =>
          `${section}.${key}: ${JSON.stringify(at(before, section, key))} is ${JSON.stringify(at(after, section, key))}`,
      ),
  );
};

/**
 * Asserts that every object that existed in the namespace before is unchanged, apart from those in `except`
 * (`Kind/name`).
 */
export const claimAllEqual = (claims: Claims, before: Snapshot, after: Snapshot, except: readonly string[]): void => {
  const compared = [...before].filter(
    ([name]) => !TRANSIENT_KINDS.includes(name.split('/')[0] ?? '') && !except.includes(name),
  );
  const changed = compared.flatMap(([name, original]) => {
    const current = after.get(name);
    if (current === undefined) return [`${name} is gone`];
    if (isDeepStrictEqual(withoutServerFields(original), withoutServerFields(current))) return [];
    return [`${name}: ${describeChangedFields(original, current).join('; ')}`];
  });
  const names = compared
    .map(([name]) => name)
    .filter((name) => !/^(ConfigMap\/kube-root-ca|ServiceAccount)/.test(name));
  claims.claim(
    'every object that was there is deep-equal to what it was',
    changed.length === 0 && compared.length > 0,
    changed.length === 0 ? names.join(', ') : changed,
  );
};

export const everything = ({ kube }: Context, shop: Shop): Promise<Snapshot> => snapshot(kube, shop, ALL_KINDS);
