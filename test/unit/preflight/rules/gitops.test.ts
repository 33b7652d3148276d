import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { downgradeAllowedErrors } from '../../../../src/base/findings/allow.ts';
import { HPA_KIND } from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import { gitopsCheck } from '../../../../src/preflight/rules/gitops/ownership.ts';
import { UNGATED_ROLLOUT_POLICY } from '../../../fakes/rollout-policy.ts';
import { buildThreeStepPlan } from '../../core/rollout/plan.ts';
import { buildRuleMatcher, stringWithWordsInOrder } from '../../core/workloads/deployment/world.ts';
import {
  ARGO_DEPLOYMENT_METADATA,
  ARGO_ROUTE_METADATA,
  buildGitopsCache,
  buildGitopsContext,
  buildManagedFieldsEntry,
  buildOwnedDeployment,
  buildOwnedRoute,
  type GitopsContextOverrides,
  HELM_CLI_METADATA,
  HELM_RELEASE_METADATA,
  KUSTOMIZATION_METADATA,
  MANAGED_DEPLOYMENT_FIELDS,
} from './gitops-objects.ts';

type OwnerMetadata = Parameters<typeof buildOwnedDeployment>[0];

const checkStableOwner = (metadata: OwnerMetadata, changes: GitopsContextOverrides = {}) =>
  gitopsCheck.findProblems(
    buildGitopsContext(changes),
    buildGitopsCache(buildOwnedDeployment(metadata), buildOwnedRoute({})),
  );
const checkRouteOwner = (metadata: OwnerMetadata, changes: GitopsContextOverrides = {}) =>
  gitopsCheck.findProblems(
    buildGitopsContext(changes),
    buildGitopsCache(buildOwnedDeployment({}), buildOwnedRoute(metadata)),
  );

/** Without these, the real Argo CD stays OutOfSync after its second sync of the route. */
const ROUTE_DEFAULT_PATHS = [
  '.spec.rules[]?.backendRefs[]? | (.group, .kind, .weight) | select(IN("", "Service", 1))',
  '.spec.rules[]?.matches | select(. == [{path: {type: "PathPrefix", value: "/"}}])',
];

describe('a stable Deployment that a GitOps tool manages', () => {
  test.each([
    ['Argo CD', ARGO_DEPLOYMENT_METADATA, 'Argo CD Application shop-prod'],
    ['a Kustomization', KUSTOMIZATION_METADATA, 'Flux Kustomization flux-system/apps'],
    ['a HelmRelease', HELM_RELEASE_METADATA, 'Flux HelmRelease shop/checkout'],
    ['Config Sync', { annotations: { 'configmanagement.gke.io/managed': 'enabled' } }, 'Config Sync'],
    [
      'a controller that is known only as a field manager',
      { managedFields: [buildManagedFieldsEntry('argocd-controller', MANAGED_DEPLOYMENT_FIELDS)] },
      'Argo CD',
    ],
  ])('rejects a stable Deployment managed by %s, and suggests `until` or `allow`', (_, metadata, text) => {
    const findings = checkStableOwner(metadata);

    expect(findings).toMatchObject([
      { severity: 'error', code: 'owned-by-controller', where: 'Deployment shop/checkout', allow: 'drift' },
    ]);
    expect(findings[0]).toMatchObject(buildRuleMatcher('gitops-owns-stable', 'image', text));
    expect(downgradeAllowedErrors(findings, [])[0]?.advice).toEqual(
      stringWithWordsInOrder('`until: verdict`', '`allow: drift`'),
    );
    expect(downgradeAllowedErrors(findings, ['drift'])[0]?.severity).toBe('warning');
  });

  test('accepts a GitOps-managed stable with `until: promotion`, but not with an `until` weight', () => {
    const policy = { ...UNGATED_ROLLOUT_POLICY, until: { kind: 'promotion' } as const };

    expect(checkStableOwner(ARGO_DEPLOYMENT_METADATA, { spec: { policy } })).toEqual([]);
    expect(
      checkStableOwner(ARGO_DEPLOYMENT_METADATA, {
        spec: { policy: { ...UNGATED_ROLLOUT_POLICY, until: { kind: 'weight', weight: 500 } } },
      }),
    ).toHaveLength(1);
  });

  test('accepts a GitOps-managed stable with `until: verdict`, also with `promote-at: last-step`', () => {
    const policy = { ...UNGATED_ROLLOUT_POLICY, until: { kind: 'verdict' } as const };

    expect(checkStableOwner(ARGO_DEPLOYMENT_METADATA, { spec: { policy }, plan: { promoteAt: 'last-step' } })).toEqual(
      [],
    );
  });

  test('warns about a Helm-managed stable, without naming the new tag that may be rolled back', () => {
    const findings = checkStableOwner(HELM_CLI_METADATA);

    expect(findings).toMatchObject([
      { severity: 'warning', code: 'owned-by-controller', where: 'Deployment shop/checkout' },
    ]);
    expect(JSON.stringify(findings)).not.toContain('1.4.2');
  });

  test('counts a manager of any pod template field as an owner if the release has a manifest', () => {
    const labels = { 'f:spec': { 'f:template': { 'f:metadata': { 'f:labels': {} } } } };
    const managedFields = [buildManagedFieldsEntry('kustomize-controller', labels)];

    expect(checkStableOwner({ managedFields })).toEqual([]);
    expect(checkStableOwner({ managedFields }, { target: { template: {} } })[0]).toMatchObject(
      buildRuleMatcher('gitops-owns-stable', 'pod template'),
    );
  });

  test('ignores a GitOps tool that only manages the image of a container that is not released', () => {
    const images = [{ container: 'sidecar', image: 'sidecar:2' }];

    expect(
      checkStableOwner(
        { managedFields: [buildManagedFieldsEntry('argocd-controller', MANAGED_DEPLOYMENT_FIELDS)] },
        { target: { images } },
      ),
    ).toEqual([]);
  });
});

