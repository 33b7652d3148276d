import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';

// Builders and readers of Kuma's MeshHTTPRoutes for tests. They are independent of the adapter under test.

export const buildKumaRouteRef = (kind = 'MeshHTTPRoute', plural = 'meshhttproutes'): ObjectRef =>
  createObjectRef({ apiVersion: 'kuma.io/v1alpha1', kind, plural }, 'shop', 'checkout');

/** A Kuma backendRef can identify a Service in three ways: by name, by service tag or by labels. */
export const buildBackendByName = (name: string, extraFields: UnknownRecord = {}): UnknownRecord => ({
  kind: 'MeshService',
  name,
  port: 80,
  ...extraFields,
});
export const buildBackendByTag = (name: string, extraFields: UnknownRecord = {}): UnknownRecord => ({
  kind: 'MeshService',
  name: `${name}_shop_svc_80`,
  ...extraFields,
});
export const buildBackendByLabels = (name: string, extraFields: UnknownRecord = {}): UnknownRecord => ({
  kind: 'MeshService',
  labels: { 'kuma.io/display-name': name, 'k8s.kuma.io/namespace': 'shop', 'kuma.io/zone': 'east' },
  port: 80,
  ...extraFields,
});

export const buildKumaRule = (backendRefs: readonly unknown[], prefix = '/'): UnknownRecord => ({
  matches: [{ path: { type: 'PathPrefix', value: prefix } }],
  default: { filters: [{ type: 'RequestHeaderModifier', requestHeaderModifier: {} }], backendRefs },
});
export const buildKumaDestination = (rules: readonly unknown[], name = 'checkout'): UnknownRecord => ({
  targetRef: { kind: 'MeshService', name, namespace: 'shop', sectionName: 'http' },
  rules,
});
export const buildKumaRoute = (
  to: unknown,
  ref = buildKumaRouteRef(),
  changes: Partial<KubeObject['metadata']> = {},
): KubeObject => ({
  apiVersion: ref.apiVersion,
  kind: ref.kind,
  metadata: { name: ref.name, namespace: 'shop', uid: 'uid-1', generation: 2, resourceVersion: '5', ...changes },
  spec: { targetRef: { kind: 'Mesh' }, to } as UnknownRecord,
});
export const buildKumaSnapshot = (to: unknown, ref = buildKumaRouteRef()): ClusterSnapshot =>
  createClusterSnapshot([{ ref, object: buildKumaRoute(to, ref) }]);

export const getKumaServiceName = (entry: unknown): string => {
  const { name, labels } = asRecord(entry);
  return String(name ?? asRecord(labels)['kuma.io/display-name']).split('_')[0] ?? '';
};
const getBackendNamespace = (entry: unknown): unknown => asRecord(entry)['namespace'] ?? 'shop';
export const isKumaStableBackend = (entry: unknown): boolean =>
  getKumaServiceName(entry) === 'checkout' && getBackendNamespace(entry) === 'shop';
export const isKumaCanaryBackend = (entry: unknown): boolean => getKumaServiceName(entry) === 'checkout-canary';
export const getKumaBackendWeight = (entry: unknown): number => Number(asRecord(entry)['weight'] ?? 1);
export const sumKumaWeights = (entries: readonly unknown[]): number =>
  entries.reduce<number>((sum, entry) => sum + getKumaBackendWeight(entry), 0);

const getRulesForDestination = (to: unknown): readonly UnknownRecord[] => asArray(asRecord(to)['rules']).map(asRecord);
export const getKumaBackendRefs = (rule: UnknownRecord): readonly unknown[] =>
  asArray(asRecord(rule['default'])['backendRefs']);
export const listKumaRules = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])['to']).flatMap(getRulesForDestination);

/** Applies `edit` to the backendRefs of every rule in the route. */
export const withEditedKumaBackends = (
  object: KubeObject,
  edit: (refs: readonly unknown[]) => readonly unknown[],
): KubeObject => {
  const spec = asRecord(object['spec']);
  const to = asArray(spec['to']).map((destination) => ({
    ...asRecord(destination),
    rules: getRulesForDestination(destination).map((rule) => ({
      ...rule,
      default: { ...asRecord(rule['default']), backendRefs: edit(getKumaBackendRefs(rule)) },
    })),
  }));
  return { ...object, spec: { ...spec, to } };
};
