import { type Finding, finding } from '../../findings/finding.ts';
import { type ObjectCache, type ObjectRef, objectIn, objectRef } from '../../kube/objects/objects.ts';
import { KNATIVE_SERVICE, OTHER_WORKLOADS, onlyDeployments } from '../../kube/objects/other-workloads.ts';
import type { WorkloadRequest } from '../../ports/workload.ts';
import { suggestion } from '../../util/nearest.ts';
import type { Discovery } from './read/discovery.ts';
import type { Deployment } from './read/shape.ts';

const whereOf = (survey: Discovery): string => `Deployment ${survey.request.namespace}/${survey.request.deployment}`;

export const namesakes = ({ namespace, deployment }: WorkloadRequest): readonly ObjectRef[] =>
  OTHER_WORKLOADS.map(({ apiVersion, kind, plural }) => objectRef({ apiVersion, kind, plural }, namespace, deployment));

/**
 * The Service that Knative made this Deployment for; null: it is none of Knative's. Its revisions' Deployments have their
 * labels (knative.dev/serving v0.51.0, pkg/reconciler/revision/resources/meta.go).
 */
const knativeService = ({ object }: Deployment): string | null =>
  object.metadata.labels?.['serving.knative.dev/service'] ?? null;

/** Few accounts may read a Knative Service, and its Deployments tell of it too. */
const otherKind = (seen: ObjectCache, { request, deployments }: Discovery): Finding | null => {
  const { namespace, deployment } = request;
  const found =
    OTHER_WORKLOADS.find((kind) => objectIn(seen, objectRef(kind, namespace, deployment)) !== null) ??
    (deployments.some((one) => knativeService(one) === deployment) ? KNATIVE_SERVICE : null);
  if (found === null) return null;
  return finding(
    'workload-kind-unsupported',
    `${found.title} ${namespace}/${deployment}`,
    `${onlyDeployments(deployment, found)}.`,
    `${found.advice}.`,
  );
};

export const missingDeployment = (seen: ObjectCache, survey: Discovery): Finding => {
  const other = otherKind(seen, survey);
  if (other !== null) return other;
  const { namespace, deployment } = survey.request;
  const names = survey.deployments.map(({ name }) => name);
  return finding(
    'deployment-missing',
    whereOf(survey),
    `${whereOf(survey)} does not exist.`,
    suggestion(
      deployment,
      names,
      'The namespace',
      namespace === 'default'
        ? 'The namespace default has no Deployment, and is taken where the kubeconfig names none: give `namespace`.'
        : `The namespace ${namespace} has no Deployment: see that \`namespace\` is the right one.`,
    ),
  );
};

/** Owners that would put back what the rollout writes, also where they are not marked as the controller. */
const FOREIGN_OWNERS = new Set(['Rollout', 'Canary', 'Revision', 'Configuration']);

export const ownerFindings = (survey: Discovery, stable: Deployment): readonly Finding[] =>
  (stable.object.metadata.ownerReferences ?? [])
    .filter(({ controller, kind }) => controller === true || FOREIGN_OWNERS.has(kind))
    .map(({ kind, name, apiVersion }) =>
      finding(
        'controller-owns-stable',
        whereOf(survey),
        `${whereOf(survey)} is owned by ${kind} ${name} (${apiVersion}), which would undo what the rollout writes.`,
        insteadOf(knativeService(stable)),
      ),
    );

const insteadOf = (service: string | null): string =>
  service === null
    ? 'Release through its owner, or roll out a Deployment that nothing owns.'
    : `It is of the Knative Service ${service}. ${KNATIVE_SERVICE.advice}.`;
