import type { KubeObject, Metadata } from '../../../src/kube/objects/objects.ts';
import { createObjectRef, DEPLOYMENT, type ObjectCache, toCacheKey } from '../../../src/kube/objects/objects.ts';
import type { Plan, Target } from '../../../src/model/plan.ts';
import type { Spec } from '../../../src/model/spec.ts';
import type { RuleContext } from '../../../src/ports/rule.ts';
import type { Json } from '../../../src/util/units.ts';
import { aSpec } from '../../fakes/spec.ts';
import { aPlan } from '../rollout/plan.ts';

/**
 * Fixtures of objects that GitOps tools and Helm manage, with labels, annotations and managedFields as the API server
 * returns them.
 */

export const ROUTE = createObjectRef(
  { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', plural: 'httproutes' },
  'shop',
  'checkout',
);
export const STABLE = createObjectRef(DEPLOYMENT, 'shop', 'checkout');

type ManagedEntry = NonNullable<Metadata['managedFields']>[number];

/** The managed fields of a server-side apply of a Deployment with one container. */
export const IMAGE: Json = {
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
export const RULES: Json = { 'f:spec': { 'f:parentRefs': {}, 'f:hostnames': {}, 'f:rules': {} } };
/** The only field of a Deployment that an autoscaler manages. */
export const REPLICAS: Json = { 'f:spec': { 'f:replicas': {} } };

export const managed = (manager: string, fieldsV1: Json, second = 1): ManagedEntry => ({
  manager,
  operation: manager.endsWith('-controller') ? 'Apply' : 'Update',
  time: `2026-03-01T10:00:0${second}Z`,
  fieldsV1,
});

type OwnerMetadata = Pick<Metadata, 'labels' | 'annotations' | 'managedFields' | 'ownerReferences'>;

const buildObject = ({ apiVersion, kind, name, namespace }: typeof ROUTE, metadata: OwnerMetadata): KubeObject => ({
  apiVersion,
  kind,
  metadata: { name, namespace, ...metadata },
});

export const aDeployment = (metadata: OwnerMetadata, name = 'checkout'): KubeObject =>
  buildObject({ ...STABLE, name }, metadata);
export const aRoute = (metadata: OwnerMetadata): KubeObject => buildObject(ROUTE, metadata);

export const tracked = (type: string, application = 'shop-prod', name = 'checkout'): OwnerMetadata => ({
  annotations: { 'argocd.argoproj.io/tracking-id': `${application}:${type}:shop/${name}` },
});
export const ARGO_DEPLOYMENT = tracked('apps/Deployment');
export const ARGO_ROUTE = tracked('gateway.networking.k8s.io/HTTPRoute');
export const KUSTOMIZATION: OwnerMetadata = {
  labels: { 'kustomize.toolkit.fluxcd.io/name': 'apps', 'kustomize.toolkit.fluxcd.io/namespace': 'flux-system' },
};
const HELM_METADATA = {
  annotations: { 'meta.helm.sh/release-name': 'checkout', 'meta.helm.sh/release-namespace': 'shop' },
  labels: { 'app.kubernetes.io/managed-by': 'Helm', 'app.kubernetes.io/instance': 'checkout' },
};
export const HELM_CLI: OwnerMetadata = HELM_METADATA;
export const HELM_RELEASE: OwnerMetadata = {
  ...HELM_METADATA,
  labels: {
    ...HELM_METADATA.labels,
    'helm.toolkit.fluxcd.io/name': 'checkout',
    'helm.toolkit.fluxcd.io/namespace': 'shop',
  },
};

export const seeing = (...objects: readonly KubeObject[]): ObjectCache => ({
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

export const FIELDS = ['spec.rules[0].backendRefs[checkout-canary]', 'spec.rules[0].backendRefs[checkout].weight'];

export interface Changes {
  readonly spec?: Partial<Spec>;
  readonly plan?: Partial<Plan>;
  readonly target?: Partial<Target>;
  readonly fields?: readonly string[];
}

export const situation = ({ spec = {}, plan = {}, target = {}, fields = FIELDS }: Changes = {}): RuleContext => {
  const basePlan = aPlan(plan);
  const images = [{ container: 'app', image: 'registry.example:5000/checkout:1.4.2' }];
  const fullTarget = { ...basePlan.target, routes: [ROUTE], images, ...target } as Target;
  return {
    spec: aSpec(spec),
    target: fullTarget,
    plan: { ...basePlan, target: fullTarget },
    fields: { [toCacheKey(ROUTE)]: fields },
    paths: [],
  };
};
