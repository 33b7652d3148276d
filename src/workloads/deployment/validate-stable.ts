// Findings about stable: missing, unhealthy, or owned by a controller.

import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import { controllerOf, type ObjectCache, type ObjectRef, objectIn, objectRef } from '../../kube/objects/objects.ts';
import { KNATIVE_SERVICE, OTHER_WORKLOADS, onlyDeployments } from '../../kube/objects/other-workloads.ts';
import type { WorkloadRequest } from '../../ports/workload.ts';
import { suggestion } from '../../util/nearest.ts';
import { type Discovery, podsOf } from './read/discovery.ts';
import { areStarting, worstPod } from './read/pod-problem.ts';
import { matches, selects } from './read/selectors.ts';
import { type Deployment, isRolledOut, plain } from './read/shape.ts';
import { scalersOf } from './scaling.ts';
import { chooseImages } from './version/images.ts';

type Problem = readonly [rule: RuleId, message: string, advice: string];

/** The command to deploy without steps, for a stable that serves no traffic. null: no short command can do it. */
const atOnce = ({ request }: Discovery, stable: Deployment): string | null => {
  if (request.version.kind !== 'images') return null;
  const { images, findings } = chooseImages(stable, request.version.images);
  if (findings.length > 0 || images.length === 0) return null;
  const pairs = images.map(({ container, image }) => `${container}=${image}`).join(' ');
  return `\`kubectl -n ${request.namespace} set image deployment/${stable.name} ${pairs}\``;
};

/**
 * The one that the Service of stable's name leads to: Flagger keeps the user's Deployment at zero and serves by a copy
 * (https://fluxcd.io/flagger/usage/how-it-works).
 */
const servesInstead = (discovery: Discovery, stable: Deployment): string | null => {
  const service = discovery.services.find(({ metadata }) => metadata.name === stable.name);
  if (service === undefined || selects(service, stable.labels)) return null;
  const other = discovery.deployments.find((one) => one.replicas > 0 && selects(service, one.labels));
  if (other === undefined) return null;
  const owner = controllerOf(other.object);
  const serves = `Service ${stable.name} selects Deployment ${other.name}`;
  if (owner === undefined) return `${serves}. Set \`deployment\` to that name.`;
  const name = plain(`${owner.kind} ${owner.name}`);
  return `${serves}, which ${name} owns. Release through ${name}, or migrate the Deployment away from it first.`;
};

/**
 * Argo Rollouts takes the template of a Deployment and scales that to zero (`workloadRef`):
 * https://github.com/argoproj/argo-rollouts/issues/2748. Its ReplicaSets tell of it to accounts that may not read a Rollout.
 */
const rolloutInstead = ({ replicaSets }: Discovery, stable: Deployment): string | null => {
  const own = { matchLabels: stable.labels, matchExpressions: [] };
  const owner = replicaSets
    .filter((one) => matches(own, asKind('ReplicaSet', one).spec?.template?.metadata?.labels ?? {}))
    .flatMap(({ metadata }) => metadata.ownerReferences ?? [])
    .find(({ kind }) => kind === 'Rollout');
  if (owner === undefined) return null;
  const name = plain(`Rollout ${owner.name}`);
  return `Its pods are managed by Argo Rollouts (${name}). Release through that Rollout, or delete it and scale the Deployment up first.`;
};

/** https://github.com/hjacobs/kube-downscaler/blob/master/README.rst */
const isDownscaled = ({ object }: Deployment): boolean =>
  Object.keys(object.metadata.annotations ?? {}).some((key) => key.startsWith('downscaler/'));

const howToScaleUp = (discovery: Discovery, stable: Deployment): string => {
  const keda = scalersOf(discovery, stable.name).find(({ kind }) => kind === 'ScaledObject');
  if (keda !== undefined)
    return `ScaledObject ${keda.object.metadata.name} scales it to 0 when idle. Set minReplicaCount to 1 or more during the release.`;
  return isDownscaled(stable)
    ? 'kube-downscaler scales it to 0 outside its uptime. Release during uptime, or add the annotation `downscaler/exclude: "true"` and scale it up first.'
    : 'Scale it up first. Canary analysis needs a stable version that serves traffic.';
};

const withoutPods = (discovery: Discovery, stable: Deployment): string => {
  const other = servesInstead(discovery, stable) ?? rolloutInstead(discovery, stable);
  if (other !== null) return other;
  const first = howToScaleUp(discovery, stable);
  const command = atOnce(discovery, stable);
  return command === null ? first : `${first} Or, since it has no traffic, deploy directly: ${command}.`;
};

/** A rollback with steps compares with stable too. */
const repair = (discovery: Discovery, stable: Deployment): string => {
  const { version, namespace, deployment } = discovery.request;
  if (version.kind === 'previous')
    return `Canary steps need a healthy stable. To restore the previous version immediately, set \`skip-analysis: true\`. In the middle of a rolling update, run \`kubectl -n ${namespace} rollout undo deployment/${deployment}\`.`;
  const command = atOnce(discovery, stable);
  const first = 'Fix stable first.';
  return command === null ? first : `${first} If the new version is the fix, deploy it directly: ${command}.`;
};

