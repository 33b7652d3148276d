import { expect } from 'vitest';
import type { RuleId } from '../../../../../src/base/findings/catalog/index.ts';
import { COPIED_RESOURCE_KINDS } from '../../../../../src/base/kube/copied-kinds.ts';
import { createFencingGuard } from '../../../../../src/base/kube/fencing-tokens.ts';
import {
  DEPLOYMENT,
  ENDPOINT_SLICE,
  getApiGroup,
  HPA_KIND,
  type KubeObject,
  type Metadata,
  ObjectCache,
  POD,
  REPLICA_SET,
  SCALED_OBJECT,
  SERVICE,
} from '../../../../../src/base/kube/objects.ts';
import { isListRef, type ReadRef, type ResourceKind, toCacheKey } from '../../../../../src/base/kube/refs.ts';
import type { ImageChange } from '../../../../../src/base/model/spec.ts';
import type { Target } from '../../../../../src/base/model/target.ts';
import type { WorkloadRequest } from '../../../../../src/base/ports/workload.ts';
import { deploymentWorkload } from '../../../../../src/core/workloads/index.ts';

export type LabelMap = Readonly<Record<string, string>>;

export const WORKLOAD_NAMESPACE = 'shop';

/** Overrides for a workload request. `images` is shorthand for a version with these images. */
export type WorkloadRequestOverrides = Partial<WorkloadRequest> & { readonly images?: readonly ImageChange[] };

export const buildCheckoutWorkloadRequest = ({
  images = [{ container: null, image: 'app:2' }],
  ...changes
}: WorkloadRequestOverrides = {}): WorkloadRequest => ({
  rolloutId: 'r1',
  namespace: WORKLOAD_NAMESPACE,
  deployment: 'checkout',
  service: null,
  newVersion: { kind: 'images', images },
  canaryDeployment: null,
  copiedKinds: [],
  uncopiedObjects: [],
  splitUnit: 'requests',
  annotations: { 'example.com/run': 'https://example.invalid/1' },
  ...changes,
});

export const workloadGuard = createFencingGuard(WORKLOAD_NAMESPACE, 'checkout', 'token-1', 'r1');

export const buildShopObject = (type: ResourceKind, name: string, rest: Record<string, unknown> = {}): KubeObject => {
  const { metadata, ...fields } = rest;
  return {
    apiVersion: type.apiVersion,
    kind: type.kind,
    metadata: {
      name,
      namespace: WORKLOAD_NAMESPACE,
      uid: `uid-${type.kind}-${name}`,
      resourceVersion: '7',
      ...(metadata as Partial<Metadata> | undefined),
    },
    ...fields,
  };
};

export interface HealthyDeploymentOptions {
  readonly name?: string;
  readonly replicas?: number;
  readonly labels?: LabelMap;
  readonly selector?: unknown;
  readonly spec?: Record<string, unknown>;
  readonly podSpec?: Record<string, unknown>;
  readonly templateAnnotations?: LabelMap;
  readonly status?: Record<string, unknown>;
  readonly metadata?: Record<string, unknown>;
}

/** Builds a healthy Deployment, as the API server would return it. */
export const buildHealthyDeployment = (options: HealthyDeploymentOptions = {}): KubeObject => {
  const { name = 'checkout', replicas = 3, labels = { app: name }, podSpec = {} } = options;
  return buildShopObject(DEPLOYMENT, name, {
    metadata: { generation: 4, ...options.metadata },
    spec: {
      replicas,
      revisionHistoryLimit: 5,
      progressDeadlineSeconds: 90,
      strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%' } },
      selector: options.selector ?? { matchLabels: labels },
      template: {
        metadata: {
          creationTimestamp: null,
          labels,
          ...(options.templateAnnotations === undefined ? {} : { annotations: options.templateAnnotations }),
        },
        spec: { containers: [{ name: 'app', image: 'app:1', ports: [{ containerPort: 8080 }] }], ...podSpec },
      },
      ...options.spec,
    },
    status: {
      observedGeneration: 4,
      replicas,
      updatedReplicas: replicas,
      readyReplicas: replicas,
      availableReplicas: replicas,
      ...options.status,
    },
  });
};

