import { deployment, service } from '../../harness/objects.ts';
import { serviceSplitter } from '../../schemas/consul.ts';
import { apply } from '../../stack/meshes/mesh.ts';
import { type CheckCase, type CheckContext, type Outcome, refused } from './case.ts';
import { foreignObject } from './surroundings.ts';

const ANNOTATION = 'consul.hashicorp.com/connect-service';

/** No controller of Consul runs here, so the splitter is not synced, which is the first reason to refuse it. */
const annotated = async (context: CheckContext): Promise<Outcome> => {
  const { namespace, stack } = context;
  await apply(stack, [serviceSplitter]);
  await stack.kubectl(['wait', '--for=condition=Established', 'crd', '--all', '--timeout=60s']);
  return refused(context, {
    objects: [
      deployment({ namespace, name: 'checkout', version: '1.0', podAnnotations: { [ANNOTATION]: 'checkout' } }),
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
    text: ['is not synced with Consul', `has the annotation ${ANNOTATION}: checkout in its pod template`],
  });
};

export const cases: readonly CheckCase[] = [
  {
    check: 'consul',
    name: 'consul-annotation',
    what: 'a ServiceSplitter, and pods that are to be registered as stable',
    run: annotated,
  },
];
