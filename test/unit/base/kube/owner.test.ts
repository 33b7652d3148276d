import { describe, expect, test } from 'vitest';
import { toManagedFieldPath } from '../../../../src/base/kube/field-managers.ts';
import { describeManagingTool, findManagingTool, getSelfHealWaitMs } from '../../../../src/base/kube/owner.ts';
import {
  ARGO_DEPLOYMENT_METADATA,
  buildArgoTrackingMetadata,
  buildManagedFieldsEntry,
  buildOwnedDeployment,
  buildOwnedRoute,
  HELM_CLI_METADATA,
  HELM_RELEASE_METADATA,
  KUSTOMIZATION_METADATA,
  MANAGED_DEPLOYMENT_FIELDS,
  MANAGED_REPLICAS_FIELD,
  MANAGED_ROUTE_FIELDS,
} from '../../preflight/rules/gitops-objects.ts';

const IMAGE_PATH = ['f:spec', 'f:template', 'f:spec', 'f:containers', 'k:{"name":"app"}', 'f:image'];
const CONFIG_SYNC = { annotations: { 'configmanagement.gke.io/managed': 'enabled' } };
type DeploymentMetadata = Parameters<typeof buildOwnedDeployment>[0];
const findDeploymentManager = (metadata: DeploymentMetadata) =>
  findManagingTool(buildOwnedDeployment(metadata), [IMAGE_PATH]);
const describeDeploymentManager = (metadata: DeploymentMetadata): string | null => {
  const managingTool = findDeploymentManager(metadata);
  return managingTool === null ? null : describeManagingTool(managingTool);
};

