import { deployment, service } from '../../harness/objects.ts';
import { serviceSplitter } from '../../schemas/consul.ts';
import { apply } from '../../stack/meshes/mesh.ts';
import { type CheckCase, type CheckContext, type Outcome, refused } from './case.ts';
import { foreignObject } from './surroundings.ts';

const CONNECT_SERVICE_ANNOTATION = 'consul.hashicorp.com/connect-service';

/**
 * No Consul controller runs on the stack, so the ServiceSplitter is never synced. That is the first reason for the
 * rejection.
 */
const runConsulAnnotationCase = async (context: CheckContext): Promise<Outcome> => {
  const { namespace, stack } = context;
  await apply(stack, [serviceSplitter]);
  await stack.kubectl(['wait', '--for=condition=Established', 'crd', '--all', '--timeout=60s']);
  return refused(context, {
    objects: [
      deployment({
        namespace,
        name: 'checkout',
        version: '1.0',
        podAnnotations: { [CONNECT_SERVICE_ANNOTATION]: 'checkout' },
      }),
      service(namespace, 'checkout'),
      foreignObject(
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

export const cases: readonly CheckCase[] = [
  {
    check: 'consul',
    name: 'consul-annotation',
    what: 'a ServiceSplitter, and pods that are to be registered as stable',
    run: runConsulAnnotationCase,
  },
];
