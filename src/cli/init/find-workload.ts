// Finds the Deployment to release, and the image repository of its container.
import { asKind } from '../../kube/objects/built-in.ts';
import { MANAGED_BY, MANAGER } from '../../kube/objects/managed.ts';
import { DEPLOYMENT, type KubeObject, listRef } from '../../kube/objects/objects.ts';
import type { Cluster } from '../../ports/cluster.ts';
import { refused } from '../../rollout/model/rejection.ts';
import { problemFinding } from '../../rules/cluster/api-errors.ts';
import { someOf } from '../../util/nearest.ts';
import { problem, type Result } from '../../util/units.ts';
import type { Cli } from '../subcommand.ts';
import { choose } from './choose.ts';
import type { Stop } from './release.ts';

const isManagedCanary = ({ metadata }: KubeObject): boolean => metadata.labels?.[MANAGED_BY] === MANAGER;

const isInSystemNamespace = ({ metadata: { namespace = '' } }: KubeObject): boolean =>
  /^kube-|-system$/.test(namespace);

/**
 * Searches the requested namespace, or else the kubeconfig context's. If no namespace was requested and the context's
 * has no match, searches the whole cluster.
 */
export const findDeployment = async (cli: Cli, cluster: Cluster): Promise<Result<KubeObject, Stop>> => {
  const { inputs, cancelled } = cli.run;
  const { namespace: requestedNamespace, deployment } = inputs.values;
  const namespace = requestedNamespace ?? cluster.defaultNamespace;
  const name = deployment?.replace(/^deploy(ments?)?(\.apps)?\//i, '');
  const filterCandidates = (deployments: readonly KubeObject[]): readonly KubeObject[] =>
    deployments.filter(
      (candidate) => !isManagedCanary(candidate) && (name === undefined || candidate.metadata.name === name),
    );
  const namespaceList = await cluster.list(listRef(DEPLOYMENT, namespace), cancelled);
  if (namespaceList.kind !== 'ok')
    return problem(refused([problemFinding(namespaceList, `deployments in ${namespace}`, cluster.server)], null));
  const clusterWideList =
    requestedNamespace === undefined && filterCandidates(namespaceList.value).length === 0
      ? await cluster.list(listRef(DEPLOYMENT, ''), cancelled)
      : null;
  const candidates =
    clusterWideList?.kind === 'ok'
      ? filterCandidates(clusterWideList.value).filter(
          (candidate) => name !== undefined || !isInSystemNamespace(candidate),
        )
      : filterCandidates(namespaceList.value);
  const [first, ...others] = candidates.map((value) => {
    const { namespace: deploymentNamespace = namespace, name: label } = value.metadata;
    return {
      value,
      label: `${deploymentNamespace}/${label}`,
      flags: `--namespace ${deploymentNamespace} --deployment ${label}`,
    };
  });
  if (first !== undefined) return choose(cli, 'Deployment', [first, ...others]);
  const names = namespaceList.value.map(({ metadata }) => metadata.name);
  const namesHint = names.length === 0 ? '' : ` (found: ${someOf(names)})`;
  return problem(
    `There is no Deployment ${name === undefined ? '' : `${name} `}in namespace ${namespace}${namesHint}. Check --namespace and --context, or deploy the app once with kubectl`,
  );
};

/** The image name is not normalised, so that Docker Hub's short names stay short. */
export const withoutTag = (image: string): string => image.replace(/@.*/, '').replace(/:[^:/]*$/, '');

/**
 * Uses the container in kubectl's `default-container` annotation, or the container with the Deployment's name.
 * Otherwise the user selects an image.
 */
export const findRepository = async (cli: Cli, deployment: KubeObject): Promise<Result<string, Stop>> => {
  const template = asKind('Deployment', deployment).spec?.template;
  const containers = template?.spec?.containers ?? [];
  const mainContainerName =
    template?.metadata?.annotations?.['kubectl.kubernetes.io/default-container'] ?? deployment.metadata.name;
  const mainContainers = containers.filter(({ name }) => name === mainContainerName);
  const repositories = new Set(
    (mainContainers.length > 0 ? mainContainers : containers).map(({ image = '' }) => withoutTag(image)),
  );
  const [first, ...others] = [...repositories].map((value) => ({ value, label: value, flags: `--image ${value}` }));
  return first === undefined ? problem('The Deployment has no containers') : choose(cli, 'image', [first, ...others]);
};
