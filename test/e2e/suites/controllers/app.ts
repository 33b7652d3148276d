import type { KubeObject } from '../../harness/json.ts';
import { buildAppDeployment } from '../../harness/objects.ts';
import { PORT } from '../../stack/settings.ts';

export const APP_NAME = 'checkout';

/** Builds the Deployment of the version that serves before the first release. It fails a few requests too. */
export const buildControllerDeployment = (namespace: string): KubeObject =>
  buildAppDeployment({
    namespace,
    name: APP_NAME,
    version: '1.0',
    podAnnotations: { 'farm/error-rate': '0.005', 'prometheus.io/port': String(PORT.farmMetrics) },
  });
