import { KEPT_ANNOTATIONS } from '../sandbox/application.ts';
import type { Sandbox } from '../sandbox/index.ts';
import { LAST_RELEASE } from '../sandbox/last-release.ts';
import { NAMESPACE } from './shop.ts';

const KINDS: Readonly<Record<string, string>> = {
  Deployment: 'apps/v1',
  Service: 'v1',
  ConfigMap: 'v1',
  Secret: 'v1',
  Lease: 'coordination.k8s.io/v1',
  HTTPRoute: 'gateway.networking.k8s.io/v1',
  GRPCRoute: 'gateway.networking.k8s.io/v1',
};
/** They go in the collector's own time. */
const PODS: Readonly<Record<string, string>> = { ReplicaSet: 'apps/v1', Pod: 'v1' };

/** What rollouts have left, in words: objects of their own and marks on others. */
export const remainsIn = ({ cluster }: Sandbox, of: 'objects' | 'pods' = 'objects'): readonly string[] =>
  Object.entries(of === 'objects' ? KINDS : PODS).flatMap(([kind, apiVersion]) =>
    cluster.list(apiVersion, kind, NAMESPACE).flatMap(({ metadata }) => {
      const marks = Object.keys({ ...metadata.labels, ...metadata.annotations });
      const own = marks.filter(
        (key) => key.startsWith('canary-rollout.github.io/') && ![LAST_RELEASE, ...KEPT_ANNOTATIONS].includes(key),
      );
      const made = /canary|preview/.test(metadata.name) ? [`${kind} ${metadata.name}`] : [];
      return [...made, ...own.map((mark) => `${mark} on ${kind} ${metadata.name}`)];
    }),
  );
