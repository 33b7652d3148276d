import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { downgradeAllowedErrors } from '../../../src/findings/allow.ts';
import { createObjectRef, HORIZONTAL_POD_AUTOSCALER } from '../../../src/kube/objects/objects.ts';
import { gitopsCheck } from '../../../src/rules/gitops/gitops.ts';
import { CONDUCT } from '../../fakes/conduct.ts';
import { aPlan } from '../rollout/plan.ts';
import { naming, ofRule } from '../workloads/deployment/world.ts';
import {
  ARGO_DEPLOYMENT,
  ARGO_ROUTE,
  aDeployment,
  aRoute,
  type Changes,
  HELM_CLI,
  HELM_RELEASE,
  IMAGE,
  KUSTOMIZATION,
  managed,
  seeing,
  situation,
} from './owned.ts';

type Marked = Parameters<typeof aDeployment>[0];

const ofStable = (metadata: Marked, changes: Changes = {}) =>
  gitopsCheck.find(situation(changes), seeing(aDeployment(metadata), aRoute({})));
const ofRoute = (metadata: Marked, changes: Changes = {}) =>
  gitopsCheck.find(situation(changes), seeing(aDeployment({}), aRoute(metadata)));

describe("stable's Deployment that somebody owns", () => {
  test.each([
    ['Argo CD', ARGO_DEPLOYMENT, 'Argo CD Application shop-prod'],
    ['a Kustomization', KUSTOMIZATION, 'Flux Kustomization flux-system/apps'],
    ['a HelmRelease', HELM_RELEASE, 'Flux HelmRelease shop/checkout'],
    ['Config Sync', { annotations: { 'configmanagement.gke.io/managed': 'enabled' } }, 'Config Sync'],
    ['a controller without marks', { managedFields: [managed('argocd-controller', IMAGE)] }, 'Argo CD'],
  ])('%s: refused, with both ways on', (_, metadata, text) => {
    const findings = ofStable(metadata);

    expect(findings).toMatchObject([
      { severity: 'error', code: 'owned-by-controller', where: 'Deployment shop/checkout', allow: 'drift' },
    ]);
    expect(findings[0]).toMatchObject(ofRule('gitops-owns-stable', 'image', text));
    expect(downgradeAllowedErrors(findings, [])[0]?.advice).toEqual(naming('`until: promotion`', '`allow: drift`'));
    expect(downgradeAllowedErrors(findings, ['drift'])[0]?.severity).toBe('warning');
  });

  test('is no hindrance where the owner itself updates stable', () => {
    const conduct = { ...CONDUCT, until: { kind: 'promotion' } as const };

    expect(ofStable(ARGO_DEPLOYMENT, { spec: { conduct } })).toEqual([]);
    expect(
      ofStable(ARGO_DEPLOYMENT, { spec: { conduct: { ...CONDUCT, until: { kind: 'weight', weight: 500 } } } }),
    ).toHaveLength(1);
  });

  test('is not sent to a way that the plan does not have', () => {
    const [inPlace] = ofStable(ARGO_DEPLOYMENT, { plan: { promoteAt: 'last-step' } });

    expect(inPlace?.advice).not.toContain('until');
  });

  test('of Helm: a warning that does not name the new tag, which may be rolled back', () => {
    const findings = ofStable(HELM_CLI);

    expect(findings).toMatchObject([
      { severity: 'warning', code: 'owned-by-controller', where: 'Deployment shop/checkout' },
    ]);
    expect(JSON.stringify(findings)).not.toContain('1.4.2');
  });

  test('with a manifest, the whole template counts', () => {
    const labels = { 'f:spec': { 'f:template': { 'f:metadata': { 'f:labels': {} } } } };
    const managedFields = [managed('kustomize-controller', labels)];

    expect(ofStable({ managedFields })).toEqual([]);
    expect(ofStable({ managedFields }, { target: { template: {} } })[0]).toMatchObject(
      ofRule('gitops-owns-stable', 'pod template'),
    );
  });

  test('by another container than those released, it does not count', () => {
    const images = [{ container: 'sidecar', image: 'sidecar:2' }];

    expect(ofStable({ managedFields: [managed('argocd-controller', IMAGE)] }, { target: { images } })).toEqual([]);
  });
});

describe('an owner reference without `controller: true`', () => {
  const ownedBy = (apiVersion: string, kind: string) => ({
    ownerReferences: [{ apiVersion, kind, name: 'benefits', uid: 'o' }],
  });
  const APP = ownedBy('platform.example/v1', 'App');

  test('on stable is refused with the name of the owner, unless drift is allowed', () => {
    const findings = ofStable(APP);

    expect(findings).toMatchObject([
      { severity: 'error', code: 'owned-by-controller', rule: 'owner-reference', message: naming('App benefits') },
    ]);
    expect(downgradeAllowedErrors(findings, ['drift'])).toMatchObject([{ severity: 'warning' }]);
  });

  test('is accepted with `until: promotion`, where the owner updates stable', () => {
    expect(ofStable(APP, { spec: { conduct: { ...CONDUCT, until: { kind: 'promotion' } } } })).toEqual([]);
  });

  test.each([
    ['v1', 'ConfigMap'],
    ['app.k8s.io/v1beta1', 'Application'],
  ])('to %s %s is a warning', (apiVersion, kind) => {
    expect(ofStable(ownedBy(apiVersion, kind))).toMatchObject([{ severity: 'warning' }]);
  });

  test('on a route is a warning', () => {
    expect(ofRoute(APP)).toMatchObject([{ severity: 'warning', where: 'HTTPRoute shop/checkout' }]);
  });
});

