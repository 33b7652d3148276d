// The objects that a rollout touches. The schema accepts only objects that a rollout may write, because the action
// creates and patches whatever a saved plan lists.

import { z } from 'zod';
import { COPIED_RESOURCE_KINDS } from '../kube/copied-kinds.ts';
import { HPA_KIND, SCALED_OBJECT, SERVICE } from '../kube/objects.ts';
import type { ObjectRef, ResourceKind } from '../kube/refs.ts';
import type { Json } from '../util/units.ts';
import { headerRoutingSchema, SHELL_SAFE_ADDRESS_PATTERN } from './header-routing.ts';
import {
  containerImageSchema,
  countSchema,
  flagSchema,
  type Infer,
  jsonSchema,
  objectNameSchema,
  stringMapSchema,
  textSchema,
  widenSchemaType,
} from './schema.ts';
import { COPIED_KINDS } from './spec.ts';
import { routeAffinitySchema, stickyCookieSchema } from './sticky.ts';
import { MAX_GROUP_SIZE, wholeReleaseSchema } from './whole-release.ts';

const buildObjectRefSchema = (kind: z.ZodType<string>): z.ZodType<ObjectRef> =>
  z.object({ apiVersion: textSchema, kind, plural: textSchema, namespace: objectNameSchema, name: objectNameSchema });

const isSameResourceKind = (ref: ResourceKind, { apiVersion, kind, plural }: ResourceKind): boolean =>
  ref.kind === kind && ref.apiVersion === apiVersion && ref.plural === plural;

const COPIED_RESOURCES: readonly ResourceKind[] = [...Object.values(COPIED_RESOURCE_KINDS), HPA_KIND, SERVICE];

const copiedResourceSchema = z.object({
  ref: buildObjectRefSchema(z.enum([...COPIED_KINDS, 'HorizontalPodAutoscaler', 'Service'])).refine(
    (ref) => COPIED_RESOURCES.some((kind) => isSameResourceKind(ref, kind)),
    'is not a resource that is copied for the canary',
  ),
  /**
   * The manifest of the canary's copy of a user's object, such as a NetworkPolicy. It lacks the annotations that record
   * which rollout and run own the object.
   */
  manifest: jsonSchema,
});
export type CopiedResource = Infer<typeof copiedResourceSchema>;

/** The fields of each kind of autoscaler that a rollout may set to a fixed value while it runs. */
const PINNABLE_FIELDS: readonly (readonly [ResourceKind, paths: readonly string[]])[] = [
  [HPA_KIND, ['/spec/minReplicas', '/spec/maxReplicas']],
  [SCALED_OBJECT, ['/metadata/annotations/autoscaling.keda.sh~1paused']],
];
const isPinnableAutoscalerField = (ref: ResourceKind, path: string): boolean =>
  PINNABLE_FIELDS.some(([kind, paths]) => isSameResourceKind(ref, kind) && paths.includes(path));

const fieldValueSchema = widenSchemaType<Json>(z.union([textSchema, countSchema, z.null()]));
const pinnedFieldSchema = z.object({
  /** The JSON Pointer to the autoscaler field that the rollout sets to a fixed value. */
  path: textSchema,
  /** The field's value before the rollout, or null if the field was absent. */
  originalValue: fieldValueSchema,
  /**
   * The value at which the rollout holds the autoscaler field. For `minReplicas`, it is raised if the load grows. Null
   * means that the field is absent.
   */
  pinnedValue: fieldValueSchema,
  /**
   * Lower values that the rollout gave this autoscaler field before the load grew. They are not treated as an outside
   * change, because the field keeps one of them until the new value is written.
   */
  earlierValues: z.array(countSchema).max(10_000).exactOptional(),
});
const autoscalerSchema = z
  .object({
    ref: buildObjectRefSchema(z.enum(['HorizontalPodAutoscaler', 'ScaledObject'])),
    pinnedFields: z.array(pinnedFieldSchema).min(1).max(2),
  })
  .refine(
    ({ ref, pinnedFields }) => pinnedFields.every(({ path }) => isPinnableAutoscalerField(ref, path)),
    'has a field that the action never pins',
  );
/** Stable's autoscaler, with the fields that are set to fixed values during the rollout. */
export type PinnedAutoscaler = Infer<typeof autoscalerSchema>;

const previewPodSchema = z.object({
  deployment: objectNameSchema,
  service: objectNameSchema,
  /** The labels of the preview pod that differ from stable's, with the preview's values. */
  labelOverrides: stringMapSchema,
});
export type PreviewPod = Infer<typeof previewPodSchema>;

