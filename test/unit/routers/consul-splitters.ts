import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import type { World } from '../../conformance/world.ts';
import { objectFor, worldWith } from './lists.ts';

/** Builders of Consul ServiceSplitters for tests. They are independent of the adapter under test. */

export const SPLITTER: ObjectRef = {
  apiVersion: 'consul.hashicorp.com/v1alpha1',
  kind: 'ServiceSplitter',
  plural: 'servicesplitters',
  namespace: 'shop',
  name: 'checkout',
};

export const entry = (service: string, weight: number, extraFields: UnknownRecord = {}): UnknownRecord => ({
  service,
  weight,
  ...extraFields,
});
export const splitsIn = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])['splits']).map(asRecord);

/**
 * Adds the Synced condition as Consul's controller writes it: github.com/hashicorp/consul-k8s at a507b1d,
 * control-plane/api/v1alpha1/status.go.
 */
export const synced = (object: KubeObject, status = 'True', reason?: string, message?: string): KubeObject => ({
  ...object,
  status: { conditions: [{ type: 'Synced', status, reason, message }], lastSyncedTime: '2026-01-01T00:00:00Z' },
});

export const splitter = (
  splits: unknown,
  { name = SPLITTER.name, annotations = {} }: { name?: string; annotations?: Readonly<Record<string, string>> } = {},
): KubeObject => synced(objectFor({ ...SPLITTER, name }, { splits }, annotations));

export const worldOfSplitters: (...objects: readonly KubeObject[]) => World = worldWith(SPLITTER.plural);