const unhealthy = (discovery: Discovery, stable: Deployment): Problem | null => {
  const { status, replicas } = stable;
  if (stable.object.metadata.deletionTimestamp !== undefined)
    return ['stable-terminating', 'is being deleted', 'Recreate it first.'];
  if (stable.paused)
    return ['stable-paused', 'is paused', `Run \`kubectl rollout resume deployment/${stable.name}\` first.`];
  if (replicas === 0) return ['stable-zero-replicas', 'has 0 replicas', withoutPods(discovery, stable)];
  if (isRolledOut(stable)) return null;
  const isRollingOut = !status.observed || status.updated < replicas || status.replicas > status.updated;
  const numbers = `${status.updated} of ${replicas} pods updated, ${status.ready} ready, ${status.available} available, ${status.replicas} total`;
  const { version } = discovery.request;
  if (!isRollingOut && version.kind === 'previous' && version.isUrgent) return null;
  if (!isRollingOut)
    return [
      'stable-not-ready',
      `has ${status.ready} of ${replicas} pods ready, ${status.available} available`,
      repair(discovery, stable),
    ];
  const wait =
    discovery.request.version.kind === 'previous' ? repair(discovery, stable) : 'Wait for it to finish, or undo it.';
  return ['stable-rolling-out', `is in the middle of a rollout: ${numbers}`, wait];
};

/**
 * Whether unready pods are probably transient: a scale-up, a node replacement or another rollout. `command: rollback`
 * does not wait.
 */
const isOnItsWay = ({ request }: Discovery, { object, paused, replicas }: Deployment): boolean =>
  request.version.kind !== 'previous' && object.metadata.deletionTimestamp === undefined && !paused && replicas > 0;

/** Stable as a rollout needs it: running, ready, and not in the middle of something. */
export const healthFindings = (discovery: Discovery, stable: Deployment): readonly Finding[] => {
  const found = unhealthy(discovery, stable);
  if (found === null) return [];
  const [rule, message, advice] = found;
  const where = whereOf(discovery);
  const pods = podsOf(stable, discovery.replicaSets, discovery.pods);
  const pod = worstPod(pods);
  const why = pod === null ? '' : ` (${pod})`;
  const more = isOnItsWay(discovery, stable) && areStarting(pods) ? ({ passes: 'perhaps' } as const) : {};
  return [finding(rule, where, `${where} ${message}${why}.`, advice, more)];
};

const whereOf = (discovery: Discovery): string =>
  `Deployment ${discovery.request.namespace}/${discovery.request.deployment}`;

export const sameNameWorkloads = ({ namespace, deployment }: WorkloadRequest): readonly ObjectRef[] =>
  OTHER_WORKLOADS.map(({ apiVersion, kind, plural }) => objectRef({ apiVersion, kind, plural }, namespace, deployment));

/**
 * The Service that Knative made this Deployment for; null: it is none of Knative's. Its revisions' Deployments have their
 * labels (knative.dev/serving v0.51.0, pkg/reconciler/revision/resources/meta.go).
 */
const knativeService = ({ object }: Deployment): string | null =>
  object.metadata.labels?.['serving.knative.dev/service'] ?? null;

/** Few accounts may read a Knative Service, and its Deployments tell of it too. */
const otherKind = (cache: ObjectCache, { request, deployments }: Discovery): Finding | null => {
  const { namespace, deployment } = request;
  const found =
    OTHER_WORKLOADS.find((kind) => objectIn(cache, objectRef(kind, namespace, deployment)) !== null) ??
    (deployments.some((one) => knativeService(one) === deployment) ? KNATIVE_SERVICE : null);
  if (found === null) return null;
  const message = `${onlyDeployments(deployment, found)}.`;
  return finding('workload-kind-unsupported', `${found.title} ${namespace}/${deployment}`, message, `${found.advice}.`);
};

export const missingDeployment = (cache: ObjectCache, discovery: Discovery): Finding => {
  const other = otherKind(cache, discovery);
  if (other !== null) return other;
  const { namespace, deployment } = discovery.request;
  const names = discovery.deployments.map(({ name }) => name);
  const message = `${whereOf(discovery)} does not exist.`;
  const advice = suggestion(
    deployment,
    names,
    'The namespace',
    namespace === 'default'
      ? 'Namespace default has no Deployments. It is used when the kubeconfig has no namespace, so set `namespace`.'
      : `Namespace ${namespace} has no Deployments. Check \`namespace\`.`,
  );
  return finding('deployment-missing', whereOf(discovery), message, advice);
};

/** Owners that would put back what the rollout writes, also where they are not marked as the controller. */
const FOREIGN_OWNERS = new Set(['Rollout', 'Canary', 'Revision', 'Configuration']);

export const ownerFindings = (discovery: Discovery, stable: Deployment): readonly Finding[] =>
  (stable.object.metadata.ownerReferences ?? [])
    .filter(({ controller, kind }) => controller === true || FOREIGN_OWNERS.has(kind))
    .map(({ kind, name, apiVersion }) =>
      finding(
        'controller-owns-stable',
        whereOf(discovery),
        `${whereOf(discovery)} is owned by ${kind} ${name} (${apiVersion}), which would revert the rollout's changes.`,
        insteadOf(knativeService(stable)),
      ),
    );

const insteadOf = (service: string | null): string =>
  service === null
    ? 'Release through the owning resource, or use a Deployment without an owner.'
    : `It belongs to Knative Service ${service}. ${KNATIVE_SERVICE.advice}.`;
