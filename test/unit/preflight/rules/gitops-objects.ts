import { DEPLOYMENT, type KubeObject, type Metadata, ObjectCache } from '../../../../src/base/kube/objects.ts';
import { createObjectRef, toCacheKey } from '../../../../src/base/kube/refs.ts';
import type { Plan } from '../../../../src/base/model/plan.ts';
import type { Spec } from '../../../../src/base/model/spec.ts';
import type { Target } from '../../../../src/base/model/target.ts';
import type { RuleContext } from '../../../../src/base/ports/rule.ts';
import type { Json } from '../../../../src/base/util/units.ts';
import { buildTestSpec } from '../../../fakes/spec.ts';
import { buildThreeStepPlan } from '../../core/rollout/plan.ts';

/**
 * Fixtures of objects that GitOps tools and Helm manage, with labels, annotations and managedFields as the API server
 * returns them.
 */

export const GITOPS_ROUTE_REF = createObjectRef(
  { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', plural: 'httproutes' },
  'shop',
  'checkout',
);
export const GITOPS_STABLE_REF = createObjectRef(DEPLOYMENT, 'shop', 'checkout');

type ManagedEntry = NonNullable<Metadata['managedFields']>[number];

/** The managed fields of a server-side apply of a Deployment with one container. */
export const MANAGED_DEPLOYMENT_FIELDS: Json = {
  'f:metadata': { 'f:labels': { 'f:app': {} } },
  'f:spec': {
    'f:replicas': {},
    'f:selector': {},
    'f:template': {
      'f:metadata': { 'f:labels': { 'f:app': {} } },
      'f:spec': { 'f:containers': { 'k:{"name":"app"}': { '.': {}, 'f:image': {}, 'f:name': {}, 'f:ports': {} } } },
    },
  },
};
/** Lists in custom resources are replaced as a whole, so the field manager owns the list itself. */
export const MANAGED_ROUTE_FIELDS: Json = { 'f:spec': { 'f:parentRefs': {}, 'f:hostnames': {}, 'f:rules': {} } };
/** The only field of a Deployment that an autoscaler manages. */
export const MANAGED_REPLICAS_FIELD: Json = { 'f:spec': { 'f:replicas': {} } };

export const buildManagedFieldsEntry = (manager: string, fieldsV1: Json, second = 1): ManagedEntry => ({
  manager,
  operation: manager.endsWith('-controller') ? 'Apply' : 'Update',
  time: `2026-03-01T10:00:0${second}Z`,
  fieldsV1,
});

type OwnerMetadata = Pick<Metadata, 'labels' | 'annotations' | 'managedFields' | 'ownerReferences'>;

const buildObject = (
  { apiVersion, kind, name, namespace }: typeof GITOPS_ROUTE_REF,
  metadata: OwnerMetadata,
): KubeObject => ({
  apiVersion,
  kind,
  metadata: { name, namespace, ...metadata },
});

export const buildOwnedDeployment = (metadata: OwnerMetadata, name = 'checkout'): KubeObject =>
  buildObject({ ...GITOPS_STABLE_REF, name }, metadata);
export const buildOwnedRoute = (metadata: OwnerMetadata): KubeObject => buildObject(GITOPS_ROUTE_REF, metadata);

export const buildArgoTrackingMetadata = (
  type: string,
  application = 'shop-prod',
  name = 'checkout',
): OwnerMetadata => ({
  annotations: { 'argocd.argoproj.io/tracking-id': `${application}:${type}:shop/${name}` },
});
export const ARGO_DEPLOYMENT_METADATA = buildArgoTrackingMetadata('apps/Deployment');
export const ARGO_ROUTE_METADATA = buildArgoTrackingMetadata('gateway.networking.k8s.io/HTTPRoute');
export const KUSTOMIZATION_METADATA: OwnerMetadata = {
  labels: { 'kustomize.toolkit.fluxcd.io/name': 'apps', 'kustomize.toolkit.fluxcd.io/namespace': 'flux-system' },
};
const HELM_METADATA = {
  annotations: { 'meta.helm.sh/release-name': 'checkout', 'meta.helm.sh/release-namespace': 'shop' },
  labels: { 'app.kubernetes.io/managed-by': 'Helm', 'app.kubernetes.io/instance': 'checkout' },
};
export const HELM_CLI_METADATA: OwnerMetadata = HELM_METADATA;
export const HELM_RELEASE_METADATA: OwnerMetadata = {
  ...HELM_METADATA,
  labels: {
    ...HELM_METADATA.labels,
    'helm.toolkit.fluxcd.io/name': 'checkout',
    'helm.toolkit.fluxcd.io/namespace': 'shop',
  },
};

export const buildGitopsCache = (...objects: readonly KubeObject[]): ObjectCache =>
  new ObjectCache({
    objects: new Map(
      objects.map((item) => {
        const ref = {
          apiVersion: item.apiVersion,
          kind: item.kind,
          plural: '',
          namespace: 'shop',
          name: item.metadata.name,
        };
        return [toCacheKey(ref), item];
      }),
    ),
    lists: new Map(),
  });

export const WRITTEN_ROUTE_FIELDS = [
  'spec.rules[0].backendRefs[checkout-canary]',
  'spec.rules[0].backendRefs[checkout].weight',
];

export interface GitopsContextOverrides {
  readonly spec?: Partial<Spec>;
  readonly plan?: Partial<Plan>;
  readonly target?: Partial<Target>;
  readonly fields?: readonly string[];
}

export const buildGitopsContext = ({
  spec = {},
  plan = {},
  target = {},
  fields = WRITTEN_ROUTE_FIELDS,
}: GitopsContextOverrides = {}): RuleContext => {
  const basePlan = buildThreeStepPlan(plan);
  const images = [{ container: 'app', image: 'registry.example:5000/checkout:1.4.2' }];
  const fullTarget = { ...basePlan.target, routes: [GITOPS_ROUTE_REF], images, ...target } as Target;
  return {
    spec: buildTestSpec(spec),
    target: fullTarget,
    plan: { ...basePlan, target: fullTarget },
    writtenFields: { [toCacheKey(GITOPS_ROUTE_REF)]: fields },
    routeKinds: [],
  };
};
