import { expectNoLostRequests, expectRunStatus, expectStablePromoted, runActionOnStack } from '../../harness/case.ts';
import type { KubeObject } from '../../harness/json.ts';
import { apiPaths } from '../../harness/kube.ts';
import { expectNoLeftoverObjects } from '../../harness/leftovers.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../../harness/objects.ts';
import { buildShortReleaseInputs, waitForPrometheusSamples } from '../../harness/shop.ts';
import {
  countLostRequests,
  createGatewayHttpSender,
  startUserTraffic,
  waitUntilAppResponds,
} from '../../harness/traffic.ts';
import {
  type ClusterCase,
  type ClusterCaseContext,
  type ClusterCaseOutcome,
  type ClusterSetup,
  createClusterSetup,
  runAllowedReleaseCase,
  runRejectionCase,
  runReleaseCase,
} from './case.ts';
import {
  ALL_SNAPSHOT_KINDS,
  buildStandardShopObjects,
  expectExistingObjectsUnchanged,
  snapshotAllKinds,
} from './surroundings.ts';

const NEW_VERSION_TAG = '2.0';
const STABLE_KEY = 'Deployment/checkout';
const ROUTE_KEY = 'HTTPRoute/checkout';

interface OwnershipMetadata {
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
}

/** Builds the tracking annotation that Argo CD puts on an object that it owns. */
export const buildArgoCdMetadata = (namespace: string, type: string): OwnershipMetadata => ({
  annotations: { 'argocd.argoproj.io/tracking-id': `shop-prod:${type}:${namespace}/checkout` },
});
const FLUX_METADATA: OwnershipMetadata = {
  labels: { 'kustomize.toolkit.fluxcd.io/name': 'apps', 'kustomize.toolkit.fluxcd.io/namespace': 'flux-system' },
};
const HELM_METADATA: OwnershipMetadata = {
  labels: { 'app.kubernetes.io/managed-by': 'Helm' },
  annotations: { 'meta.helm.sh/release-name': 'checkout', 'meta.helm.sh/release-namespace': 'shop' },
};
const NO_METADATA: OwnershipMetadata = {};

export const withOwnershipMetadata = (
  object: KubeObject,
  { labels = {}, annotations = {} }: OwnershipMetadata,
): KubeObject => ({
  ...object,
  metadata: {
    ...object.metadata,
    labels: { ...object.metadata.labels, ...labels },
    annotations: { ...object.metadata.annotations, ...annotations },
  },
});

/** Builds the standard shop, with one object that a GitOps tool owns. */
const buildSetupWithOwnedObject = (
  namespace: string,
  name: string,
  manager: string,
  ownership: OwnershipMetadata,
): ClusterSetup => ({
  managers: { [name]: manager },
  objects: buildStandardShopObjects(namespace).map((object) =>
    `${object.kind}/${object.metadata.name}` === name ? withOwnershipMetadata(object, ownership) : object,
  ),
});

const createOwnedStableBuilder =
  (manager: string, buildOwnership: (namespace: string) => OwnershipMetadata) => (context: ClusterCaseContext) =>
    buildSetupWithOwnedObject(context.namespace, STABLE_KEY, manager, buildOwnership(context.namespace));
const buildArgoCdStableSetup = createOwnedStableBuilder('argocd-controller', (namespace) =>
  buildArgoCdMetadata(namespace, 'apps/Deployment'),
);
const buildFluxStableSetup = createOwnedStableBuilder('kustomize-controller', () => FLUX_METADATA);
const buildFieldManagerOnlySetup = createOwnedStableBuilder('argocd-controller', () => NO_METADATA);
const buildHelmStableSetup = createOwnedStableBuilder('helm', () => HELM_METADATA);

const buildOwnedRouteSetup = (
  context: ClusterCaseContext,
  manager: string,
  ownership: OwnershipMetadata,
): ClusterSetup => buildSetupWithOwnedObject(context.namespace, ROUTE_KEY, manager, ownership);
const buildArgoCdRouteSetup = (context: ClusterCaseContext): ClusterSetup =>
  buildOwnedRouteSetup(
    context,
    'argocd-controller',
    buildArgoCdMetadata(context.namespace, 'gateway.networking.k8s.io/HTTPRoute'),
  );

