import { KNATIVE_REVISION_KIND } from '../../../src/kube/objects/knative.ts';
import { createObjectRef, type KubeObject, type ObjectRef } from '../../../src/kube/objects/objects.ts';
import type { Target } from '../../../src/model/plan.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { targetOf } from './routes.ts';

// Builders and readers of Knative Services and Revisions for tests. They are independent of the adapters under test.

export const ref: ObjectRef = {
  apiVersion: 'serving.knative.dev/v1',
  kind: 'Service',
  plural: 'services',
  namespace: 'shop',
  name: 'checkout',
};
export const [STABLE, CANARY] = ['checkout-00007', 'checkout-00008'];
export const revisionRef = (name: string): ObjectRef => createObjectRef(KNATIVE_REVISION_KIND, 'shop', name);

const buildKnativeTemplate = (image: string) => ({
  metadata: { annotations: { 'autoscaling.knative.dev/max-scale': '10' } },
  spec: { containerConcurrency: 0, containers: [{ name: 'user-container', image, resources: {} }] },
});
export const [OLD, NEW] = [buildKnativeTemplate('app:1'), buildKnativeTemplate('app:2')];

export const LATEST = { latestRevision: true, percent: 100 };
export const pin = (revisionName: string, percent: number, rest: object = {}) => ({
  latestRevision: false,
  percent,
  revisionName,
  ...rest,
});

export const target: Target = targetOf([ref], {
  router: 'knative',
  canaryDeployment: CANARY,
  service: null,
  canaryService: null,
  images: [{ container: 'user-container', image: 'app:2' }],
  succeeds: { workload: 'knative', title: 'Knative Service', stable: STABLE, before: OLD, released: NEW },
});

export const condition = (type: string, status = 'True', reason = '', message = '') => ({
  type,
  status,
  reason,
  message,
});

export interface Told {
  readonly template?: object;
  readonly created?: string;
  readonly ready?: string;
  readonly conditions?: readonly object[];
  readonly metadata?: object;
}

export const entriesOf = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])['traffic']).map(asRecord);

/** Adds the status that Knative's controllers write once they have observed the Service's current generation. */
export const settled = (object: KubeObject, options: Told = {}): KubeObject => {
  const previousStatus = asRecord(object['status']);
  const ready = options.ready ?? previousStatus['latestReadyRevisionName'] ?? STABLE;
  return {
    ...object,
    status: {
      observedGeneration: object.metadata.generation ?? 0,
      conditions: options.conditions ?? ['ConfigurationsReady', 'Ready', 'RoutesReady'].map((type) => condition(type)),
      latestCreatedRevisionName: options.created ?? previousStatus['latestCreatedRevisionName'] ?? STABLE,
      latestReadyRevisionName: ready,
      traffic: entriesOf(object).map((entry) => ({ ...entry, revisionName: entry['revisionName'] ?? ready })),
    },
  };
};

export const serviceOf = (traffic: unknown, options: Told = {}): KubeObject =>
  settled(
    {
      apiVersion: ref.apiVersion,
      kind: ref.kind,
      metadata: {
        name: ref.name,
        namespace: 'shop',
        uid: 'uid-1',
        generation: 3,
        resourceVersion: '10',
        ...options.metadata,
      },
      spec: { template: options.template ?? OLD, traffic },
    },
    options,
  );

export const revisionOf = (
  name: string,
  conditions: readonly object[] = [condition('Ready')],
  image = 'app:1',
): KubeObject => ({
  apiVersion: ref.apiVersion,
  kind: 'Revision',
  metadata: { name, namespace: 'shop', uid: `uid-${name}`, generation: 1 },
  spec: buildKnativeTemplate(image).spec,
  status: { observedGeneration: 1, conditions },
});
