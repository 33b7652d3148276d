// Resolves a request and the namespace's objects to the rollout's target.
import { type Finding, finding } from '../../findings/finding.ts';
import { COPIED } from '../../kube/objects/copied-kinds.ts';
import { MANAGED_BY, MANAGER } from '../../kube/objects/managed.ts';
import type { KubeObject, ObjectCache } from '../../kube/objects/objects.ts';
import { runsImages } from '../../kube/objects/pair.ts';
import type { Labels } from '../../kube/objects/selecting.ts';
import { isOfOriginal, untracked } from '../../kube/objects/tracking.ts';
import type { Workload, WorkloadRequest } from '../../ports/workload.ts';
import type { UnroutedTarget } from '../../rollout/model/plan.ts';
import { copiesFor, namesTaken } from './canary/copies.ts';
import { canaryDeploymentSelector, canaryServiceSelector } from './canary/copy.ts';
import { findService, sharingOf } from './find-service.ts';
import { adoptPair } from './pair/pair.ts';
import { previewFindings, previewPod } from './preview/pod.ts';
import { type Discovery, discoveryOf, isLeaving, isOfRollout, podsOf } from './read/discovery.ts';
import { CANARY_LABEL, canaryServiceName, findRelabel, type LabelRules, type Relabelling } from './read/labels.ts';
import { matches, selectorKeys, selectorText, serviceSelector } from './read/selectors.ts';
import { type Deployment, isRolledOut, type LabelSelector } from './read/shape.ts';
import { isSameTemplate } from './read/template.ts';
import { scalingOf } from './scaling.ts';
import { healthFindings, missingDeployment, ownerFindings } from './validate-stable.ts';
import { chooseImages } from './version/images.ts';
import { lostFindings, templateOfManifest } from './version/manifest.ts';
import { chooseVersion, movingLabels } from './version/version.ts';

/**
 * Everything that must not select the canary's pods, except objects with the canary's own names, which `resolve`
 * reports.
 */
interface Others {
  readonly deployments: readonly Deployment[];
  readonly services: readonly KubeObject[];
  readonly pods: readonly KubeObject[];
}

const othersOf = (discovery: Discovery, service: KubeObject | null): Others => {
  const canaryService = service === null ? null : canaryServiceName(service.metadata.name);
  const canaries = discovery.deployments.filter(({ name }) => name === discovery.canaryDeployment);
  const canaryPods = new Set(canaries.flatMap((one) => podsOf(one, discovery.replicaSets, discovery.pods)));
  return {
    deployments: discovery.deployments.filter((one) => !canaries.includes(one)),
    services: discovery.services.filter(({ metadata }) => metadata.name !== canaryService),
    pods: discovery.pods.filter((pod) => !canaryPods.has(pod) && !isLeaving(pod, discovery)),
  };
};

const isEmpty = (labels: Labels): boolean => Object.keys(labels).length === 0;

/** A copy of a template leaves these labels out, and the Service that both arms share selects by them. */
const demanded = (stable: Deployment, shared: KubeObject | null): Labels => {
  const selector = shared === null ? null : serviceSelector(shared);
  return Object.fromEntries(
    Object.entries(selector?.matchLabels ?? {}).filter(
      ([key]) => isOfOriginal(key) && Object.hasOwn(stable.labels, key),
    ),
  );
};

/**
 * Labels that keep the canary's pods out of every Service that is not meant to have them and, where values can be changed
 * for it, out of every Deployment's selector. Where they cannot, a label of our own does: a Deployment takes only
 * ReplicaSets without a controller, and a ReplicaSet only pods without one (kubernetes,
 * pkg/controller/controller_ref_manager.go). `stable` has the new version's template here and in `strangerFindings`.
 */
const relabelling = (discovery: Discovery, stable: Deployment, service: KubeObject | null): Relabelling => {
  const others = othersOf(discovery, service);
  const shared = discovery.request.unit === 'pods' ? service : null;
  const services = others.services.flatMap((one) => {
    const selector = serviceSelector(one);
    return selector === null ? [] : [{ one, what: `Service ${one.metadata.name}`, selector }];
  });
  const foreign = services.filter(({ one }) => one !== shared);
  const deployments = [stable, ...others.deployments.filter(({ name }) => name !== stable.name)].map(
    ({ name, selector }) => ({ what: `Deployment ${name}`, selector }),
  );
  const rules: LabelRules = {
    labels: untracked(stable.labels),
    prefer: selectorKeys(stable.selector),
    keep: services.filter(({ one }) => one === shared).map(({ selector }) => selector),
    avoid: [...foreign, ...deployments],
  };
  const apart = findRelabel(rules);
  const found =
    apart.kind === 'found' ? apart : shared === null ? findRelabel({ ...rules, avoid: foreign }) : NO_CHANGE;
  if (found.kind === 'impossible') return found;
  const relabel = isEmpty(found.relabel) ? CANARY_LABEL : found.relabel;
  return { kind: 'found', relabel: { ...relabel, ...demanded(stable, shared) } };
};

const NO_CHANGE: Relabelling = { kind: 'found', relabel: {} };

