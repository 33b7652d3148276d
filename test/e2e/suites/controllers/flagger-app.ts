import { getStringAtPath } from '../../harness/json.ts';
import { deployShop, type SuiteContext } from '../../harness/shop.ts';
import { applyStackObjects } from '../../stack/meshes/mesh.ts';
import { APP_NAME, buildControllerDeployment } from './app.ts';

const buildCanary = (namespace: string): object => ({
  apiVersion: 'flagger.app/v1beta1',
  kind: 'Canary',
  metadata: { name: APP_NAME, namespace },
  spec: {
    provider: 'gatewayapi:v1',
    targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: APP_NAME },
    progressDeadlineSeconds: 60,
    service: {
      port: 80,
      targetPort: 8080,
      hosts: [`${namespace}.example`],
      gatewayRefs: [{ name: 'canary-gateway', namespace: 'default' }],
    },
    analysis: {
      // Flagger raises a shorter interval to this one.
      interval: '10s',
      threshold: 2,
      stepWeights: [20, 50],
      metrics: [{ name: 'request-success-rate', interval: '20s', thresholdRange: { min: 70 } }],
    },
  },
});

/** Installs the app with a Canary, and returns that object's path once Flagger has taken over. */
export const installFlaggerApp = async (context: SuiteContext, namespace: string): Promise<string> => {
  const { kube, stack } = context;
  const path = `/apis/flagger.app/v1beta1/namespaces/${namespace}/canaries/${APP_NAME}`;
  await deployShop(context, namespace, [buildControllerDeployment(namespace)]);
  await applyStackObjects(stack, [buildCanary(namespace)]);
  const isInitialized = async (): Promise<boolean> =>
    getStringAtPath(await kube.get(path), 'status', 'phase') === 'Initialized';
  await kube.until(`Flagger to take over ${namespace}`, isInitialized, 120_000);
  return path;
};
