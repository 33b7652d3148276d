import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import type { ClusterSnapshot } from '../../../conformance/world.ts';
import { buildObjectForRef, createSnapshotBuilder } from './weighted-backends.ts';

/** Builders of Consul ServiceSplitters for tests. They are independent of the adapter under test. */

export const SPLITTER_REF: ObjectRef = {
  apiVersion: 'consul.hashicorp.com/v1alpha1',
  kind: 'ServiceSplitter',
  plural: 'servicesplitters',
  namespace: 'shop',
  name: 'checkout',
};

export const buildConsulSplit = (service: string, weight: number, extraFields: UnknownRecord = {}): UnknownRecord => ({
  service,
  weight,
  ...extraFields,
});
export const getConsulSplits = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])['splits']).map(asRecord);

/**
 * Adds the Synced condition as Consul's controller writes it: github.com/hashicorp/consul-k8s at a507b1d,
 * control-plane/api/v1alpha1/status.go.
 */
export const withSyncedCondition = (
  object: KubeObject,
  status = 'True',
  reason?: string,
  message?: string,
): KubeObject => ({
  ...object,
  status: { conditions: [{ type: 'Synced', status, reason, message }], lastSyncedTime: '2026-01-01T00:00:00Z' },
});

export const buildServiceSplitter = (
  splits: unknown,
  {
    name = SPLITTER_REF.name,
    annotations = {},
  }: { name?: string; annotations?: Readonly<Record<string, string>> } = {},
): KubeObject => withSyncedCondition(buildObjectForRef({ ...SPLITTER_REF, name }, { splits }, annotations));

export const buildSplittersSnapshot: (...objects: readonly KubeObject[]) => ClusterSnapshot = createSnapshotBuilder(
  SPLITTER_REF.plural,
);
