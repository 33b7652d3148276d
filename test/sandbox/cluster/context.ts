import type { KubeObject } from './objects.ts';
import type { ApiResource } from './resources.ts';
import { findResourceByPlural } from './resources.ts';
import type { ObjectStore } from './store.ts';
import { listStoredObjects } from './store.ts';

/** The delays of the simulated cluster, in ms. Tests can change them while it runs. */
export interface ClusterPace {
  /**
   * The time from a pod's creation until it is ready. The template annotation `sandbox/start-delay` (`2s`, `500ms`)
   * overrides it.
   */
  startDelayMs: number;
  /** The time from a pod's deletion until its process exits. The annotation `sandbox/stop-delay` overrides it. */
  stopDelayMs: number;
  /** The time from a change of a route until its status reports the change. */
  routeStatusDelayMs: number;
  /** The time from a change of a route or of endpoints until traffic follows it. */
  routeApplyDelayMs: number;
  /** While set, the gateway neither reports nor applies anything. */
  gatewayIsFrozen: boolean;
  /** While set, the workload controllers do nothing. */
  controllersAreFrozen: boolean;
  /** The number of nodes that new pods are spread over. */
  nodes: number;
  /** The number of pods that the nodes can run in a namespace. Further pods are unschedulable. */
  maxPods: number | null;
}

export interface ClusterContext {
  readonly store: ObjectStore;
  readonly pace: ClusterPace;
  readonly timers: Set<NodeJS.Timeout>;
  /** The keys of the pending reconciliations, so that many events cause only one. */
  readonly due: Set<string>;
  readonly state: { stopped: boolean };
}

const requireResource = (group: string, plural: string): ApiResource => {
  const resource = findResourceByPlural(group, plural);
  if (resource === undefined) throw new Error(`${plural} is not served`);
  return resource;
};

export const AUTOSCALERS = requireResource('autoscaling', 'horizontalpodautoscalers');
export const PODS = requireResource('', 'pods');
export const SERVICES = requireResource('', 'services');
export const DEPLOYMENTS = requireResource('apps', 'deployments');
export const JOBS = requireResource('batch', 'jobs');
export const REPLICA_SETS = requireResource('apps', 'replicasets');
export const ENDPOINT_SLICES = requireResource('discovery.k8s.io', 'endpointslices');
export const HTTP_ROUTES = requireResource('gateway.networking.k8s.io', 'httproutes');
export const GRPC_ROUTES = requireResource('gateway.networking.k8s.io', 'grpcroutes');
export const KNATIVE_SERVICES = requireResource('serving.knative.dev', 'services');
export const REVISIONS = requireResource('serving.knative.dev', 'revisions');
export const GATEWAYS = requireResource('gateway.networking.k8s.io', 'gateways');

export const DEFAULT_PACE: Readonly<ClusterPace> = {
  startDelayMs: 300,
  stopDelayMs: 300,
  routeStatusDelayMs: 30,
  routeApplyDelayMs: 60,
  gatewayIsFrozen: false,
  controllersAreFrozen: false,
  nodes: 1,
  maxPods: null,
};

export const scheduleAfter = (context: ClusterContext, ms: number, action: () => void): void => {
  const timer = setTimeout(() => {
    context.timers.delete(timer);
    if (!context.state.stopped) action();
  }, ms);
  context.timers.add(timer);
};

/** Runs the action after `ms`, unless an action with the same key is already pending. */
export const scheduleOnce = (context: ClusterContext, key: string, ms: number, action: () => void): void => {
  if (context.due.has(key)) return;
  context.due.add(key);
  scheduleAfter(context, ms, () => {
    context.due.delete(key);
    action();
  });
};

export const isControllerOwner = (owner: KubeObject, object: KubeObject): boolean =>
  object.metadata.ownerReferences?.some(({ uid, controller }) => controller === true && uid === owner.metadata.uid) ??
  false;

export const listOwnedObjects = (context: ClusterContext, resource: ApiResource, owner: KubeObject): KubeObject[] =>
  listStoredObjects(context.store, resource, owner.metadata.namespace ?? '').filter((object) =>
    isControllerOwner(owner, object),
  );

export const formatCurrentTimestamp = (): string => new Date().toISOString().replace(/\.\d+Z$/, 'Z');

/** Parses a duration such as `2s` or `300ms`. Returns the fallback for any other text. */
export const parseDurationMs = (text: string | undefined, fallback: number): number => {
  const [, amount, unit] = /^([\d.]+)(ms|s|m)$/.exec(text ?? '') ?? [];
  if (amount === undefined) return fallback;
  if (unit === 'm') return Number(amount) * 60_000;
  if (unit === 's') return Number(amount) * 1000;
  return Number(amount);
};

export const buildControllerReference = (
  owner: KubeObject,
): NonNullable<KubeObject['metadata']['ownerReferences']>[number] => ({
  apiVersion: owner.apiVersion,
  kind: owner.kind,
  name: owner.metadata.name,
  uid: owner.metadata.uid ?? '',
  controller: true,
  blockOwnerDeletion: true,
});
