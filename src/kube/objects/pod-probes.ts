import { countOf, type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import type { Ms } from '../../util/units.ts';
import type { KubeObject } from './objects.ts';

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

const pathOf = ({ httpGet, grpc, exec }: Fields): string | null => {
  if (httpGet !== undefined) return textOf(fieldsOf(httpGet)['path']) ?? '/';
  if (grpc !== undefined) return 'grpc.health.v1.Health/Check';
  const found = URL_IN_COMMAND.exec(listOf(fieldsOf(exec)['command']).join(' ').slice(0, 1_000));
  return found === null ? null : (found[1] ?? '/');
};

export const podProbes = (pod: KubeObject): readonly PodProbe[] =>
  listOf(fieldsOf(pod['spec'])['containers'])
    .map(fieldsOf)
    .flatMap((container) =>
      ['readinessProbe', 'livenessProbe', 'startupProbe'].flatMap((kind) => {
        const probe = fieldsOf(container[kind]);
        const path = pathOf(probe);
        if (path === null) return [];
        return {
          container: textOf(container['name']) ?? '',
          path: path.replace(/\?.*/s, ''),
          everyMs: (countOf(probe['periodSeconds']) || DEFAULT_PERIOD_SECONDS) * 1000,
          isStartup: kind === 'startupProbe',
        };
      }),
    );