describe('an owner reference without `controller: true`', () => {
  const buildOwnerReferences = (apiVersion: string, kind: string) => ({
    ownerReferences: [{ apiVersion, kind, name: 'benefits', uid: 'o' }],
  });
  const OWNED_BY_APP = buildOwnerReferences('platform.example/v1', 'App');

  test('rejects a stable Deployment with an owner reference, and names it, unless drift is allowed', () => {
    const findings = checkStableOwner(OWNED_BY_APP);

    expect(findings).toMatchObject([
      {
        severity: 'error',
        code: 'owned-by-controller',
        rule: 'owner-reference',
        message: stringWithWordsInOrder('App benefits'),
      },
    ]);
    expect(downgradeAllowedErrors(findings, ['drift'])).toMatchObject([{ severity: 'warning' }]);
  });

  test('accepts an owner reference with `until: promotion`, because the owner updates stable', () => {
    expect(
      checkStableOwner(OWNED_BY_APP, {
        spec: { policy: { ...UNGATED_ROLLOUT_POLICY, until: { kind: 'promotion' } } },
      }),
    ).toEqual([]);
  });

  test.each([
    ['v1', 'ConfigMap'],
    ['app.k8s.io/v1beta1', 'Application'],
  ])('only warns about an owner reference to a %s %s', (apiVersion, kind) => {
    expect(checkStableOwner(buildOwnerReferences(apiVersion, kind))).toMatchObject([{ severity: 'warning' }]);
  });

  test('only warns about an owner reference on a route', () => {
    expect(checkRouteOwner(OWNED_BY_APP)).toMatchObject([{ severity: 'warning', where: 'HTTPRoute shop/checkout' }]);
  });
});