/**
 * A header or cookie rule that routes matching requests to the new version, in addition to the traffic that the weight
 * sends there.
 */
const previewSchema = z.object({
  /** The header or cookie that selects the requests. */
  headerRouting: headerRoutingSchema,
  /**
   * True if the header or cookie selects real users, who get the canary for one step. Unset if it selects testers, who
   * get the new version during the whole rollout.
   */
  selectsRealUsers: flagSchema,
  /**
   * A separate pod that serves only the testers, so that their requests do not affect the canary analysis. If null, the
   * canary's pods serve them.
   */
  pod: previewPodSchema.nullable(),
  /**
   * The host and path at which users reach the route, such as `shop.example/pay`. Reports use it in an example command
   * that requests the new version. Unset if the route does not specify them.
   */
  publicAddress: z.string().regex(SHELL_SAFE_ADDRESS_PATTERN).exactOptional(),
});

const existingCanarySchema = z.object({
  /** The canary Deployment's original replica count. */
  replicas: countSchema,
  /** The original images of the containers that are being released. */
  images: z.array(containerImageSchema).max(100),
  /**
   * A label selector that matches the pods of both versions, such as `app=checkout`. If it is '', all pods in the
   * namespace must be listed.
   */
  allPodsSelector: textSchema,
});
/** The original state of a canary Deployment that the user provides with the `canary-deployment` input. */
export type ExistingCanary = Infer<typeof existingCanarySchema>;

const subsetsSchema = z.object({
  stableOnly: z.array(textSchema),
  withoutStable: z.array(textSchema),
  /** The labels that distinguish stable's pods from the other pods of the Service. */
  labels: stringMapSchema,
});
/**
 * The subsets into which routes divide a Service's pods, as in an Istio DestinationRule. They are grouped by whether
 * they select stable's pods. A subset in neither list selects both stable's pods and others.
 */
export type ServiceSubsets = Infer<typeof subsetsSchema>;

const revisionStrategySchema = z.object({
  workloadAdapter: textSchema,
  /** The name by which users know this kind of workload, for messages. */
  title: textSchema,
  /** The name of the revision that is stable. */
  stable: objectNameSchema,
  /** The version that was deployed before the rollout. A rollback deploys it again. */
  previousVersion: jsonSchema,
  newVersion: jsonSchema,
});
/**
 * The plan for a workload, such as a Knative Service, that runs several revisions side by side and creates their pods
 * itself.
 */
export type RevisionStrategy = Infer<typeof revisionStrategySchema>;

