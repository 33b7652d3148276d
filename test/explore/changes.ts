import { GATEWAYS } from '../sandbox/cluster/context.ts';
import type { KubeObject, PodTemplate, RouteSpec, ServiceSpec, WorkloadSpec } from '../sandbox/cluster/objects.ts';
import { viewSpec } from '../sandbox/cluster/objects.ts';
import type { Sandbox } from '../sandbox/index.ts';
import { runAfterDelay } from './later.ts';
import type { ExternalChange, ReleaseShape, Schedule } from './schedule.ts';
import { getImageForBehaviour, SHOP_NAMESPACE } from './shop.ts';

const ROUTE_KINDS = { httproute: 'HTTPRoute', grpcroute: 'GRPCRoute' } as const;
const CANARY = 'checkout-canary';
const INCIDENT_MS = 4_000;
const GATEWAY_FREEZE_MS = 6_000;

const editObjectSpec = <Spec>(
  { cluster }: Sandbox,
  [apiVersion, kind, name]: readonly [apiVersion: string, kind: string, name: string],
  change: (spec: Spec) => void,
): void => {
  const liveObject = cluster.get(apiVersion, kind, SHOP_NAMESPACE, name);
  if (liveObject === null) return;
  const object = structuredClone(liveObject);
  change(viewSpec<Spec>(object));
  cluster.apply([object]);
};

const editRoute = (sandbox: Sandbox, { route }: ReleaseShape, change: (spec: RouteSpec) => void): void => {
  if (route !== 'replicas' && route !== 'selector')
    editObjectSpec<RouteSpec>(sandbox, [`${GATEWAYS.group}/v1`, ROUTE_KINDS[route], 'checkout'], change);
};

const listMatchingPods = ({ cluster }: Sandbox, matches: (pod: KubeObject) => boolean): readonly KubeObject[] =>
  cluster.list('v1', 'Pod', SHOP_NAMESPACE).filter(matches);

/** Makes 30% of the requests fail on every pod for a while, as if a database were down. */
const simulateIncident = (sandbox: Sandbox): Promise<void> => {
  const setErrorRate = (rate: string | null): void => {
    const pods = listMatchingPods(sandbox, () => true).map((pod) => {
      const { 'farm/error-rate': _before, ...annotations } = pod.metadata.annotations ?? {};
      const newAnnotations = { ...annotations, ...(rate !== null && { 'farm/error-rate': rate }) };
      return { ...pod, metadata: { ...pod.metadata, annotations: newAnnotations } };
    });
    sandbox.cluster.apply(pods);
  };
  setErrorRate('0.3');
  return runAfterDelay(INCIDENT_MS, () => setErrorRate(null));
};

const freezeGateway = ({ cluster: { pace } }: Sandbox): Promise<void> => {
  pace.gatewayIsFrozen = true;
  return runAfterDelay(GATEWAY_FREEZE_MS, () => {
    pace.gatewayIsFrozen = false;
  });
};

const STABLE = ['apps/v1', 'Deployment', 'checkout'] as const;
const SLOW_START_MS = 12_000;
const IMAGE_DELAY_MS = 5_000;
const PAUSE_MS = 30_000;

/** Makes the pods that are created within `forMs` wait for a new node. */
const slowDownNodes = ({ cluster: { pace } }: Sandbox, forMs: number): Promise<void> => {
  const { startDelayMs } = pace;
  if (startDelayMs === SLOW_START_MS) return Promise.resolve();
  pace.startDelayMs = SLOW_START_MS;
  return runAfterDelay(forMs, () => {
    pace.startDelayMs = startDelayMs;
  });
};

/** Simulates a node drain, after which the replacements must wait for a new node. */
const evictPods = (sandbox: Sandbox, pods: readonly KubeObject[]): Promise<void> => {
  const drain = slowDownNodes(sandbox, 1_000);
  for (const { metadata } of pods) sandbox.cluster.delete('v1', 'Pod', SHOP_NAMESPACE, metadata.name);
  return drain;
};