/** What lists the pods of both arms, where the canary's have a label that stable's lack. */
const armsOf = (next: Deployment, relabel: Labels): { readonly arms?: string } => {
  if (Object.keys(CANARY_LABEL).every((key) => !Object.hasOwn(relabel, key))) return {};
  const selector = canaryDeploymentSelector(next, {});
  return { arms: selectorKeys(selector).length === 0 ? '' : selectorText(selector) };
};

/**
 * The HPA controller multiplies by all ready pods that stable's selector matches (kubernetes, pkg/controller/podautoscaler/
 * replica_calculator.go). With the canary's among them stable grows, and where pods are the weight the canary grows with it,
 * by a metric such as memory up to the maximum: there its bounds have to be held.
 */
const countedTogether = (
  discovery: Discovery,
  stable: Deployment,
  relabel: Labels | null,
  scaling: readonly Finding[],
): readonly Finding[] =>
  discovery.request.unit === 'pods' && relabel !== null && matches(stable.selector, { ...stable.labels, ...relabel })
    ? scaling.map(({ allow: _allow, ...rest }) => rest)
    : scaling;

const adviceFor = ({ services, request }: Discovery, what: string): string => {
  const own = services.find(
    ({ metadata }) => what === `Service ${metadata.name}` && metadata.labels?.[MANAGED_BY] === MANAGER,
  );
  return own === undefined
    ? `Change the selector of ${what} to match a label value of its own pods.`
    : `Another rollout created it. If none is in progress, delete it with \`kubectl -n ${request.namespace} delete service ${own.metadata.name}\`.`;
};

/** Says why no labels do. `what` is the selector that nothing gets around. */
const noLabels = (discovery: Discovery, stable: Deployment, what: string): Finding =>
  finding(
    'labels-inseparable',
    `Deployment ${discovery.request.namespace}/${stable.name}`,
    `The canary's pods cannot be labelled in a way that separates them from ${what}.`,
    adviceFor(discovery, what),
  );

/** Existing pods and Deployments that the canary's selectors would take for the canary's. */
const strangerFindings = (
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject | null,
  relabel: Labels,
): readonly Finding[] => {
  const isCopied = service !== null && discovery.request.unit === 'requests';
  const selectors: readonly LabelSelector[] = [
    canaryDeploymentSelector(stable, relabel),
    ...(isCopied ? [{ matchLabels: canaryServiceSelector(service, relabel), matchExpressions: [] }] : []),
  ];
  const { deployments, pods } = othersOf(discovery, service);
  const found = [
    ...deployments.map(({ name, labels }) => ({ what: `Deployment ${name}`, labels })),
    ...pods.map(({ metadata }) => ({ what: `pod ${metadata.name}`, labels: metadata.labels ?? {} })),
  ].find(({ labels }) => selectors.some((selector) => matches(selector, labels)));
  if (found === undefined) return [];
  const message = `The canary's selector would also match ${found.what}, which is not part of the canary.`;
  const advice = 'Delete it, or change its labels.';
  return [
    finding(
      'canary-selector-overlap',
      `Deployment ${discovery.request.namespace}/${discovery.canaryDeployment}`,
      message,
      advice,
    ),
  ];
};

type Resolved = ReturnType<Workload['resolve']>;

/** What a Deployment of this name is for where two versions are kept side by side. */
const PAIRED = ' To use it as the canary, set `canary-deployment`.';

const occupied = (discovery: Discovery, kind: string, object: KubeObject): Finding => {
  const { namespace } = discovery.request;
  const where = `${kind} ${namespace}/${object.metadata.name}`;
  const remove = `kubectl -n ${namespace} delete ${kind.toLowerCase()} ${object.metadata.name}`;
  if (object.metadata.deletionTimestamp !== undefined) {
    const message = `${where} is still being deleted.`;
    return finding('canary-name-terminating', where, message, 'Re-run the job once it is deleted.', {
      passes: 'perhaps',
    });
  }
  if (object.metadata.labels?.[MANAGED_BY] === MANAGER && kind in COPIED) {
    // One policy may be for the pods of several Deployments, and its copy in the middle of another's release.
    const advice = `Wait for that rollout to end. If none is in progress, delete it with \`${remove}\`.`;
    const message = `${where} was created by another rollout, and the canary's copy needs that name.`;
    return finding('canary-leftover', where, message, advice);
  }
  return object.metadata.labels?.[MANAGED_BY] === MANAGER
    ? finding('canary-leftover', where, `${where} is left over from another rollout.`, `Delete it with \`${remove}\`.`)
    : finding(
        'canary-name-taken',
        where,
        `${where} already exists and was not created by this action, but the canary needs that name.`,
        `Rename it, or delete it with \`${remove}\` if it is unused.${kind === 'Deployment' ? PAIRED : ''}`,
      );
};

const existingFindings = (discovery: Discovery, canaryService: string | null): readonly Finding[] => {
  const isForeign = (object: KubeObject): boolean => !isOfRollout(object, discovery.request);
  return [
    ...discovery.deployments
      .filter(({ name, object }) => name === discovery.canaryDeployment && isForeign(object))
      .filter(({ name }) => name !== discovery.request.canaryDeployment)
      .map(({ object }) => occupied(discovery, 'Deployment', object)),
    ...discovery.services
      .filter((service) => service.metadata.name === canaryService && isForeign(service))
      .map((service) => occupied(discovery, 'Service', service)),
  ];
};