export const buildClusterIpService = (
  name: string,
  selector: LabelMap | undefined,
  rest: Record<string, unknown> = {},
): KubeObject => {
  const { spec, ...others } = rest;
  return buildShopObject(SERVICE, name, {
    spec: {
      type: 'ClusterIP',
      clusterIP: '10.0.0.7',
      clusterIPs: ['10.0.0.7'],
      ...(selector === undefined ? {} : { selector }),
      ports: [{ name: 'http', port: 80, targetPort: 8080 }],
      ...(spec as Record<string, unknown> | undefined),
    },
    ...others,
  });
};

export const buildControllerOwnerRefs = (owner: KubeObject) => [
  {
    apiVersion: owner.apiVersion,
    kind: owner.kind,
    name: owner.metadata.name,
    uid: owner.metadata.uid ?? '',
    controller: true,
  },
];

export const getPodTemplateLabels = (workload: KubeObject): LabelMap =>
  (workload['spec'] as { template: { metadata: { labels: LabelMap } } }).template.metadata.labels;

export const buildOwnedReplicaSet = (owner: KubeObject, hash: string, revision = 1, replicas = 3): KubeObject =>
  buildShopObject(REPLICA_SET, `${owner.metadata.name}-${hash}`, {
    metadata: {
      labels: getPodTemplateLabels(owner),
      ownerReferences: buildControllerOwnerRefs(owner),
      annotations: { 'deployment.kubernetes.io/revision': `${revision}` },
    },
    spec: { replicas },
    status: { replicas },
  });

export interface OwnedPodOptions {
  readonly name?: string;
  readonly status?: Record<string, unknown>;
  readonly labels?: LabelMap;
  readonly metadata?: Record<string, unknown>;
}

export const READY_POD_STATUS = { conditions: [{ type: 'Ready', status: 'True' }] };

export const buildOwnedPod = (owner: KubeObject | null, suffix: string, options: OwnedPodOptions = {}): KubeObject => {
  const namePrefix = owner === null ? 'stray-' : `${owner.metadata.name}-`.slice(0, 58);
  return buildShopObject(POD, options.name ?? `${namePrefix}${suffix}`, {
    metadata: {
      labels: options.labels ?? owner?.metadata.labels ?? {},
      ...(owner === null ? {} : { ownerReferences: buildControllerOwnerRefs(owner) }),
      ...options.metadata,
    },
    status: { phase: 'Running', ...READY_POD_STATUS, ...options.status },
  });
};

export interface SliceEndpoint {
  readonly pod: string;
  readonly ready?: boolean | null;
  readonly terminating?: boolean;
}

export const buildServiceEndpointSlice = (
  serviceName: string,
  endpoints: readonly SliceEndpoint[],
  name = `${serviceName}-1`,
): KubeObject =>
  buildShopObject(ENDPOINT_SLICE, name, {
    metadata: { labels: { 'kubernetes.io/service-name': serviceName } },
    endpoints: endpoints.map(({ pod: podName, ready = true, terminating = false }) => ({
      addresses: ['10.1.0.1'],
      conditions: { ready, terminating },
      targetRef: { kind: 'Pod', name: podName, uid: `uid-Pod-${podName}` },
    })),
  });

const READABLE_KINDS = [
  DEPLOYMENT,
  REPLICA_SET,
  POD,
  SERVICE,
  ENDPOINT_SLICE,
  HPA_KIND,
  SCALED_OBJECT,
  ...Object.values(COPIED_RESOURCE_KINDS),
] as const;

/**
 * Matches labels against a list's label selector, as the API server does. Supports `key`, `key=value` and `key in
 * (a,b)`.
 */
