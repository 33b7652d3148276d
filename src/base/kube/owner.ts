import type { Ms } from '../util/units.ts';
import { type FieldPath, listFieldManagers, toManagedFieldPath } from './field-managers.ts';
import type { KubeObject, ObjectCache } from './objects.ts';
import { type ObjectRef, toCacheKey } from './refs.ts';

/** A tool that reverts an object to its state in Git or in a Helm chart. */
export interface ManagingTool {
  /** The tool that manages the object. `helm` means the Helm CLI, which reverts nothing until the next upgrade. */
  readonly tool: 'argo-cd' | 'kustomization' | 'helm-release' | 'config-sync' | 'helm';
  /**
   * The name of the Application, Kustomization, HelmRelease or Helm release. Null if the object's metadata does not
   * name it.
   */
  readonly name: string | null;
  readonly namespace: string | null;
  /** The Argo CD ApplicationSet that generated the Application. */
  readonly applicationSet: string | null;
}

type MetadataMap = Readonly<Record<string, string>>;

/** The field manager names of the GitOps controllers that revert changes to an object automatically. */
const GITOPS_CONTROLLERS: readonly (readonly [manager: RegExp, tool: ManagingTool['tool']])[] = [
  [/^argocd-(application-)?controller$/, 'argo-cd'],
  [/^kustomize-controller$/, 'kustomization'],
  [/^helm-controller$/, 'helm-release'],
  [/^configsync$/, 'config-sync'],
];

/**
 * Returns the text if it is a valid Kubernetes name, and otherwise null. Names from a GitOps tool's labels and
 * annotations are printed in reports and in snippets to paste, so arbitrary text must not get through.
 */
const asValidKubernetesName = (text: string | undefined): string | null =>
  text !== undefined && /^[a-z0-9]([-a-z0-9._]{0,251}[a-z0-9])?$/.test(text) ? text : null;

/**
 * Finds the GitOps tool or Helm release that manages an object, or returns null. It looks at tracking labels and
 * annotations, and then at the field managers of `paths`.
 *
 * A tracking label counts even if another client wrote the fields last, because the tool still compares the object with
 * Git. The result does not show whether the tool reverts changes, because the object reveals neither self-heal settings
 * nor a sync interval.
 */
export const findManagingTool = (object: KubeObject, paths: readonly FieldPath[]): ManagingTool | null => {
  const { labels = {}, annotations = {} } = object.metadata;
  const entries = listFieldManagers(object);
  const controllers = GITOPS_CONTROLLERS.filter(([manager]) => entries.some((entry) => manager.test(entry.manager)));
  const fieldOwningTools = GITOPS_CONTROLLERS.filter(([manager]) =>
    entries.some((entry) => manager.test(entry.manager) && paths.some((path) => entry.owns(path))),
  ).map(([, tool]) => tool);
  const writingTools = controllers.map(([, tool]) => tool);
  const trackingOwner = [
    findArgoCdOwner(object, labels, annotations, writingTools.includes('argo-cd')),
    findKustomizationOwner(labels, annotations),
    findFluxHelmReleaseOwner(labels, annotations),
    findConfigSyncOwner(labels, annotations),
    findHelmOwner(
      labels,
      annotations,
      entries.some(({ manager }) => manager === 'helm'),
    ),
  ].find((owner) => owner !== null);
  const [tool] = fieldOwningTools.filter((candidate) => !isReconcileDisabled(candidate, labels, annotations));
  return trackingOwner ?? (tool === undefined ? null : { tool, name: null, namespace: null, applicationSet: null });
};

/**
 * Lists the routes that a GitOps tool or Helm manages. `fields` has the fields that the router writes, keyed by
 * `toCacheKey`.
 */
export const listGitOpsOwnersOfRoutes = (
  cache: ObjectCache,
  routes: readonly ObjectRef[],
  fields: Readonly<Record<string, readonly string[]>>,
): readonly { readonly route: ObjectRef; readonly owner: ManagingTool }[] => {
  const routeOwners: { route: ObjectRef; owner: ManagingTool }[] = [];
  for (const route of routes) {
    const object = cache.get(route);
    if (object === null) continue;
    const owner = findManagingTool(object, (fields[toCacheKey(route)] ?? []).map(toManagedFieldPath));
    if (owner !== null) routeOwners.push({ route, owner });
  }
  return routeOwners;
};

/**
 * Finds the Argo CD Application that manages an object. The tracking annotation has the form
 * `APP:GROUP/KIND:NAMESPACE/NAME`, and is ignored if it names another object. The common label
 * `app.kubernetes.io/instance` counts only if Argo CD is also a field manager. See
 * https://argo-cd.readthedocs.io/en/stable/user-guide/resource_tracking/
 */
const findArgoCdOwner = (
  object: KubeObject,
  labels: MetadataMap,
  annotations: MetadataMap,
  isFieldManager: boolean,
): ManagingTool | null => {
  const applicationSet = asValidKubernetesName(labels['argocd.argoproj.io/application-set-name']);
  const trackedApplication = parseArgoTrackingId(object, annotations['argocd.argoproj.io/tracking-id']);
  if (trackedApplication !== null)
    return { tool: 'argo-cd', ...parseArgoApplicationName(trackedApplication), applicationSet };
  const label =
    labels['argocd.argoproj.io/instance'] ?? (isFieldManager ? labels['app.kubernetes.io/instance'] : undefined);
  return label === undefined ? null : { tool: 'argo-cd', ...parseArgoApplicationName(label), applicationSet };
};