const delayImage = ({ cluster: { goneImages } }: Sandbox, image: string): Promise<void> => {
  goneImages.add(image);
  return runAfterDelay(IMAGE_DELAY_MS, () => goneImages.delete(image));
};

const pauseStable = (sandbox: Sandbox): Promise<void> => {
  const pause = (paused: boolean): void =>
    editObjectSpec<WorkloadSpec>(sandbox, STABLE, (spec) => {
      spec.paused = paused;
    });
  pause(true);
  return runAfterDelay(PAUSE_MS, () => pause(false));
};

const annotateTemplate = (sandbox: Sandbox, key: string, value: string): void =>
  editObjectSpec<WorkloadSpec>(sandbox, STABLE, ({ template }: { template: PodTemplate }) => {
    template.metadata = { ...template.metadata, annotations: { ...template.metadata?.annotations, [key]: value } };
  });

/**
 * Changes the shop as a person or another controller might. For a temporary change, it resolves once the change is
 * undone.
 */
export const applyExternalChange = async (
  sandbox: Sandbox,
  { shape, app }: Schedule,
  change: ExternalChange,
): Promise<void> => {
  const { cluster } = sandbox;
  // Simulates Helm or a GitOps tool that applies the Service again.
  if (shape.route === 'selector' && change === 'entry removed')
    return editObjectSpec<ServiceSpec>(sandbox, ['v1', 'Service', 'checkout'], (spec) => {
      spec.selector = { app: 'checkout' };
    });
  switch (change) {
    case 'weights edited':
      return editRoute(sandbox, shape, ({ rules = [] }) => {
        for (const entry of rules[0]?.backendRefs ?? []) entry.weight = entry.name === CANARY ? 33 : 67;
      });
    case 'entry removed':
      return editRoute(sandbox, shape, ({ rules = [] }) => {
        const [rule] = rules;
        if (rule !== undefined) rule.backendRefs = (rule.backendRefs ?? []).filter(({ name }) => name !== CANARY);
      });
    case 'template edited':
      return annotateTemplate(sandbox, 'shop.example/edited', 'by hand');
    case 'stable restarted':
      return annotateTemplate(sandbox, 'kubectl.kubernetes.io/restartedAt', new Date().toISOString());
    case 'stable paused':
      return pauseStable(sandbox);
    case 'canary evicted':
      return evictPods(
        sandbox,
        listMatchingPods(sandbox, ({ metadata }) => metadata.name.startsWith(`${CANARY}-`)),
      );
    case 'stable pod evicted':
      return evictPods(
        sandbox,
        listMatchingPods(sandbox, ({ metadata }) => /^checkout-\w+-\w+$/.test(metadata.name)).slice(0, 1),
      );
    case 'nodes are slow':
      return slowDownNodes(sandbox, SLOW_START_MS);
    case 'image is late':
      return delayImage(sandbox, getImageForBehaviour(app));
    case 'tag moved':
      return void cluster.movedImages.set(getImageForBehaviour(app), 'another build');
    case 'stable scaled':
      return editObjectSpec<WorkloadSpec>(sandbox, STABLE, (spec) => {
        spec.replicas = 5;
      });
    case 'stable shrunk':
      return editObjectSpec<WorkloadSpec>(sandbox, STABLE, (spec) => {
        spec.replicas = 2;
      });
    case 'canary deleted':
      return cluster.delete('apps/v1', 'Deployment', SHOP_NAMESPACE, CANARY);
    case 'canary pod dies': {
      const [pod] = listMatchingPods(sandbox, ({ metadata }) => metadata.name.startsWith(`${CANARY}-`));
      return pod === undefined ? undefined : cluster.delete('v1', 'Pod', SHOP_NAMESPACE, pod.metadata.name);
    }
    case 'incident':
      return simulateIncident(sandbox);
    case 'router stands still':
      return freezeGateway(sandbox);
  }
};