describe('an OpenShift image trigger on stable', () => {
  const buildTrigger = (container: string, more = {}) => ({
    from: { kind: 'ImageStreamTag', name: 'checkout:latest' },
    fieldPath: `spec.template.spec.containers[?(@.name=="${container}")].image`,
    ...more,
  });
  const buildTriggerMetadata = (triggers: unknown) => ({
    annotations: { 'image.openshift.io/triggers': typeof triggers === 'string' ? triggers : JSON.stringify(triggers) },
  });

  test('rejects an OpenShift image trigger, and suggests the command that pauses it', () => {
    const [finding, ...others] = checkStableOwner(buildTriggerMetadata([buildTrigger('app')]));

    expect(others).toEqual([]);
    expect(finding).toMatchObject({ severity: 'error', code: 'owned-by-controller' });
    expect(finding).toMatchObject(buildRuleMatcher('openshift-image-trigger', 'ImageStreamTag checkout:latest'));
    expect(finding?.advice).toContain('oc -n shop set triggers deployment/checkout --manual');
  });

  test.each([
    ['is paused', [buildTrigger('app', { paused: true })]],
    ['is paused in quotes', [buildTrigger('app', { paused: 'true' })]],
    ['is for another container', [buildTrigger('sidecar')]],
    ['is an empty list', []],
    ['is invalid JSON', '[{'],
  ])('accepts an image trigger annotation that %s', (_, triggers) => {
    expect(checkStableOwner(buildTriggerMetadata(triggers))).toEqual([]);
  });
});

describe('a user-owned canary Deployment that a GitOps tool manages', () => {
  const existingCanary = { replicas: 0, images: [], allPodsSelector: '' };
  const checkCanaryOwner = (metadata: OwnerMetadata, target = {}) =>
    gitopsCheck.findProblems(
      buildGitopsContext({ target }),
      buildGitopsCache(buildOwnedDeployment(metadata, 'checkout-canary')),
    );

  test("rejects a user's canary Deployment that Argo CD manages, but not one installed by Helm", () => {
    const tracking = { labels: { 'argocd.argoproj.io/instance': 'shop' } };

    expect(checkCanaryOwner(tracking, { existingCanary })).toMatchObject([
      { rule: 'gitops-owns-canary', severity: 'error', where: 'Deployment shop/checkout-canary', allow: 'drift' },
    ]);
    expect(checkCanaryOwner(HELM_CLI_METADATA, { existingCanary })).toEqual([]);
    expect(checkCanaryOwner(tracking)).toEqual([]);
  });
});

