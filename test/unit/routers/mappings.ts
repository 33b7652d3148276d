import { ANNOTATION_PREFIX } from '../../../src/kube/objects/fencing-tokens.ts';
import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { asRecord } from '../../../src/util/shape.ts';
import { type World, worldOf } from '../../conformance/world.ts';

// Mappings of Emissary, for tests. Nothing here asks the adapter anything.

export const mapping = (name = 'checkout', version = 'v3alpha1'): ObjectRef => ({
  apiVersion: `getambassador.io/${version}`,
  kind: 'Mapping',
  plural: 'mappings',
  namespace: 'shop',
  name,
});

export const mappingOf = (ref: ObjectRef, spec: object, metadata: object = {}): KubeObject => ({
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

export const mappingWorld = (...objects: readonly KubeObject[]): World =>
  worldOf(
    objects.map((object) => ({
      ref: mapping(object.metadata.name, object.apiVersion.split('/')[1]),
      object,
    })),
  );

export const untouched = ({ metadata, ...content }: KubeObject): unknown => ({
  ...content,
  labels: metadata.labels ?? {},
  annotations: Object.fromEntries(
    Object.entries(metadata.annotations ?? {}).filter(([key]) => !key.startsWith(ANNOTATION_PREFIX)),
  ),
});

const specOf = (object: KubeObject) => asRecord(object['spec']);
const matchOf = (object: KubeObject): string => {
  const { service: _s, weight: _w, stats_name: _n, add_linkerd_headers: _l, ...match } = specOf(object);
  return JSON.stringify(match);
};

/** What Emissary makes of each group: one Mapping alone gets everything, one without a weight gets the rest. */
export const splitsOf = (world: World): readonly { stable: number; canary: number }[] => {
  const all = [...world.values()].filter(({ kind }) => kind === 'Mapping');
  const isCanary = (object: KubeObject): boolean => /checkout-canary/.test(String(specOf(object)['service']));
  return all
    .filter((object) => specOf(object)['shadow'] !== true && /checkout(?!-)/.test(String(specOf(object)['service'])))
    .map((object) => {
      const beside = all.find((one) => isCanary(one) && matchOf(one) === matchOf(object));
      const canary = beside === undefined ? 0 : Number(specOf(beside)['weight']);
      return { stable: 100 - canary, canary };
    });
};
