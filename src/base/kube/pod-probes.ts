import type { Ms } from '../util/units.ts';
import type { ContainerProbe } from './built-in.ts';
import type { KubeObject } from './objects.ts';
import { getPodSpec, listObjectItems } from './pods.ts';

/** A Kubernetes probe that sends an HTTP or gRPC request to the app, or runs a command that may do so. */
export interface PodProbe {
  readonly container: string;
  /**
   * The request path without its query string. For a gRPC probe, this is the method. It is null for a command that
   * does not show a request.
   */
  readonly path: string | null;
  readonly intervalMs: Ms;
  readonly isStartup: boolean;
  readonly isReadiness?: true;
  /** True if its `initialDelaySeconds` is longer than the readiness probe's. */
  readonly isDelayed?: true;
}

/**
 * The default `periodSeconds` of a probe, from `SetDefaults_Probe` in kubernetes/kubernetes,
 * pkg/apis/core/v1/defaults.go.
 */
const DEFAULT_PERIOD_SECONDS = 10;
const GRPC_HEALTH_METHOD = 'grpc.health.v1.Health/Check';
const URL_IN_COMMAND = /\b(?:curl|wget|https?)\b.*?(?:localhost|127\.0\.0\.1)(?::\d+)?(\/[^\s'"]*)?/;

const findProbePath = ({ httpGet, grpc, exec }: ContainerProbe): string | null => {
  if (httpGet !== undefined) return httpGet.path ?? '/';
  if (grpc !== undefined) return GRPC_HEALTH_METHOD;
  const command = (exec?.command ?? []).join(' ').slice(0, 1_000);
  if (/\bgrpc[_-]health[_-]probe\b/.test(command)) return GRPC_HEALTH_METHOD;
  const match = URL_IN_COMMAND.exec(command);
  return match === null ? null : (match[1] ?? '/');
};

export const listPodProbes = (pod: KubeObject): readonly PodProbe[] => {
  const probes: PodProbe[] = [];
  for (const container of listObjectItems(getPodSpec(pod).containers)) {
    for (const kind of ['readinessProbe', 'livenessProbe', 'startupProbe'] as const) {
      const probe = container[kind] ?? {};
      const path = findProbePath(probe);
      if (path === null && probe.exec === undefined) continue;
      probes.push({
        container: container.name,
        path: path?.replace(/\?.*/s, '') ?? null,
        intervalMs: (probe.periodSeconds || DEFAULT_PERIOD_SECONDS) * 1000,
        isStartup: kind === 'startupProbe',
        ...(kind === 'readinessProbe' && { isReadiness: true }),
        ...((probe.initialDelaySeconds ?? 0) > (container.readinessProbe?.initialDelaySeconds ?? 0) && {
          isDelayed: true,
        }),
      });
    }
  }
  return probes;
};