describe('an image trigger of OpenShift', () => {
  const trigger = (container: string, more = {}) => ({
    from: { kind: 'ImageStreamTag', name: 'checkout:latest' },
    fieldPath: `spec.template.spec.containers[?(@.name=="${container}")].image`,
    ...more,
  });
  const marked = (triggers: unknown) => ({
    annotations: { 'image.openshift.io/triggers': typeof triggers === 'string' ? triggers : JSON.stringify(triggers) },
  });

  test('is refused with the command that pauses it', () => {
    const [finding, ...others] = ofStable(marked([trigger('app')]));

    expect(others).toEqual([]);
    expect(finding).toMatchObject({ severity: 'error', code: 'owned-by-controller' });
    expect(finding).toMatchObject(ofRule('openshift-image-trigger', 'ImageStreamTag checkout:latest'));
    expect(finding?.advice).toContain('oc -n shop set triggers deployment/checkout --manual');
  });

  test.each([
    ['is paused', [trigger('app', { paused: true })]],
    ['is paused in quotes', [trigger('app', { paused: 'true' })]],
    ['is for another container', [trigger('sidecar')]],
    ['says nothing', []],
    ['cannot be read', '[{'],
  ])('is in nobody’s way where it %s', (_, triggers) => {
    expect(ofStable(marked(triggers))).toEqual([]);
  });
});

describe('a canary Deployment of the user that somebody owns', () => {
  const pair = { replicas: 0, images: [], arms: '' };
  const found = (metadata: Marked, target = {}) =>
    gitopsCheck.find(situation({ target }), seeing(aDeployment(metadata, 'checkout-canary')));

  test('is refused: its image and replicas are written', () => {
    const tracking = { labels: { 'argocd.argoproj.io/instance': 'shop' } };

    expect(found(tracking, { pair })).toMatchObject([
      { severity: 'error', where: 'Deployment shop/checkout-canary', allow: 'drift' },
    ]);
    expect(found(HELM_CLI, { pair })).toEqual([]);
    expect(found(tracking)).toEqual([]);
  });
});

describe('a route that somebody owns', () => {
  const snippet = (metadata: Marked, changes: Changes = {}) => {
    const [only, ...others] = ofRoute(metadata, changes);

    expect(others).toEqual([]);
    expect(only).toMatchObject({ severity: 'warning', code: 'owned-by-controller', where: 'HTTPRoute shop/checkout' });
    return { message: only?.message, yaml: parse(only?.advice ?? '') as unknown };
  };

  test('without an entry of weight 0, is told to be found at the first weight', () => {
    const { abilities } = aPlan();
    const { message } = snippet(ARGO_ROUTE, { plan: { abilities: { ...abilities, zeroWeightEntry: false } } });

    expect(message).not.toContain('2s');
  });

  test('Argo CD: ignores exactly what is written, and respects that when it syncs', () => {
    const { message, yaml } = snippet(ARGO_ROUTE, { plan: {} });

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
            ],
          },
        ],
        syncPolicy: { syncOptions: ['RespectIgnoreDifferences=true'] },
      },
    });
  });

  test('Argo CD: an entry that is told by another member than its name is found by it', () => {
    const entry = 'spec.http[0].route[destination.host=checkout.shop.svc.cluster.local]';

    expect(snippet(ARGO_ROUTE, { fields: [`${entry}.weight`] }).yaml).toMatchObject({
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

  test('Argo CD: one path serves all rules, and all weights where all of them are multiplied', () => {
    const fields = [0, 1].flatMap((rule) => [
      `spec.rules[${rule}].backendRefs[checkout-canary]`,
      `spec.rules[${rule}].backendRefs[].weight`,
    ]);

    expect(snippet(ARGO_ROUTE, { fields }).yaml).toMatchObject({
      spec: {
        ignoreDifferences: [
          {
            jqPathExpressions: [
              '.spec.rules[]?.backendRefs[]? | select(.name == "checkout-canary")',
              '.spec.rules[]?.backendRefs[]?.weight',
            ],
          },
        ],
      },
    });
  });

  test('a Kustomization: ignores the lists by their place', () => {
    const { message, yaml } = snippet(KUSTOMIZATION);

    expect(message).toEqual(naming('Flux Kustomization', 'Flux'));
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

  test('a HelmRelease: its drift detection ignores them', () => {
    expect(snippet(HELM_RELEASE).yaml).toEqual({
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

  test('Helm, which does nothing before its next upgrade: nothing is said', () => {
    expect(ofRoute(HELM_CLI)).toEqual([]);
  });
});

describe('an autoscaler that is held and that somebody owns', () => {
  const ref = createObjectRef(HORIZONTAL_POD_AUTOSCALER, 'shop', 'checkout');
  const fields = [{ path: '/spec/minReplicas', was: 2, held: 3 }];
  const hpa = (metadata: Marked) => ({
    apiVersion: ref.apiVersion,
    kind: ref.kind,
    metadata: { name: 'checkout', namespace: 'shop', ...metadata },
  });
  const found = (metadata: Marked) =>
    gitopsCheck.find(situation({ target: { autoscaler: { ref, fields } } }), seeing(hpa(metadata)));

  test('is warned of, with its bound to be left alone', () => {
    const [finding] = found({ labels: { 'argocd.argoproj.io/instance': 'shop' } });

    expect(finding).toMatchObject({ severity: 'warning', where: 'HorizontalPodAutoscaler shop/checkout' });
    expect(parse(finding?.advice ?? '')).toMatchObject({
      spec: { ignoreDifferences: [{ group: 'autoscaling', jsonPointers: ['/spec/minReplicas'] }] },
    });
  });

  test("is nobody's where its controller writes only the replicas", () => {
    expect(found({})).toEqual([]);
  });
});
