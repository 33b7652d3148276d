import type { Sandbox } from '../sandbox/index.ts';
import { isReleaseHistory, LAST_RELEASE_KEY } from '../sandbox/last-release.ts';
import { KEPT_ANNOTATIONS } from '../sandbox/released-app.ts';
import { SHOP_NAMESPACE } from './shop.ts';

const OBJECT_API_VERSIONS: Readonly<Record<string, string>> = {
  Deployment: 'apps/v1',
  Service: 'v1',
  ConfigMap: 'v1',
  Secret: 'v1',
  Lease: 'coordination.k8s.io/v1',
  HTTPRoute: 'gateway.networking.k8s.io/v1',
  GRPCRoute: 'gateway.networking.k8s.io/v1',
};
/** ReplicaSets and pods are checked separately, because the garbage collector removes them with a delay. */
const POD_API_VERSIONS: Readonly<Record<string, string>> = { ReplicaSet: 'apps/v1', Pod: 'v1' };

/** Describes the objects, labels and annotations that rollouts have left behind. */
export const listRolloutLeftovers = ({ cluster }: Sandbox, scope: 'objects' | 'pods' = 'objects'): readonly string[] =>
  Object.entries(scope === 'objects' ? OBJECT_API_VERSIONS : POD_API_VERSIONS).flatMap(([kind, apiVersion]) =>
    cluster.list(apiVersion, kind, SHOP_NAMESPACE).flatMap(({ metadata }) => {
      if (isReleaseHistory({ metadata })) return [];
      const keys = Object.keys({ ...metadata.labels, ...metadata.annotations });
      const rolloutKeys = keys.filter(
        (key) => key.startsWith('canary-rollout.github.io/') && ![LAST_RELEASE_KEY, ...KEPT_ANNOTATIONS].includes(key),
      );
      const leftoverObjects = /canary|preview/.test(metadata.name) ? [`${kind} ${metadata.name}`] : [];
      return [...leftoverObjects, ...rolloutKeys.map((key) => `${key} on ${kind} ${metadata.name}`)];
    }),
  );
