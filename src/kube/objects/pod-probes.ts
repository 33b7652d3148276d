import type { Ms } from '../../util/units.ts';
import type { Probe } from './built-in.ts';
import type { KubeObject } from './objects.ts';
import { entriesOf, podSpecOf } from './pods.ts';

/** A probe that sends the app a request. */
export interface PodProbe {
  readonly container: string;
  /** Without its query; of a gRPC probe, its method. */
  readonly path: string;
  readonly everyMs: Ms;
  readonly isStartup: boolean;
}

/** `SetDefaults_Probe` in kubernetes/kubernetes, pkg/apis/core/v1/defaults.go. */
const DEFAULT_PERIOD_SECONDS = 10;
const URL_IN_COMMAND = /\b(?:curl|wget)\b.*?(?:localhost|127\.0\.0\.1)(?::\d+)?(\/[^\s'"]*)?/;

const pathOf = ({ httpGet, grpc, exec }: Probe): string | null => {
  if (httpGet !== undefined) return httpGet.path ?? '/';
  if (grpc !== undefined) return 'grpc.health.v1.Health/Check';
  const found = URL_IN_COMMAND.exec((exec?.command ?? []).join(' ').slice(0, 1_000));
  return found === null ? null : (found[1] ?? '/');
};

export const podProbes = (pod: KubeObject): readonly PodProbe[] =>
  entriesOf(podSpecOf(pod).containers).flatMap((container) =>
    (['readinessProbe', 'livenessProbe', 'startupProbe'] as const).flatMap((kind) => {
      const probe = container[kind] ?? {};
      const path = pathOf(probe);
      if (path === null) return [];
      return {
        container: container.name,
        path: path.replace(/\?.*/s, ''),
        everyMs: (probe.periodSeconds || DEFAULT_PERIOD_SECONDS) * 1000,
        isStartup: kind === 'startupProbe',
      };
    }),
  );
