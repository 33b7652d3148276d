import { getApiGroup } from './objects.ts';
import type { ResourceKind } from './refs.ts';

/** A workload kind other than Deployment that users may try to release. */
export interface OtherWorkload extends ResourceKind {
  /** The kind's name in messages, such as `Knative Service`. */
  readonly title: string;
  /**
   * The lower-case names that users can write in `KIND/NAME`, such as `sts`. Names qualified by the API group are
   * accepted too.
   */
  readonly aliases: readonly string[];
  /** A clause for the error message that explains why a Deployment is required. */
  readonly unsupportedReason: string;
  /** The advice for the error message, as a sentence without its full stop. */
  readonly advice: string;
  /**
   * The name of the workload adapter that releases this kind when the user writes `KIND/NAME`. Unset if the kind is not
   * supported.
   */
  readonly adapterName?: string;
}

const USE_OWN_TOOLING = 'Set `deployment` to a Deployment, or release this workload with its own tooling';

export const KNATIVE_SERVICE: OtherWorkload = {
  apiVersion: 'serving.knative.dev/v1',
  kind: 'Service',
  plural: 'services',
  title: 'Knative Service',
  aliases: ['ksvc', 'kservice'],
  unsupportedReason: 'Knative creates, scales and deletes its Deployments',
  advice: 'Release the Knative Service itself with `image` and `deployment: ksvc/NAME`',
  adapterName: 'knative',
};

export const OTHER_WORKLOADS: readonly OtherWorkload[] = [
  {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    plural: 'statefulsets',
    title: 'StatefulSet',
    aliases: ['statefulset', 'statefulsets', 'sts'],
    unsupportedReason: 'its pods have their own identities and volumes, which a copy would not share',
    advice: USE_OWN_TOOLING,
  },
  {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    plural: 'daemonsets',
    title: 'DaemonSet',
    aliases: ['daemonset', 'daemonsets', 'ds'],
    unsupportedReason: 'it runs one pod per node, so a canary cannot be sized',
    advice: `${USE_OWN_TOOLING}: \`kubectl set image daemonset/NAME\` updates it node by node`,
  },
  {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'Rollout',
    plural: 'rollouts',
    title: 'Rollout',
    aliases: ['rollout', 'rollouts', 'ro'],
    unsupportedReason: 'Argo Rollouts already manages its releases',
    advice: USE_OWN_TOOLING,
  },
  {
    apiVersion: 'apps.openshift.io/v1',
    kind: 'DeploymentConfig',
    plural: 'deploymentconfigs',
    title: 'DeploymentConfig',
    aliases: ['deploymentconfig', 'deploymentconfigs', 'dc'],
    unsupportedReason: 'OpenShift updates it with deployer pods',
    advice: 'Convert it to a Deployment, and set `deployment` to that Deployment',
  },
  KNATIVE_SERVICE,
];

/** Looks up a workload kind by a name that kubectl accepts, such as `ksvc` or `services.serving.knative.dev`. */
export const findNonDeploymentWorkloadKind = (kindName: string): OtherWorkload | null => {
  const lowerCaseName = kindName.toLowerCase();
  const matchesKindName = (workloadKind: OtherWorkload): boolean =>
    [
      ...workloadKind.aliases,
      ...[workloadKind.kind.toLowerCase(), workloadKind.plural].map((name) => `${name}.${getApiGroup(workloadKind)}`),
    ].includes(lowerCaseName);
  return OTHER_WORKLOADS.find(matchesKindName) ?? null;
};

export const formatNotDeploymentMessage = (
  name: string,
  { title, unsupportedReason, adapterName }: OtherWorkload,
): string =>
  adapterName === undefined
    ? `${name} is a ${title}; only Deployments can be rolled out, because ${unsupportedReason}`
    : `${name} is a ${title}, but a Deployment is required: ${unsupportedReason}`;
