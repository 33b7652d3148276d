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

const USE_OWN_TOOLING = 'Set `deployment` to a Deployment, or release this workload with its own tooling';

export const KNATIVE_SERVICE: OtherWorkload = {
  apiVersion: 'serving.knative.dev/v1',
  kind: 'Service',
  plural: 'services',
  title: 'Knative Service',
  words: ['ksvc', 'kservice'],
  why: 'Knative creates, scales and deletes its Deployments',
  advice: 'Release the Knative Service itself with `image` and `deployment: ksvc/NAME`',
  workload: 'knative',
};

export const OTHER_WORKLOADS: readonly OtherWorkload[] = [
  {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    plural: 'statefulsets',
    title: 'StatefulSet',
    words: ['statefulset', 'statefulsets', 'sts'],
    why: 'its pods have their own identities and volumes, which a copy would not share',
    advice: USE_OWN_TOOLING,
  },
  {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    plural: 'daemonsets',
    title: 'DaemonSet',
    words: ['daemonset', 'daemonsets', 'ds'],
    why: 'it runs one pod per node, so a canary cannot be sized',
    advice: `${USE_OWN_TOOLING}: \`kubectl set image daemonset/NAME\` updates it node by node`,
  },
  {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'Rollout',
    plural: 'rollouts',
    title: 'Rollout',
    words: ['rollout', 'rollouts', 'ro'],
    why: 'Argo Rollouts already manages its releases',
    advice: USE_OWN_TOOLING,
  },
  {
    apiVersion: 'apps.openshift.io/v1',
    kind: 'DeploymentConfig',
    plural: 'deploymentconfigs',
    title: 'DeploymentConfig',
    words: ['deploymentconfig', 'deploymentconfigs', 'dc'],
    why: 'OpenShift updates it with deployer pods',
    advice: 'Convert it to a Deployment, and set `deployment` to that Deployment',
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
    : `${name} is a ${title}, but a Deployment is required: ${why}`;
