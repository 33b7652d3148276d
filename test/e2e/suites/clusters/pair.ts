import { isDeepStrictEqual } from 'node:util';
import { getNumberAtPath, getValueAtPath, type KubeObject } from '../../harness/json.ts';
import { getCollectionPath } from '../../harness/kinds.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../../harness/objects.ts';
import {
  type ClusterCase,
  type ClusterCaseContext,
  type ClusterCaseOutcome,
  type ReleaseSetup,
  runRejectionCase,
  runReleaseUnderLoad,
} from './case.ts';

/** The second Deployment, which the user maintains next to `checkout` and names in `canary-deployment`. */
export const PAIR_DEPLOYMENT_NAME = 'checkout-b';
const PRIMARY_LABELS = { app: 'checkout', track: 'primary' };
const CANARY_LABELS = { app: 'checkout', track: 'canary' };

/** Builds both Deployments, a Service with the given selector, and the shop's route to that Service. */
const buildDeploymentPair = (namespace: string, selector: Readonly<Record<string, string>>): readonly KubeObject[] => {
  const pairDeployment = buildAppDeployment({
    namespace,
    name: 'checkout',
    version: '1.0',
    replicas: 1,
    labels: CANARY_LABELS,
  });
  return [
    buildAppDeployment({ namespace, name: 'checkout', version: '1.0', labels: PRIMARY_LABELS }),
    { ...pairDeployment, metadata: { ...pairDeployment.metadata, name: PAIR_DEPLOYMENT_NAME } },
    buildHttpService(namespace, 'checkout', selector),
    buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]),
  ];
};

/** The Deployment controller writes this annotation, not the user. */
const REVISION_ANNOTATION = 'deployment.kubernetes.io/revision';
const pickUserOwnedFields = ({ metadata, spec }: KubeObject): unknown => {
  const { [REVISION_ANNOTATION]: _, ...annotations } = metadata.annotations ?? {};
  return { spec, annotations, labels: metadata.labels ?? {}, uid: metadata.uid };
};

/**
 * Asserts that the user's canary Deployment has its original spec, labels and annotations. Only the image may differ,
 * after a promotion.
 */
export const expectPairDeploymentRestored = async (
  context: ClusterCaseContext,
  original: KubeObject | undefined,
  version: string,
): Promise<void> => {
  const { kube, claims, namespace } = context;
  const path = `${getCollectionPath('Deployment', namespace)}/${PAIR_DEPLOYMENT_NAME}`;
  if (original === undefined)
    return claims.claim("the user's canary Deployment existed before the release", false, path);
  const expected: unknown = JSON.parse(
    JSON.stringify(pickUserOwnedFields(original)).replaceAll(
      buildImageRef('checkout', '1.0'),
      buildImageRef('checkout', version),
    ),
  );
  const current = await kube.get(path);
  const isSame = isDeepStrictEqual(pickUserOwnedFields(current), expected);
  claims.claim(
    `the user's canary Deployment is restored${version === '1.0' ? '' : ', except for the new image'}, and was never deleted`,
    isSame,
    isSame
      ? `${getNumberAtPath(current, 'spec', 'replicas')} replicas, ${buildImageRef('checkout', version)}`
      : getValueAtPath(current, 'spec'),
  );
  await kube.until(
    `${path} to be ready`,
    async () => getNumberAtPath(await kube.get(path), 'status', 'readyReplicas') === 1,
  );
};

const runPairRelease = async (
  context: ClusterCaseContext,
  selector: Readonly<Record<string, string>>,
  setup: ReleaseSetup,
): Promise<ClusterCaseOutcome> => {
  const objects = buildDeploymentPair(context.namespace, selector);
  const inputs = { ...setup.inputs, 'canary-deployment': PAIR_DEPLOYMENT_NAME };
  const { outcome, opened } = await runReleaseUnderLoad(context, {
    ...setup,
    objects,
    inputs,
    except: [`Deployment/${PAIR_DEPLOYMENT_NAME}`],
  });
  const finalVersion = setup.expect === 'promoted' ? setup.version : '1.0';
  await expectPairDeploymentRestored(context, opened.before.get(`Deployment/${PAIR_DEPLOYMENT_NAME}`), finalVersion);
  return outcome;
};

const GOOD_RELEASE = { version: '2.0', expect: 'promoted' } as const;
const BAD_RELEASE = { version: '2.0-bad', expect: 'rolled-back' } as const;
const REPLICAS_ROUTER_INPUTS = { route: 'replicas', weights: '25, 50' };
const EXPECTED_BEHAVIOUR = 'uses the second Deployment as the canary, and then restores it';
const SHARED_SERVICE_DESCRIPTION = 'two user-managed Deployments behind one Service';
const PRIMARY_SERVICE_DESCRIPTION = 'two user-managed Deployments, and a route to a Service that selects one of them';

export const pairCases: readonly ClusterCase[] = [
  {
    check: 'pair',
    name: 'pair-pods-good',
    description: SHARED_SERVICE_DESCRIPTION,
    run: (context) =>
      runPairRelease(
        context,
        { app: 'checkout' },
        { ...GOOD_RELEASE, behaviour: EXPECTED_BEHAVIOUR, inputs: REPLICAS_ROUTER_INPUTS },
      ),
  },
  {
    check: 'pair',
    name: 'pair-pods-bad',
    description: SHARED_SERVICE_DESCRIPTION,
    run: (context) =>
      runPairRelease(
        context,
        { app: 'checkout' },
        { ...BAD_RELEASE, behaviour: EXPECTED_BEHAVIOUR, inputs: REPLICAS_ROUTER_INPUTS },
      ),
  },
  {
    check: 'pair',
    name: 'pair-route-good',
    description: PRIMARY_SERVICE_DESCRIPTION,
    run: (context) => runPairRelease(context, PRIMARY_LABELS, { ...GOOD_RELEASE, behaviour: EXPECTED_BEHAVIOUR }),
  },
  {
    check: 'pair',
    name: 'pair-route-bad',
    description: PRIMARY_SERVICE_DESCRIPTION,
    run: (context) => runPairRelease(context, PRIMARY_LABELS, { ...BAD_RELEASE, behaviour: EXPECTED_BEHAVIOUR }),
  },
  {
    check: 'pair',
    name: 'pair-route-one-service',
    description: `${SHARED_SERVICE_DESCRIPTION}, with a route that splits requests`,
    run: (context) =>
      runRejectionCase(context, {
        objects: buildDeploymentPair(context.namespace, { app: 'checkout' }),
        inputs: { 'canary-deployment': PAIR_DEPLOYMENT_NAME },
        reasonCode: 'ambiguous-service',
        text: ['without going through the route', 'route: replicas'],
      }),
  },
  {
    check: 'pair',
    name: 'pair-missing',
    description: 'a misspelled `canary-deployment`',
    run: (context) =>
      runRejectionCase(context, {
        objects: buildDeploymentPair(context.namespace, PRIMARY_LABELS),
        inputs: { 'canary-deployment': 'checkout-c' },
        reasonCode: 'deployment-not-found',
        text: `Did you mean "${PAIR_DEPLOYMENT_NAME}"?`,
      }),
  },
];