const parseArgoTrackingId = ({ apiVersion, kind, metadata }: KubeObject, id: string | undefined): string | null => {
  const [application, type, namespacedName, ...rest] = (id ?? '').split(':');
  const group = apiVersion.includes('/') ? apiVersion.split('/')[0] : '';
  const namesThisObject =
    type === `${group}/${kind}` && namespacedName === `${metadata.namespace ?? ''}/${metadata.name}`;
  return application !== undefined && namesThisObject && rest.length === 0 ? application : null;
};

/** Argo CD writes an Application's name as `NAMESPACE_NAME` if Applications are allowed in any namespace. */
const parseArgoApplicationName = (text: string): Pick<ManagingTool, 'name' | 'namespace'> => {
  const [first, second] = text.split('_');
  return second === undefined
    ? { name: asValidKubernetesName(first), namespace: null }
    : { name: asValidKubernetesName(second), namespace: asValidKubernetesName(first) };
};

const findKustomizationOwner = (labels: MetadataMap, annotations: MetadataMap): ManagingTool | null => {
  const name = labels['kustomize.toolkit.fluxcd.io/name'];
  if (name === undefined || isReconcileDisabled('kustomization', labels, annotations)) return null;
  const namespace = asValidKubernetesName(labels['kustomize.toolkit.fluxcd.io/namespace']);
  return { tool: 'kustomization', name: asValidKubernetesName(name), namespace, applicationSet: null };
};

/**
 * Finds the Flux HelmRelease that manages an object. With drift detection disabled, Flux writes the object only during
 * upgrades, so the tool is reported as the Helm CLI.
 */
const findFluxHelmReleaseOwner = (labels: MetadataMap, annotations: MetadataMap): ManagingTool | null => {
  const name = labels['helm.toolkit.fluxcd.io/name'];
  if (name === undefined) return null;
  const tool = isReconcileDisabled('helm-release', labels, annotations) ? 'helm' : 'helm-release';
  const namespace = asValidKubernetesName(labels['helm.toolkit.fluxcd.io/namespace']);
  return { tool, name: asValidKubernetesName(name), namespace, applicationSet: null };
};

/**
 * Config Sync always reverts drift automatically:
 * https://cloud.google.com/kubernetes-engine/config-sync/docs/how-to/prevent-config-drift
 */
const findConfigSyncOwner = (labels: MetadataMap, annotations: MetadataMap): ManagingTool | null =>
  annotations['configmanagement.gke.io/managed'] === 'enabled' &&
  !isReconcileDisabled('config-sync', labels, annotations)
    ? { tool: 'config-sync', name: null, namespace: null, applicationSet: null }
    : null;

const findHelmOwner = (labels: MetadataMap, annotations: MetadataMap, isFieldManager: boolean): ManagingTool | null => {
  const release = annotations['meta.helm.sh/release-name'];
  if (release === undefined && !(isFieldManager && labels['app.kubernetes.io/managed-by'] === 'Helm')) return null;
  const namespace = asValidKubernetesName(annotations['meta.helm.sh/release-namespace']);
  return { tool: 'helm', name: asValidKubernetesName(release), namespace, applicationSet: null };
};

/**
 * The labels and annotations that stop a GitOps tool from reconciling an object. See
 * https://fluxcd.io/flux/components/kustomize/kustomizations/ and …/helm/helmreleases/, and
 * https://cloud.google.com/kubernetes-engine/config-sync/docs/how-to/ignore-object-mutations
 */
const RECONCILE_OPT_OUTS: Partial<Record<ManagingTool['tool'], readonly (readonly [key: string, value: RegExp])[]>> = {
  kustomization: [
    ['kustomize.toolkit.fluxcd.io/reconcile', /^disabled$/i],
    ['kustomize.toolkit.fluxcd.io/ssa', /^(ifnotpresent|ignore)$/i],
  ],
  'helm-release': [['helm.toolkit.fluxcd.io/driftDetection', /^disabled$/i]],
  'config-sync': [['client.lifecycle.config.k8s.io/mutation', /^ignore$/]],
};

const isReconcileDisabled = (tool: ManagingTool['tool'], labels: MetadataMap, annotations: MetadataMap): boolean =>
  (RECONCILE_OPT_OUTS[tool] ?? []).some(([key, value]) => value.test(annotations[key] ?? labels[key] ?? ''));

/**
 * Returns how long to wait after changing a route, to see whether a GitOps tool reverts it.
 *
 * Argo CD reacts to changes and retries self-heal after 5s (`--self-heal-timeout-seconds`), so the wait is three times
 * that. Config Sync also watches for changes. Flux reconciles once per interval, which is at least 60s and usually
 * 10min, so a short wait would not detect it.
 */
export const getSelfHealWaitMs = (owners: readonly ManagingTool[]): Ms =>
  owners.some(({ tool }) => tool === 'argo-cd' || tool === 'config-sync') ? 15_000 : 0;

/** Names the tool that manages an object for use in a sentence, such as `the Argo CD Application checkout`. */
export const describeManagingTool = ({ tool, name, namespace, applicationSet }: ManagingTool): string => {
  const qualifiedName = namespace === null ? name : `${namespace}/${name}`;
  switch (tool) {
    case 'argo-cd':
      if (name === null) return 'Argo CD';
      return `the Argo CD Application ${qualifiedName}${applicationSet === null ? '' : ` (ApplicationSet ${applicationSet})`}`;
    case 'kustomization':
      return name === null ? "Flux's kustomize-controller" : `the Flux Kustomization ${qualifiedName}`;
    case 'helm-release':
      return name === null ? "Flux's helm-controller" : `the Flux HelmRelease ${qualifiedName}`;
    case 'config-sync':
      return 'Config Sync';
    case 'helm':
      return name === null ? 'Helm' : `the Helm release ${qualifiedName}`;
  }
};
