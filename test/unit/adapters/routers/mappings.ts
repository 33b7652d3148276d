import { ANNOTATION_PREFIX } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asRecord } from '../../../../src/base/util/shape.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';

// Builders and readers of Emissary Mappings for tests. They are independent of the adapter under test.

export const buildMappingRef = (name = 'checkout', version = 'v3alpha1'): ObjectRef => ({
  apiVersion: `getambassador.io/${version}`,
  kind: 'Mapping',
  plural: 'mappings',
  namespace: 'shop',
  name,
});

export const buildMapping = (ref: ObjectRef, spec: object, metadata: object = {}): KubeObject => ({
  apiVersion: ref.apiVersion,
  kind: ref.kind,
  metadata: {
    name: ref.name,
    namespace: ref.namespace,
    uid: `uid-${ref.name}`,
    generation: 2,
    resourceVersion: '10',
    ...metadata,
  },
  spec: { hostname: 'shop.example', prefix: '/', service: 'checkout:80', ...spec },
});

export const buildMappingsSnapshot = (...objects: readonly KubeObject[]): ClusterSnapshot =>
  createClusterSnapshot(
    objects.map((object) => ({
      ref: buildMappingRef(object.metadata.name, object.apiVersion.split('/')[1]),
      object,
    })),
  );

export const readMappingUserFields = ({ metadata, ...content }: KubeObject): unknown => ({
  ...content,
  labels: metadata.labels ?? {},
  annotations: Object.fromEntries(
    Object.entries(metadata.annotations ?? {}).filter(([key]) => !key.startsWith(ANNOTATION_PREFIX)),
  ),
});

const getSpec = (object: KubeObject) => asRecord(object['spec']);
const computeMappingGroupKey = (object: KubeObject): string => {
  const { service: _s, weight: _w, stats_name: _n, add_linkerd_headers: _l, ...match } = getSpec(object);
  return JSON.stringify(match);
};

/**
 * Computes Emissary's traffic split for each group of Mappings. Stable's Mapping has no weight, so it gets the traffic
 * that the canary's does not.
 */
export const readMappingSplits = (snapshot: ClusterSnapshot): readonly { stable: number; canary: number }[] => {
  const mappings = [...snapshot.values()].filter(({ kind }) => kind === 'Mapping');
  const isCanary = (object: KubeObject): boolean => /checkout-canary/.test(String(getSpec(object)['service']));
  return mappings
    .filter((object) => getSpec(object)['shadow'] !== true && /checkout(?!-)/.test(String(getSpec(object)['service'])))
    .map((object) => {
      const canaryMapping = mappings.find(
        (candidate) => isCanary(candidate) && computeMappingGroupKey(candidate) === computeMappingGroupKey(object),
      );
      const canary = canaryMapping === undefined ? 0 : Number(getSpec(canaryMapping)['weight']);
      return { stable: 100 - canary, canary };
    });
};
