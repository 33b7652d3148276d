import type { Ms } from '../../util/units.ts';
import type { ContainerProbe } from './built-in.ts';
import type { KubeObject } from './objects.ts';
import { getPodSpec, listObjectItems } from './pods.ts';

/** A Kubernetes probe that sends an HTTP or gRPC request to the app. */
export interface PodProbe {
  readonly container: string;
  /** The request path without its query string. For a gRPC probe, this is the method. */
  readonly path: string;
  readonly everyMs: Ms;
  readonly isStartup: boolean;
}

/**
 * The default `periodSeconds` of a probe, from `SetDefaults_Probe` in kubernetes/kubernetes,
 * pkg/apis/core/v1/defaults.go.
 */
const DEFAULT_PERIOD_SECONDS = 10;
const URL_IN_COMMAND = /\b(?:curl|wget)\b.*?(?:localhost|127\.0\.0\.1)(?::\d+)?(\/[^\s'"]*)?/;

const findProbePath = ({ httpGet, grpc, exec }: ContainerProbe): string | null => {
  if (httpGet !== undefined) return httpGet.path ?? '/';
  if (grpc !== undefined) return 'grpc.health.v1.Health/Check';
  const match = URL_IN_COMMAND.exec((exec?.command ?? []).join(' ').slice(0, 1_000));
  return match === null ? null : (match[1] ?? '/');
};

export const listPodProbes = (pod: KubeObject): readonly PodProbe[] => {
  const probes: PodProbe[] = [];
  for (const container of listObjectItems(getPodSpec(pod).containers)) {
    for (const kind of ['readinessProbe', 'livenessProbe', 'startupProbe'] as const) {
      const probe = container[kind] ?? {};
      const path = findProbePath(probe);
      if (path === null) continue;
      probes.push({
        container: container.name,
        path: path.replace(/\?.*/s, ''),
        everyMs: (probe.periodSeconds || DEFAULT_PERIOD_SECONDS) * 1000,
        isStartup: kind === 'startupProbe',
      });
    }
  }
  return probes;
};