describe('a route that a GitOps tool manages', () => {
  const getAdviceSnippet = (metadata: OwnerMetadata, changes: GitopsContextOverrides = {}) => {
    const [finding, ...others] = checkRouteOwner(metadata, changes);

    expect(others).toEqual([]);
    expect(finding).toMatchObject({
      severity: 'warning',
      code: 'owned-by-controller',
      where: 'HTTPRoute shop/checkout',
    });
    return { message: finding?.message, yaml: parse(finding?.snippet?.text ?? '') as unknown };
  };

  test('omits the 2s wait for a GitOps revert if the router adds no canary backend at weight 0', () => {
    const { capabilities } = buildThreeStepPlan();
    const { message } = getAdviceSnippet(ARGO_ROUTE_METADATA, {
      plan: { capabilities: { ...capabilities, allowsZeroWeight: false } },
    });

    expect(message).not.toContain('2s');
  });

  test('suggests Argo CD ignoreDifferences for the written fields, with RespectIgnoreDifferences', () => {
    const { message, yaml } = getAdviceSnippet(ARGO_ROUTE_METADATA, { plan: {} });

    expect(message).toContain('2s');
    expect(yaml).toEqual({
      apiVersion: 'argoproj.io/v1alpha1',
      kind: 'Application',
      metadata: { name: 'shop-prod' },
      spec: {
        ignoreDifferences: [
          {
            group: 'gateway.networking.k8s.io',
            kind: 'HTTPRoute',
            name: 'checkout',
            namespace: 'shop',
            jqPathExpressions: [
              '.spec.rules[]?.backendRefs[]? | select(.name == "checkout-canary")',
              '.spec.rules[]?.backendRefs[]? | select(.name == "checkout") | .weight',
              ...ROUTE_DEFAULT_PATHS,
            ],
          },
        ],
        syncPolicy: { syncOptions: ['RespectIgnoreDifferences=true'] },
      },
    });
  });

  test('selects an Istio destination by its host in the suggested jqPathExpressions', () => {
    const entry = 'spec.http[0].route[destination.host=checkout.shop.svc.cluster.local]';

    expect(getAdviceSnippet(ARGO_ROUTE_METADATA, { fields: [`${entry}.weight`] }).yaml).toMatchObject({
      spec: {
        ignoreDifferences: [
          {
            jqPathExpressions: [
              '.spec.http[]?.route[]? | select(.destination.host == "checkout.shop.svc.cluster.local") | .weight',
            ],
          },
        ],
      },
    });
  });

  test('suggests one jq path for all rules, and covers all weights if they are rescaled', () => {
    const fields = [0, 1].flatMap((rule) => [
      `spec.rules[${rule}].backendRefs[checkout-canary]`,
      `spec.rules[${rule}].backendRefs[].weight`,
    ]);

    expect(getAdviceSnippet(ARGO_ROUTE_METADATA, { fields }).yaml).toMatchObject({
      spec: {
        ignoreDifferences: [
          {
            jqPathExpressions: [
              '.spec.rules[]?.backendRefs[]? | select(.name == "checkout-canary")',
              '.spec.rules[]?.backendRefs[]?.weight',
              ...ROUTE_DEFAULT_PATHS,
            ],
          },
        ],
      },
    });
  });

  test("suggests that a Flux Kustomization ignores the route's backendRefs by JSON pointer", () => {
    const { message, yaml } = getAdviceSnippet(KUSTOMIZATION_METADATA);

    expect(message).toEqual(stringWithWordsInOrder('Flux Kustomization', 'Flux'));
    expect(yaml).toEqual({
      apiVersion: 'kustomize.toolkit.fluxcd.io/v1',
      kind: 'Kustomization',
      metadata: { name: 'apps', namespace: 'flux-system' },
      spec: {
        ignore: [
          {
            paths: ['/spec/rules/0/backendRefs'],
            target: { group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', name: 'checkout', namespace: 'shop' },
          },
        ],
      },
    });
  });

  test('suggests driftDetection.ignore for a route that a Flux HelmRelease manages', () => {
    expect(getAdviceSnippet(HELM_RELEASE_METADATA).yaml).toEqual({
      apiVersion: 'helm.toolkit.fluxcd.io/v2',
      kind: 'HelmRelease',
      metadata: { name: 'checkout', namespace: 'shop' },
      spec: {
        driftDetection: {
          ignore: [
            {
              paths: ['/spec/rules/0/backendRefs'],
              target: { group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', name: 'checkout', namespace: 'shop' },
            },
          ],
        },
      },
    });
  });

  test('does not warn about a route installed by Helm, which reverts nothing until an upgrade', () => {
    expect(checkRouteOwner(HELM_CLI_METADATA)).toEqual([]);
  });
});

describe('a HorizontalPodAutoscaler that the rollout holds and a GitOps tool manages', () => {
  const ref = createObjectRef(HPA_KIND, 'shop', 'checkout');
  const pinnedFields = [{ path: '/spec/minReplicas', originalValue: 2, pinnedValue: 3 }];
  const buildHpa = (metadata: OwnerMetadata) => ({
    apiVersion: ref.apiVersion,
    kind: ref.kind,
    metadata: { name: 'checkout', namespace: 'shop', ...metadata },
  });
  const checkAutoscalerOwner = (metadata: OwnerMetadata) =>
    gitopsCheck.findProblems(
      buildGitopsContext({ target: { autoscaler: { ref, pinnedFields } } }),
      buildGitopsCache(buildHpa(metadata)),
    );

  test('warns about an HPA that Argo CD manages, and suggests ignoring minReplicas', () => {
    const [finding] = checkAutoscalerOwner({ labels: { 'argocd.argoproj.io/instance': 'shop' } });

    expect(finding).toMatchObject({
      rule: 'gitops-owns-autoscaler',
      severity: 'warning',
      where: 'HorizontalPodAutoscaler shop/checkout',
    });
    expect(parse(finding?.snippet?.text ?? '')).toMatchObject({
      spec: { ignoreDifferences: [{ group: 'autoscaling', jsonPointers: ['/spec/minReplicas'] }] },
    });
  });

  test('does not warn about an HPA without GitOps metadata', () => {
    expect(checkAutoscalerOwner({})).toEqual([]);
  });
});