/** The target with the copies that were asked for. */
const withCopies = (
  cache: ObjectCache,
  discovery: Discovery,
  stable: Deployment,
  service: KubeObject | null,
  target: NonNullable<Resolved['target']>,
): Resolved => {
  const { request } = discovery;
  const canary =
    target.pair === null ? null : (discovery.deployments.find(({ name }) => name === target.canaryDeployment) ?? null);
  const { companions, findings } = copiesFor({ cache, request, target, stable, canary, service });
  const taken = namesTaken({ cache, request }, companions).map((object) => occupied(discovery, object.kind, object));
  return {
    target: { ...target, companions: [...target.companions, ...companions] },
    findings: [...findings, ...taken],
  };
};

const resolveFor = (cache: ObjectCache, discovery: Discovery, stable: Deployment): Resolved => {
  const { request } = discovery;
  const { version, findings: versionFindings } = chooseVersion(discovery, stable);
  const next = version?.next ?? stable;
  const { service, findings: serviceFindings } = findService(discovery, stable);
  const { findings: ofSharing, ...shared } = sharingOf(cache, discovery, stable, service);
  const adoption = adoptPair(discovery, stable, version, service);
  const adopted = adoption?.adopted ?? null;
  const made = service === null || request.unit === 'pods' ? null : canaryServiceName(service.metadata.name);
  const canaryService = adopted === null ? made : adopted.canaryService;
  const scaling = scalingOf(discovery, stable);
  const labels = adoption === null ? relabelling(discovery, next, service) : null;
  const relabel = adopted?.relabel ?? (labels?.kind === 'found' ? labels.relabel : null);
  const findings = [
    ...healthFindings(discovery, stable),
    ...ownerFindings(discovery, stable),
    ...countedTogether(discovery, stable, relabel, scaling.findings),
    ...versionFindings,
    ...serviceFindings,
    ...ofSharing,
    ...lostFindings(discovery, stable, next, service),
    ...(adoption?.findings ?? []),
    ...existingFindings(discovery, canaryService),
    ...(labels?.kind === 'impossible' ? [noLabels(discovery, stable, labels.what)] : []),
    ...(labels?.kind === 'found' ? strangerFindings(discovery, next, service, labels.relabel) : []),
    ...(labels?.kind === 'found' ? movingLabels(discovery, stable, next, labels.relabel) : []),
  ];
  if (relabel === null || version === null) return { target: null, findings };
  const own =
    request.preview === undefined || service === null || canaryService === null || adopted !== null
      ? null
      : previewPod(next, service, relabel);
  const preview = request.preview === undefined ? null : { cohort: request.preview, own };
  const target: UnroutedTarget = {
    rolloutId: request.rolloutId,
    namespace: request.namespace,
    deployment: stable.name,
    canaryDeployment: discovery.canaryDeployment,
    service: service?.metadata.name ?? null,
    canaryService,
    ...shared,
    relabel,
    ...(adopted === null ? armsOf(next, relabel) : {}),
    images: version.images,
    template: adopted === null ? version.template : null,
    ...(version.manifest === undefined ? {} : { manifest: version.manifest }),
    companions: scaling.companions,
    autoscaler: scaling.autoscaler,
    ...(scaling.hpa !== undefined && { hpa: scaling.hpa }),
    ...(adopted === null ? { pair: null } : { pair: adopted.pair }),
    ...(preview === null ? {} : { preview }),
    annotations: request.annotations,
  };
  const copies = withCopies(cache, discovery, stable, service, target);
  const ofPreview = own === null ? [] : previewFindings(discovery, next, own);
  return { target: copies.target, findings: [...findings, ...copies.findings, ...ofPreview] };
};

/** Every reason not to start, at once. A target is given whenever one can be made: checks of others need it too. */
export const resolve = (cache: ObjectCache, request: WorkloadRequest): Resolved => {
  const discovery = discoveryOf(cache, request);
  return discovery.stable === null
    ? { target: null, findings: [missingDeployment(cache, discovery)] }
    : resolveFor(cache, discovery, discovery.stable);
};

/** Whether all of stable runs this version already and is ready. The version before is never the one that runs. */
export const isUnchanged = (cache: ObjectCache, request: WorkloadRequest): boolean => {
  const { stable } = discoveryOf(cache, request);
  if (stable === null || stable.paused || stable.replicas === 0 || !isRolledOut(stable)) return false;
  return runsVersion(cache, request);
};

export const runsVersion = (cache: ObjectCache, request: WorkloadRequest): boolean => {
  const { stable } = discoveryOf(cache, request);
  if (stable === null || request.version.kind === 'previous') return false;
  if (request.version.kind === 'manifest') return isSameTemplate(stable.template, templateOfManifest(request.version));
  const { images, findings } = chooseImages(stable, request.version.images);
  return findings.length === 0 && images.length > 0 && runsImages(stable.containers, images);
};
