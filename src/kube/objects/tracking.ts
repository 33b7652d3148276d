import { MARK_PREFIX } from './fencing-tokens.ts';
import { MANAGED_BY, MANAGER } from './managed.ts';
import type { KubeObject } from './objects.ts';
import type { Labels } from './selecting.ts';

export const INSTANCE = 'app.kubernetes.io/instance';

/** Marks by which a delivery tool finds what it owns, as prefixes or whole keys, on objects and in templates. */
const TRACKING = [
  'argocd.argoproj.io/',
  'applications.argoproj.io/',
  'kustomize.toolkit.fluxcd.io/',
  'helm.toolkit.fluxcd.io/',
  'meta.helm.sh/',
  'helm.sh/',
  // Rancher and k3s delete what has the hash of their set and is not in it (github.com/rancher/wrangler, pkg/apply).
  'objectset.rio.cattle.io/',
  // Carvel, in selectors and templates too (github.com/carvel-dev/kapp, pkg/kapp/config/default.go).
  'kapp.k14s.io/',
  // Config Sync of GKE.
  'configmanagement.gke.io/',
  'configsync.gke.io/',
  'config.k8s.io/owning-inventory',
] as const;

/**
 * By these a Service's endpoints become backends of a balancer of Google. A copy would put the canary there, and take stable out:
 * github.com/GoogleCloudPlatform/gke-autoneg-controller, controllers/autoneg.go, `ReconcileStatus`.
 */
export const AUTONEG = ['controller.autoneg.dev/', 'anthos.cft.dev/autoneg'] as const;

/** What belongs to the one object it was written for. */
const OF_ONE_OBJECT = [
  'kubectl.kubernetes.io/last-applied-configuration',
  'deployment.kubernetes.io/',
  // A DNS name of stable's would get a second target that no route weighs.
  'external-dns.alpha.kubernetes.io/',
  'external-dns.kubernetes.io/',
  'dns.alpha.kubernetes.io/',
  'dns.gardener.cloud/',
  'coredns.io/hostname',
  // A group of endpoints of GKE has one Service, and may have a name.
  'cloud.google.com/neg',
  ...AUTONEG,
  // Emissary would have stable's Mappings twice.
  'getambassador.io/config',
  // A device of its own for each Service.
  'tailscale.com/',
  // OpenShift would write the image of a stream into the copy, and look for the certificate of its name.
  'image.openshift.io/triggers',
  'service.beta.openshift.io/',
  'service.alpha.openshift.io/',
  // Keel raises the images of whatever has this.
  'keel.sh/',
  MARK_PREFIX,
] as const;

const startsWithOne = (key: string, prefixes: readonly string[]): boolean =>
  prefixes.some((prefix) => key.startsWith(prefix));

/** Whether a copy never carries this label or annotation. */
export const isOfOriginal = (key: string): boolean => startsWithOne(key, [...TRACKING, ...OF_ONE_OBJECT]);

const dropped = (entries: Labels, drop: (key: string) => boolean): Labels =>
  Object.fromEntries(Object.entries(entries).filter(([key]) => !drop(key)));

/** Labels or annotations of a pod template without what a tool or the old object owns. */
export const untracked = (entries: Labels): Labels => dropped(entries, isOfOriginal);

/**
 * Argo CD's label tracking takes every object with `app.kubernetes.io/instance` for one of its own and prunes what is
 * not in git. The label is kept only where something shows that it is not that: Argo CD's annotation tracking, a Helm
 * release, Flux. (Pods have an owner, so in templates the label is never tracking.)
 */
const instanceMayBeTracking = (object: KubeObject): boolean => {
  const keys = [...Object.keys(object.metadata.annotations ?? {}), ...Object.keys(object.metadata.labels ?? {})];
  return !keys.some(
    (key) =>
      key === 'argocd.argoproj.io/tracking-id' ||
      key.startsWith('meta.helm.sh/release-') ||
      key.startsWith('kustomize.toolkit.fluxcd.io/') ||
      key.startsWith('helm.toolkit.fluxcd.io/'),
  );
};

/**
 * Labels for a created object: stable's, so that label selectors (a ServiceMonitor) find the copy too, minus ownership
 * labels.
 */
export const copiedLabels = (object: KubeObject): Labels => ({
  ...dropped(
    untracked(object.metadata.labels ?? {}),
    (key) => key === MANAGED_BY || (key === INSTANCE && instanceMayBeTracking(object)),
  ),
  [MANAGED_BY]: MANAGER,
});

/**
 * A controller's status annotation, such as `…/neg-status`. On a copy, the controller would skip its work or undo it on
 * deletion.
 */
const isStatus = (key: string): boolean => /\/(?:[\w.-]*[-_.])?status$/.test(key);

export const copiedAnnotations = (object: KubeObject): Labels =>
  dropped(untracked(object.metadata.annotations ?? {}), isStatus);

/**
 * The annotations for a Service copy that exists only to be scraped. Others could give it a DNS name, a load balancer
 * or a catalog entry. A probe would fail while it has no pods.
 */
export const ofScraping = (annotations: Labels): Labels =>
  dropped(annotations, (key) => !key.startsWith('prometheus.io/') || key === 'prometheus.io/probe');