const createOwnershipRejectionRunner =
  (buildSetup: (context: ClusterCaseContext) => ClusterSetup, text: string) => (context: ClusterCaseContext) =>
    runRejectionCase(context, { ...buildSetup(context), reasonCode: 'owned-by-controller', text, allow: 'drift' });

/**
 * Simulates Flux's next reconciliation after the new image is committed to git. Returns the HTTP status of its apply.
 */
const simulateFluxReconcile = async ({ kube, namespace }: ClusterCaseContext, image: string): Promise<number> => {
  const { metadata, ...rest } = withOwnershipMetadata(
    buildAppDeployment({ namespace, name: 'checkout', version: NEW_VERSION_TAG }),
    FLUX_METADATA,
  );
  const path = `${apiPaths.deployments(namespace)}/checkout?fieldManager=kustomize-controller&force=true`;
  const { status } = await kube.call('PATCH', path, { ...rest, metadata }, 'application/apply-patch+yaml');
  await kube.until(`stable to run ${image}`, async () => {
    const { spec, status: deploymentStatus } = await kube.get(`${apiPaths.deployments(namespace)}/checkout`);
    const { updatedReplicas = 0, readyReplicas = 0 } = (deploymentStatus ?? {}) as Record<string, number>;
    return JSON.stringify(spec).includes(image) && updatedReplicas === 3 && readyReplicas === 3;
  });
  return status;
};

/** Moves all traffic to the canary, lets Flux update stable, and then finishes the rollout in a second job. */
const runUntilPromotionCase = async (context: ClusterCaseContext): Promise<ClusterCaseOutcome> => {
  const leaveGate = await context.gate.enter();
  try {
    const shop = await createClusterSetup(context, buildFluxStableSetup(context));
    const sender = createGatewayHttpSender(shop.host);
    await waitUntilAppResponds(sender);
    const traffic = startUserTraffic({
      sender,
      rps: context.full ? 200 : 100,
      seed: `${context.seed} ${shop.namespace}`,
    });
    await waitForPrometheusSamples(shop);
    const before = await snapshotAllKinds(context, shop);
    const image = buildImageRef('checkout', NEW_VERSION_TAG);
    const inputs = buildShortReleaseInputs(shop, image, 'checkout');
    const shortStepInputs = { weights: '50', interval: '3s', drain: '2s' };
    const pausedRun = await runActionOnStack(context, { ...inputs, ...shortStepInputs, until: 'promotion' });
    expectRunStatus(context, pausedRun, 'paused', 'paused', 0);
    const status = await simulateFluxReconcile(context, image);
    context.claims.claim('the simulated Flux apply updates stable', status === 200, status);
    const { prometheus = '', kubeconfig = '' } = inputs;
    const { namespace } = shop;
    const resumeInputs = { command: 'resume', deployment: 'checkout', namespace, kubeconfig, prometheus };
    const resumedRun = await runActionOnStack(context, resumeInputs);
    expectRunStatus(context, resumedRun, 'promoted', 'completed', 0);
    const report = await traffic.end();
    expectNoLostRequests(context, report);
    await expectNoLeftoverObjects(context, shop, before, shop.namespace, ALL_SNAPSHOT_KINDS);
    expectExistingObjectsUnchanged(context.claims, before, await snapshotAllKinds(context, shop), [STABLE_KEY]);
    await expectStablePromoted(context, { shop, before, traffic }, 'checkout', image);
    const outcome = `paused, then ${resumedRun.outputs['status']}, ${countLostRequests(report)} of ${report.sent} lost`;
    return {
      behaviour: 'lets Flux update stable, and then finishes the rollout',
      outcome,
      override: '`until: promotion`',
    };
  } finally {
    leaveGate();
  }
};

/** Builds a shop whose Service can select the canary's pods as well as stable's. */
const buildReplicasRouterObjects = ({ namespace }: ClusterCaseContext): readonly KubeObject[] => [
  buildAppDeployment({ namespace, name: 'checkout', version: '1.0', labels: { app: 'checkout', role: 'web' } }),
  buildHttpService(namespace, 'checkout'),
  buildAppHttpRoute(namespace, 'outside', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]),
];

const REPLICAS_ROUTER_INPUTS = { route: 'replicas', weights: '5, 50' };