describe('the tool that manages a Deployment', () => {
  test.each([
    ['Argo CD by its annotation', ARGO_DEPLOYMENT_METADATA, 'the Argo CD Application shop-prod'],
    [
      'an Application of another namespace',
      buildArgoTrackingMetadata('apps/Deployment', 'team-a_shop-prod'),
      'the Argo CD Application team-a/shop-prod',
    ],
    ['Argo CD by its own label', { labels: { 'argocd.argoproj.io/instance': 'shop' } }, 'the Argo CD Application shop'],
    [
      'an ApplicationSet, by its label',
      { ...ARGO_DEPLOYMENT_METADATA, labels: { 'argocd.argoproj.io/application-set-name': 'all-shops' } },
      'the Argo CD Application shop-prod (ApplicationSet all-shops)',
    ],
    ['a Flux Kustomization', KUSTOMIZATION_METADATA, 'the Flux Kustomization flux-system/apps'],
    [
      'a Flux HelmRelease, in preference to its Helm release',
      HELM_RELEASE_METADATA,
      'the Flux HelmRelease shop/checkout',
    ],
    ['GKE Config Sync', CONFIG_SYNC, 'Config Sync'],
    [
      'no tool, if Config Sync is told to ignore the object',
      { annotations: { ...CONFIG_SYNC.annotations, 'client.lifecycle.config.k8s.io/mutation': 'ignore' } },
      null,
    ],
    ['a Helm release', HELM_CLI_METADATA, 'the Helm release shop/checkout'],
    [
      'Argo CD as the image’s field manager',
      { managedFields: [buildManagedFieldsEntry('argocd-controller', MANAGED_DEPLOYMENT_FIELDS)] },
      'Argo CD',
    ],
    [
      'Flux as the image’s field manager',
      { managedFields: [buildManagedFieldsEntry('kustomize-controller', MANAGED_DEPLOYMENT_FIELDS)] },
      "Flux's kustomize-controller",
    ],
    ['no tool, without any metadata', {}, null],
    [
      'no tool, if the field manager is kubectl',
      { managedFields: [buildManagedFieldsEntry('kubectl-client-side-apply', MANAGED_DEPLOYMENT_FIELDS)] },
      null,
    ],
    [
      'no tool, if an autoscaler manages only the replicas',
      { managedFields: [buildManagedFieldsEntry('keda-operator', MANAGED_REPLICAS_FIELD)] },
      null,
    ],
  ])('identifies the tool that manages a Deployment: %s', (_, metadata, expected) => {
    expect(describeDeploymentManager(metadata)).toBe(expected);
  });

  test('identifies Argo CD by its tracking annotation, even if another manager last wrote the image', () => {
    const managedFields = [
      buildManagedFieldsEntry('argocd-controller', MANAGED_REPLICAS_FIELD),
      buildManagedFieldsEntry('canary-rollout', MANAGED_DEPLOYMENT_FIELDS, 2),
    ];

    expect(findDeploymentManager({ ...ARGO_DEPLOYMENT_METADATA, managedFields })?.tool).toBe('argo-cd');
  });

  test('ignores a field manager that does not own the image, and argocd-server', () => {
    expect(
      findDeploymentManager({ managedFields: [buildManagedFieldsEntry('argocd-controller', MANAGED_REPLICAS_FIELD)] }),
    ).toBeNull();
    expect(
      findDeploymentManager({ managedFields: [buildManagedFieldsEntry('argocd-server', MANAGED_DEPLOYMENT_FIELDS)] }),
    ).toBeNull();
  });

  test('ignores an Argo CD tracking annotation that was copied from another object', () => {
    expect(findDeploymentManager(buildArgoTrackingMetadata('apps/Deployment', 'shop', 'payment'))).toBeNull();
    expect(findDeploymentManager(buildArgoTrackingMetadata('apps/StatefulSet'))).toBeNull();
    expect(findDeploymentManager({ annotations: { 'argocd.argoproj.io/tracking-id': 'shop' } })).toBeNull();
  });

  test('attributes `app.kubernetes.io/instance` to Argo CD only if Argo CD is also a field manager', () => {
    const labels = { 'app.kubernetes.io/instance': 'shop' };

    expect(findDeploymentManager({ labels })).toBeNull();
    expect(
      describeDeploymentManager({
        labels,
        managedFields: [buildManagedFieldsEntry('argocd-application-controller', MANAGED_REPLICAS_FIELD)],
      }),
    ).toBe('the Argo CD Application shop');
  });

  test.each([
    ['kustomize.toolkit.fluxcd.io/ssa', 'IfNotPresent'],
    ['kustomize.toolkit.fluxcd.io/ssa', 'Ignore'],
    ['kustomize.toolkit.fluxcd.io/reconcile', 'disabled'],
  ])('ignores a Flux Kustomization if the object opts out with %s: %s', (key, value) => {
    const managedFields = [buildManagedFieldsEntry('kustomize-controller', MANAGED_DEPLOYMENT_FIELDS)];

    expect(
      findDeploymentManager({ ...KUSTOMIZATION_METADATA, annotations: { [key]: value }, managedFields }),
    ).toBeNull();
    expect(
      findDeploymentManager({ labels: { ...KUSTOMIZATION_METADATA.labels, [key]: value }, managedFields }),
    ).toBeNull();
  });

  test('still counts a Flux Kustomization as the manager with `ssa: Merge`', () => {
    const annotations = { 'kustomize.toolkit.fluxcd.io/ssa': 'Merge' };

    expect(findDeploymentManager({ ...KUSTOMIZATION_METADATA, annotations })?.tool).toBe('kustomization');
  });

  test("counts only Helm as the manager if Flux's drift detection is disabled", () => {
    const annotations = { 'helm.toolkit.fluxcd.io/driftDetection': 'disabled' };

    expect(findDeploymentManager({ ...HELM_RELEASE_METADATA, annotations })?.tool).toBe('helm');
  });

  test.each(['<img src=x>', 'a\nb', '`shop`', 'x'.repeat(300), '-shop', ''])(
    'omits the invalid name %j when it describes the managing tool',
    (name) => {
      expect(describeDeploymentManager(buildArgoTrackingMetadata('apps/Deployment', name))).toBe('Argo CD');
      expect(describeDeploymentManager({ labels: { 'kustomize.toolkit.fluxcd.io/name': name } })).toBe(
        "Flux's kustomize-controller",
      );
      expect(describeDeploymentManager({ annotations: { 'meta.helm.sh/release-name': name } })).toBe('Helm');
    },
  );
});

describe('the tool that manages a route', () => {
  test("attributes a route's weight to the field manager of its `rules` list", () => {
    const route = buildOwnedRoute({
      managedFields: [buildManagedFieldsEntry('kustomize-controller', MANAGED_ROUTE_FIELDS)],
    });

    expect(findManagingTool(route, [toManagedFieldPath('spec.rules[0].backendRefs[checkout].weight')])?.tool).toBe(
      'kustomization',
    );
    expect(findManagingTool(route, [toManagedFieldPath('spec.timeouts')])).toBeNull();
  });

  test("waits 15 s for Argo CD's self-heal, and does not wait for Flux", () => {
    const buildManagingTool = (tool: 'argo-cd' | 'kustomization') => ({
      tool,
      name: null,
      namespace: null,
      applicationSet: null,
    });

    expect(getSelfHealWaitMs([])).toBe(0);
    expect(getSelfHealWaitMs([buildManagingTool('kustomization')])).toBe(0);
    expect(getSelfHealWaitMs([buildManagingTool('kustomization'), buildManagingTool('argo-cd')])).toBe(15_000);
  });
});
