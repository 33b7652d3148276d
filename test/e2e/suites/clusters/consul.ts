import { buildAppDeployment, buildHttpService } from '../../harness/objects.ts';
import { consulServiceSplitterCrd } from '../../schemas/consul.ts';
import { waitForCrds } from '../../stack/established.ts';
import { applyStackObjects } from '../../stack/meshes/mesh.ts';
import { type ClusterCase, type ClusterCaseContext, type ClusterCaseOutcome, runRejectionCase } from './case.ts';
import { buildForeignObject } from './surroundings.ts';

const CONNECT_SERVICE_ANNOTATION = 'consul.hashicorp.com/connect-service';

/**
 * No Consul controller runs on the stack, so the ServiceSplitter is never synced. That is the first reason for the
 * rejection.
 */
const runConsulAnnotationCase = async (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
  const { namespace, stack } = context;
  await applyStackObjects(stack, [consulServiceSplitterCrd]);
  await waitForCrds(stack.kubectl);
  return runRejectionCase(context, {
    objects: [
      buildAppDeployment({
        namespace,
        name: 'checkout',
        version: '1.0',
        podAnnotations: { [CONNECT_SERVICE_ANNOTATION]: 'checkout' },
      }),
      buildHttpService(namespace, 'checkout'),
      buildForeignObject(
        'consul.hashicorp.com/v1alpha1',
        'ServiceSplitter',
        { name: 'checkout', namespace },
        { spec: { splits: [{ service: 'checkout', weight: 100 }] } },
      ),
    ],
    inputs: { route: 'servicesplitter/checkout' },
    reasonCode: 'route-not-accepted',
    text: [
      'is not synced with Consul',
      `has the annotation ${CONNECT_SERVICE_ANNOTATION}: checkout in its pod template`,
    ],
  });
};

export const consulClusterCases: readonly ClusterCase[] = [
  {
    check: 'consul',
    name: 'consul-annotation',
    description: 'a ServiceSplitter, and a pod annotation that would register the canary in Consul as stable',
    run: runConsulAnnotationCase,
  },
];