const OWNERSHIP_CASES: readonly Omit<ClusterCase, 'check'>[] = [
  {
    name: 'gitops-argo-cd',
    description: 'a Deployment managed by Argo CD',
    run: createOwnershipRejectionRunner(
      buildArgoCdStableSetup,
      'image is managed by the Argo CD Application shop-prod',
    ),
  },
  {
    name: 'gitops-flux',
    description: 'a Deployment managed by a Flux Kustomization',
    run: createOwnershipRejectionRunner(
      buildFluxStableSetup,
      'image is managed by the Flux Kustomization flux-system/apps',
    ),
  },
  {
    name: 'gitops-field-manager',
    description: 'a Deployment whose image field argocd-controller owns, without a tracking label or annotation',
    run: createOwnershipRejectionRunner(buildFieldManagerOnlySetup, 'image is managed by Argo CD'),
  },
  {
    name: 'gitops-drift',
    description: 'a Deployment managed by a Flux Kustomization',
    run: (context) =>
      runAllowedReleaseCase(context, 'drift', {
        ...buildFluxStableSetup(context),
        version: NEW_VERSION_TAG,
        expect: 'promoted',
        behaviour: 'releases it, with a warning',
        text: '(allowed by `allow: drift`)',
      }),
  },
  {
    name: 'gitops-drift-bad',
    description: 'a Deployment managed by Argo CD, and a bad version',
    run: (context) =>
      runAllowedReleaseCase(context, 'drift', {
        ...buildArgoCdStableSetup(context),
        version: '3.0-bad50',
        expect: 'rolled-back',
        behaviour: 'rolls it back, with a warning',
      }),
  },
  {
    name: 'gitops-until-promotion',
    description: 'a Deployment that a Flux Kustomization manages, and updates when git has the new image',
    run: runUntilPromotionCase,
  },
  {
    name: 'gitops-route',
    description: 'a route managed by Argo CD',
    run: (context) =>
      runReleaseCase(context, {
        ...buildArgoCdRouteSetup(context),
        version: NEW_VERSION_TAG,
        expect: 'promoted',
        behaviour: 'warns, and prints the Argo CD setting that ignores the weights',
        text: ['backends are managed by the Argo CD Application shop-prod', 'RespectIgnoreDifferences=true'],
      }),
  },
  {
    name: 'gitops-route-bad',
    description: 'a route managed by a Flux Kustomization, and a bad version',
    run: (context) =>
      runReleaseCase(context, {
        ...buildOwnedRouteSetup(context, 'kustomize-controller', FLUX_METADATA),
        version: '3.0-bad50',
        expect: 'rolled-back',
        behaviour: 'warns, and prints the Flux setting that ignores the weights',
        text: ['backends are managed by the Flux Kustomization flux-system/apps', "- '/spec/rules/0/backendRefs'"],
      }),
  },
  {
    name: 'gitops-helm',
    description: 'a Deployment managed by Helm',
    run: (context) =>
      runReleaseCase(context, {
        ...buildHelmStableSetup(context),
        version: NEW_VERSION_TAG,
        expect: 'promoted',
        behaviour: 'warns that the next `helm upgrade` restores the old version',
        text: `the next \`helm upgrade\` restores the old version`,
      }),
  },
];

const ROUNDING_CASES: readonly Omit<ClusterCase, 'check'>[] = [
  {
    name: 'rounding',
    description: 'three stable pods, and a 5% weight with `route: replicas`',
    run: (context) =>
      runRejectionCase(context, {
        objects: buildReplicasRouterObjects(context),
        inputs: REPLICAS_ROUTER_INPUTS,
        reasonCode: 'route-unsupported',
        text: 'one canary pod next to 3 stable pods gets 25%. That weight needs at least 9 stable pods',
        allow: 'rounding',
      }),
  },
  {
    name: 'rounding-allowed',
    description: 'three stable pods, and a 5% weight with `route: replicas`',
    run: (context) =>
      runAllowedReleaseCase(context, 'rounding', {
        objects: buildReplicasRouterObjects(context),
        inputs: REPLICAS_ROUTER_INPUTS,
        version: NEW_VERSION_TAG,
        expect: 'promoted',
        behaviour: 'rounds the weight to whole pods, with a warning',
      }),
  },
];

export const gitopsClusterCases: readonly ClusterCase[] = [
  ...OWNERSHIP_CASES.map((clusterCase) => ({ ...clusterCase, check: 'gitops' })),
  ...ROUNDING_CASES.map((clusterCase) => ({ ...clusterCase, check: 'rounding' })),
];
