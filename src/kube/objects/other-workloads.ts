import { groupOf, type ResourceKind } from './objects.ts';

/** A kind that people name when they mean what they deploy, and that is no Deployment. */
export interface OtherWorkload extends ResourceKind {
  /** For sentences: `Knative Service`. */
  readonly title: string;
  /** What users write before its name, lower case, beside the forms with the group. */
  readonly words: readonly string[];
  /** Why a Deployment is needed: a clause. */
  readonly why: string;
  /** What to do instead: a sentence without its full stop. */
  readonly advice: string;
  /** Released where its kind stands before its name: the adapter for it, by its name. */
  readonly workload?: string;
}

const USE_OWN_TOOLING = 'Name a Deployment, or release it by its own means';

export const KNATIVE_SERVICE: OtherWorkload = {
  apiVersion: 'serving.knative.dev/v1',
  kind: 'Service',
  plural: 'services',
  title: 'Knative Service',
  words: ['ksvc', 'kservice'],
  why: 'Knative makes, scales and removes its Deployments itself',
  advice: 'Release the Service itself, by its image: `deployment: ksvc/NAME`',
  workload: 'knative',
};

export const OTHER_WORKLOADS: readonly OtherWorkload[] = [
  {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    plural: 'statefulsets',
    title: 'StatefulSet',
    words: ['statefulset', 'statefulsets', 'sts'],
    why: 'its pods have identities and volumes of their own, which a second copy would not share',
    advice: USE_OWN_TOOLING,
  },
  {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    plural: 'daemonsets',
    title: 'DaemonSet',
    words: ['daemonset', 'daemonsets', 'ds'],
    why: 'it runs one pod on each node, so the size of a canary cannot be chosen',
    advice: `${USE_OWN_TOOLING}: \`kubectl set image daemonset/NAME\` updates it node by node`,
  },
  {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'Rollout',
    plural: 'rollouts',
    title: 'Rollout',
    words: ['rollout', 'rollouts', 'ro'],
    why: 'Argo Rollouts releases it step by step already',
    advice: USE_OWN_TOOLING,
  },
  {
    apiVersion: 'apps.openshift.io/v1',
    kind: 'DeploymentConfig',
    plural: 'deploymentconfigs',
    title: 'DeploymentConfig',
    words: ['deploymentconfig', 'deploymentconfigs', 'dc'],
    why: 'OpenShift updates it by pods of its own',
    advice: 'Make a Deployment of it, and name that',
  },
  KNATIVE_SERVICE,
];

/** By what stands before a name, as kubectl takes it: `ksvc`, `services.serving.knative.dev`. */
export const otherWorkload = (word: string): OtherWorkload | null => {
  const lower = word.toLowerCase();
  const isNamed = (one: OtherWorkload): boolean =>
    [...one.words, ...[one.kind.toLowerCase(), one.plural].map((name) => `${name}.${groupOf(one)}`)].includes(lower);
  return OTHER_WORKLOADS.find(isNamed) ?? null;
};

export const onlyDeployments = (name: string, { title, why, workload }: OtherWorkload): string =>
  workload === undefined
    ? `${name} is a ${title}; only Deployments can be rolled out, because ${why}`
    : `${name} is a ${title}, and here a Deployment is needed: ${why}`;
