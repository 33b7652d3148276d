import { KNATIVE_REVISION_KIND } from '../../../../src/base/kube/knative.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../../src/base/kube/refs.ts';
import type { Target } from '../../../../src/base/model/target.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import { buildRouterTarget } from './routes.ts';

// Builders and readers of Knative Services and Revisions for tests. They are independent of the adapters under test.

export const knativeServiceRef: ObjectRef = {
  apiVersion: 'serving.knative.dev/v1',
  kind: 'Service',
  plural: 'services',
  namespace: 'shop',
  name: 'checkout',
};
export const [STABLE_REVISION, CANARY_REVISION] = ['checkout-00007', 'checkout-00008'];
export const buildRevisionRef = (name: string): ObjectRef => createObjectRef(KNATIVE_REVISION_KIND, 'shop', name);

const buildKnativeTemplate = (image: string) => ({
  metadata: { annotations: { 'autoscaling.knative.dev/max-scale': '10' } },
  spec: { containerConcurrency: 0, containers: [{ name: 'user-container', image, resources: {} }] },
});
export const [OLD_KNATIVE_TEMPLATE, NEW_KNATIVE_TEMPLATE] = [
  buildKnativeTemplate('app:1'),
  buildKnativeTemplate('app:2'),
];

export const LATEST_REVISION_TARGET = { latestRevision: true, percent: 100 };
export const buildPinnedTarget = (revisionName: string, percent: number, rest: object = {}) => ({
  latestRevision: false,
  percent,
  revisionName,
  ...rest,
});

export const knativeTarget: Target = buildRouterTarget([knativeServiceRef], {
  router: 'knative',
  canaryDeployment: CANARY_REVISION,
  service: null,
  canaryService: null,
  images: [{ container: 'user-container', image: 'app:2' }],
  revisions: {
    workloadAdapter: 'knative',
    title: 'Knative Service',
    stable: STABLE_REVISION,
    previousVersion: OLD_KNATIVE_TEMPLATE,
    newVersion: NEW_KNATIVE_TEMPLATE,
  },
});

export const buildKsvcCondition = (type: string, status = 'True', reason = '', message = '') => ({
  type,
  status,
  reason,
  message,
});

export interface KnativeServiceOptions {
  readonly template?: object;
  readonly created?: string;
  readonly ready?: string;
  readonly conditions?: readonly object[];
  readonly metadata?: object;
}

export const getKnativeTraffic = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])['traffic']).map(asRecord);

/** Adds the status that Knative's controllers write once they have observed the Service's current generation. */
export const withReconciledKnativeStatus = (object: KubeObject, options: KnativeServiceOptions = {}): KubeObject => {
  const previousStatus = asRecord(object['status']);
  const ready = options.ready ?? previousStatus['latestReadyRevisionName'] ?? STABLE_REVISION;
  return {
    ...object,
    status: {
      observedGeneration: object.metadata.generation ?? 0,
      conditions:
        options.conditions ?? ['ConfigurationsReady', 'Ready', 'RoutesReady'].map((type) => buildKsvcCondition(type)),
      latestCreatedRevisionName: options.created ?? previousStatus['latestCreatedRevisionName'] ?? STABLE_REVISION,
      latestReadyRevisionName: ready,
      traffic: getKnativeTraffic(object).map((entry) => ({ ...entry, revisionName: entry['revisionName'] ?? ready })),
    },
  };
};

export const buildKnativeService = (traffic: unknown, options: KnativeServiceOptions = {}): KubeObject =>
  withReconciledKnativeStatus(
    {
      apiVersion: knativeServiceRef.apiVersion,
      kind: knativeServiceRef.kind,
      metadata: {
        name: knativeServiceRef.name,
        namespace: 'shop',
        uid: 'uid-1',
        generation: 3,
        resourceVersion: '10',
        ...options.metadata,
      },
      spec: { template: options.template ?? OLD_KNATIVE_TEMPLATE, traffic },
    },
    options,
  );

export const buildKnativeRevision = (
  name: string,
  conditions: readonly object[] = [buildKsvcCondition('Ready')],
  image = 'app:1',
): KubeObject => ({
  apiVersion: knativeServiceRef.apiVersion,
  kind: 'Revision',
  metadata: { name, namespace: 'shop', uid: `uid-${name}`, generation: 1 },
  spec: buildKnativeTemplate(image).spec,
  status: { observedGeneration: 1, conditions },
});