const matchesListSelector = (labels: LabelMap, selector: string): boolean =>
  selector === '' ||
  selector.split(/,(?![^(]*\))/).every((part) => {
    const [, inKey, values] = /^(\S+) in \((.*)\)$/.exec(part) ?? [];
    if (inKey !== undefined) return (values ?? '').split(',').includes(labels[inKey] ?? '\n');
    const [key = '', value] = part.split('=');
    return value === undefined ? key in labels : labels[key] === value;
  });

/** Builds the cache that results from reading these refs in a cluster with these objects. */
export const buildCacheFromObjects = (refs: readonly ReadRef[], objects: readonly KubeObject[]): ObjectCache => {
  const listObjectsOfKind = (ref: ReadRef) =>
    objects.filter(
      (candidate) =>
        getApiGroup(candidate) === getApiGroup(ref) &&
        READABLE_KINDS.some(({ kind }) => kind === ref.kind && kind === candidate.kind),
    );
  return new ObjectCache({
    objects: new Map(
      refs
        .filter((ref) => !isListRef(ref))
        .map((ref) => [
          toCacheKey(ref),
          listObjectsOfKind(ref).find(({ metadata }) => 'name' in ref && metadata.name === ref.name) ?? null,
        ]),
    ),
    lists: new Map(
      refs
        .filter(isListRef)
        .map((ref) => [
          toCacheKey(ref),
          listObjectsOfKind(ref).filter(({ metadata }) =>
            matchesListSelector(metadata.labels ?? {}, ref.labelSelector),
          ),
        ]),
    ),
  });
};

export const resolveWorkloadFromObjects = (objects: readonly KubeObject[], changes: WorkloadRequestOverrides = {}) => {
  const workloadRequest = buildCheckoutWorkloadRequest(changes);
  return deploymentWorkload.resolve(
    buildCacheFromObjects(deploymentWorkload.discoveryReads(workloadRequest), objects),
    workloadRequest,
  );
};

/** Resolves the target, and adds the router fields that pre-flight would. Fails the test if there is no target. */
export const resolveTargetOrThrow = (
  objects: readonly KubeObject[],
  changes: WorkloadRequestOverrides = {},
): Target => {
  const { target, findings } = resolveWorkloadFromObjects(objects, changes);
  if (target === null) throw new Error(`no target: ${JSON.stringify(findings)}`);
  return { ...target, router: 'gateway-api', routes: [] };
};

export const buildCacheForTarget = (target: Target, objects: readonly KubeObject[], includePods = true): ObjectCache =>
  buildCacheFromObjects(deploymentWorkload.listReads(target, includePods), objects);

/** Plans the canary Deployment or Service, and returns the object as the API server would after creating it. */
export const createPlannedCanaryObject = (
  cache: ObjectCache,
  target: Target,
  kind: 'canary' | 'canary-service',
  replicas = 1,
): KubeObject => {
  const stage = kind === 'canary' ? { kind, replicas } : { kind };
  const planned = deploymentWorkload.planStage(cache, target, stage, workloadGuard);
  if (!planned.ok) throw new Error(planned.problem);
  const [createRequest, ...others] = planned.value;
  if (createRequest === undefined || others.length > 0 || createRequest.verb !== 'create')
    throw new Error('expected one create');
  const body = JSON.parse(JSON.stringify(createRequest.body)) as KubeObject;
  return {
    ...body,
    metadata: { ...body.metadata, uid: `uid-${body.kind}-${body.metadata.name}`, resourceVersion: '9' },
  };
};

/** Matches a string that contains these names and numbers as whole words, in this order, with any text between them. */
export const stringWithWordsInOrder = (...words: readonly (string | number)[]): unknown => {
  const parts = words.map((word) => String(word).replace(/[.*+?^${}()|[\]\\]/g, '\\$&'));
  return expect.stringMatching(new RegExp(parts.map((part) => `(?<!\\w)${part}(?!\\w)`).join('.*'), 's'));
};

/** Builds a `toMatchObject` matcher for a finding of this rule whose message contains these words. */
export const buildRuleMatcher = (rule: RuleId, ...words: readonly (string | number)[]): object => ({
  rule,
  message: stringWithWordsInOrder(...words),
});