const targetFieldsSchema = z.object({
  /**
   * The id of the rollout. It is written to the objects that the rollout locks, as a label on a Deployment and as an
   * annotation on other kinds. The rollback patch applies only while that value matches.
   */
  rolloutId: z.string().regex(/^[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$/),
  namespace: objectNameSchema,
  /** The name of stable's workload. */
  deployment: objectNameSchema,
  /** All Deployments that are released together, including unchanged ones. Unset if only one was named. */
  groupDeployments: z.array(objectNameSchema).min(2).max(MAX_GROUP_SIZE).exactOptional(),
  /** The name of the canary's workload. For Knative, it is the predicted name of the new revision. */
  canaryDeployment: objectNameSchema,
  /** The name of stable's Service. It is null for a workload without one, such as a queue worker, and for Knative. */
  service: objectNameSchema.nullable(),
  /** The name of the canary's Service. It is null if none is needed, as with `route: replicas` or a queue worker. */
  canaryService: objectNameSchema.nullable(),
  router: textSchema,
  /**
   * The user's route objects that the router patches. With `route: replicas` there are none. With `route: selector`,
   * this is stable's Service.
   */
  routes: z.array(buildObjectRefSchema(textSchema)).max(100),
  /** The objects that the router creates in the rollout's namespace and deletes afterwards. Unset if there are none. */
  routerObjects: z.array(buildObjectRefSchema(textSchema)).max(100).exactOptional(),
  /**
   * The testers or users who get the new version before the first weight is set. Unset if neither `preview` nor `match`
   * is configured.
   */
  preview: previewSchema.exactOptional(),
  mirrorsRequests: flagSchema,
  /** The cookie that keeps each client on one version. Set only with `sticky: true`. */
  sticky: stickyCookieSchema.exactOptional(),
  /** Set if the user's route has session affinity of its own that keeps each client on one version. */
  routeAffinity: routeAffinitySchema.exactOptional(),
  /**
   * The labels of the canary's pods that differ from stable's, with the canary's values. With `route: replicas`, it
   * also holds the tracking labels that the shared Service selects on, with stable's values.
   */
  labelOverrides: stringMapSchema,
  /**
   * A label selector that matches the pods of both versions, or '' if all pods in the namespace must be listed. It is
   * set only if the rollout gives the canary's pods a label that stable's pods lack. Otherwise they are told apart by
   * the values of the labels in `labelOverrides`. For a user's canary Deployment, see `existingCanary.allPodsSelector`.
   */
  allPodsSelector: textSchema.exactOptional(),
  /** The new image of each container that is released. */
  images: z.array(containerImageSchema).max(100),
  /** The values of the `image` input, if an admission webhook has turned them into `images`. */
  requestedImages: z.array(textSchema).max(100).exactOptional(),
  /**
   * The complete pod template of the new version, as stable will get it. If null, stable keeps its own template and
   * only the images change. If `wholeRelease` is set, the saved state holds digests in place of the `env` values.
   */
  template: jsonSchema,
  /**
   * The hash of the manifest that `template` comes from. Unset if it does not come from a manifest, and with `command:
   * rollback`.
   */
  manifestHash: z.string().max(100).exactOptional(),
  /**
   * Copies of the user's objects, such as NetworkPolicies, for the canary's pods. They are created before the pods and
   * deleted after them.
   */
  copiedResources: z.array(copiedResourceSchema).max(100),
  /**
   * Stable's autoscaler, whose scaling is restricted during the rollout. Null while the rollout does not restrict an
   * autoscaler. It is set later if the rollout raises `minReplicas` of `hpa`.
   */
  autoscaler: autoscalerSchema.nullable(),
  /**
   * Stable's HorizontalPodAutoscaler and its original `minReplicas`, if the rollout can leave that unchanged at the
   * start. If the load grows, the rollout raises it later. Unset if the canary gets no copy of the autoscaler.
   */
  hpa: z
    .object({ ref: buildObjectRefSchema(z.enum(['HorizontalPodAutoscaler'])), minimum: countSchema.nullable() })
    .refine(({ ref }) => isPinnableAutoscalerField(ref, '/spec/minReplicas'), 'is not an autoscaler')
    .exactOptional(),
  /**
   * Set if the canary Deployment belongs to the user, and is restored afterwards. If null, the rollout creates and
   * deletes the canary.
   */
  existingCanary: existingCanarySchema.nullable(),
  /**
   * Set if the Service also selects pods that are not stable's. The routes then distinguish them by subset, as with an
   * Istio DestinationRule.
   */
  subsets: subsetsSchema.exactOptional(),
  /**
   * With `route: selector`, the selectors that point the user's Service at each version. If unset, the Service's
   * selector is never changed.
   */
  selectors: z.object({ stable: stringMapSchema, canary: stringMapSchema }).exactOptional(),
  /**
   * Set for a workload with revisions, such as a Knative Service. On promotion its canary revision becomes the next
   * stable, so no pods are updated and no traffic shifts back. Unset if stable is a Deployment that gets updated.
   */
  revisions: revisionStrategySchema.exactOptional(),
  /** The objects other than the Deployment that are released with the `helm`, `apply` or `followers` input. */
  wholeRelease: wholeReleaseSchema.exactOptional(),
  /** The annotations for every object that the rollout creates: the run URL and the commit. */
  annotations: stringMapSchema,
});

type CommonTargetFields = Omit<Infer<typeof targetFieldsSchema>, 'existingCanary' | 'revisions'>;

/**
 * The two fields that determine the kind of workload. `existingCanary` is set for a canary Deployment that the user
 * provides, and `revisions` for a workload with revisions. At most one is set. The saved state has no separate field
 * for the kind.
 */
type WorkloadKindFields =
  | { readonly existingCanary: null; readonly revisions?: never }
  | { readonly existingCanary: ExistingCanary; readonly revisions?: never }
  | { readonly existingCanary: null; readonly revisions: RevisionStrategy };

/**
 * The names and labels of all objects that a rollout touches. They are computed before the first write, and saved in
 * the state. `autoscaler` changes later if the load grows.
 */
export type Target = CommonTargetFields & WorkloadKindFields;

/** The names and labels of the objects that a rollout touches, before its router and routes have been chosen. */
export type UnroutedTarget = Omit<CommonTargetFields, 'router' | 'routes'> & WorkloadKindFields;

export const targetSchema = targetFieldsSchema
  .refine(
    ({ existingCanary, revisions }) => existingCanary === null || revisions === undefined,
    'names two kinds of workload',
  )
  .transform((fields) => fields as Target);

export const MIN_REPLICAS_PATH = '/spec/minReplicas';

export const MAX_REPLICAS_PATH = '/spec/maxReplicas';
