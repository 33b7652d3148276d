import { isDeepStrictEqual } from 'node:util';
import type { SuiteAssertions } from '../../harness/claims.ts';
import { getValueAtPath, type KubeObject } from '../../harness/json.ts';
import { CUSTOM_KINDS, getCollectionPath, NEIGHBOUR_KINDS } from '../../harness/kinds.ts';
import type { ApiPath } from '../../harness/kube.ts';
import { type NamespaceSnapshot, SNAPSHOT_KINDS, takeNamespaceSnapshot } from '../../harness/leftovers.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService } from '../../harness/objects.ts';
import type { E2eShop, SuiteContext } from '../../harness/shop.ts';

/** The kinds that a release may change, and the kinds of the objects around it. */
export const ALL_SNAPSHOT_KINDS: Readonly<Record<string, (namespace: string) => ApiPath>> = {
  ...SNAPSHOT_KINDS,
  ...Object.fromEntries(
    [...CUSTOM_KINDS, ...NEIGHBOUR_KINDS].map(({ kind }) => [kind, (ns: string) => getCollectionPath(kind, ns)]),
  ),
};

/** Objects of these kinds are created and deleted with their owners, so they are not compared. */
const TRANSIENT_KINDS = ['ReplicaSet', 'Pod', 'EndpointSlice', 'Lease', 'Job'];

/** Builds the default shop of a case: the `checkout` Deployment with three replicas, its Service and its route. */
export const buildStandardShopObjects = (namespace: string): readonly KubeObject[] => [
  buildAppDeployment({ namespace, name: 'checkout', version: '1.0' }),
  buildHttpService(namespace, 'checkout'),
  buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]),
];

/**
 * Builds another owner's object, such as a policy. Its kind must be in the harness's list of kinds. `fields` holds
 * `spec` and any other top-level fields.
 */
export const buildForeignObject = (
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
  const listKeys = (value: unknown, key: string): readonly string[] =>
    Object.keys((getValueAtPath(value, key) as object) ?? {});
  return ['metadata', 'spec', 'data', 'value'].flatMap((section) =>
    [...new Set([...listKeys(before, section), ...listKeys(after, section)])]
      .filter((key) => !isDeepStrictEqual(getValueAtPath(before, section, key), getValueAtPath(after, section, key)))
      .map(
        (key) =>
          `${section}.${key}: ${JSON.stringify(getValueAtPath(before, section, key))} changed to ${JSON.stringify(getValueAtPath(after, section, key))}`,
      ),
  );
};

/**
 * Asserts that every object that existed in the namespace before is unchanged, apart from those in `except`
 * (`Kind/name`).
 */
export const expectExistingObjectsUnchanged = (
  claims: SuiteAssertions,
  before: NamespaceSnapshot,
  after: NamespaceSnapshot,
  except: readonly string[],
): void => {
  const compared = [...before].filter(
    ([name]) => !TRANSIENT_KINDS.includes(name.split('/')[0] ?? '') && !except.includes(name),
  );
  const changed = compared.flatMap(([name, original]) => {
    const current = after.get(name);
    if (current === undefined) return [`${name} was deleted`];
    if (isDeepStrictEqual(withoutServerFields(original), withoutServerFields(current))) return [];
    return [`${name}: ${describeChangedFields(original, current).join('; ')}`];
  });
  const names = compared
    .map(([name]) => name)
    .filter((name) => !/^(ConfigMap\/kube-root-ca|ServiceAccount)/.test(name));
  claims.claim(
    'every object that existed before the run is unchanged',
    changed.length === 0 && compared.length > 0,
    changed.length === 0 ? names.join(', ') : changed,
  );
};

export const snapshotAllKinds = ({ kube }: SuiteContext, shop: E2eShop): Promise<NamespaceSnapshot> =>
  takeNamespaceSnapshot(kube, shop, ALL_SNAPSHOT_KINDS);
