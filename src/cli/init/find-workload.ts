// Finds the Deployment to release, and the image repository of its container.

import { asBuiltInKind } from '../../kube/objects/built-in.ts';
import { stripImageTagAndDigest } from '../../kube/objects/image-name.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../kube/objects/managed.ts';
import { createListRef, DEPLOYMENT, type KubeObject } from '../../kube/objects/objects.ts';
import { buildRejectionFromFindings } from '../../model/rejection.ts';
import type { Cluster } from '../../ports/cluster.ts';
import { toApiErrorFinding } from '../../rules/cluster/api-errors.ts';
import { formatNameList } from '../../util/name-suggestions.ts';
import { problem, type Result } from '../../util/units.ts';
import type { CliContext } from '../subcommand.ts';
import { promptForChoice } from './choose.ts';
import type { StopReason } from './shared.ts';

const isManagedCanary = ({ metadata }: KubeObject): boolean => metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE;

const isInSystemNamespace = ({ metadata: { namespace = '' } }: KubeObject): boolean =>
  /^kube-|-system$/.test(namespace);

/**
 * Selects the Deployment to release, from the requested namespace or else the kubeconfig context's. If no namespace was
 * requested and nothing matches there, the whole cluster is searched.
 */
export const selectDeploymentToRelease = async (
  cli: CliContext,
  cluster: Cluster,
): Promise<Result<KubeObject, StopReason>> => {
  const { inputs, cancelled } = cli.run;
  const { namespace: requestedNamespace, deployment } = inputs.values;
  const namespace = requestedNamespace ?? cluster.defaultNamespace;
  const name = deployment?.replace(/^deploy(ments?)?(\.apps)?\//i, '');
  const filterCandidates = (deployments: readonly KubeObject[]): readonly KubeObject[] =>
    deployments.filter(
      (candidate) => !isManagedCanary(candidate) && (name === undefined || candidate.metadata.name === name),
    );
  const namespaceList = await cluster.list(createListRef(DEPLOYMENT, namespace), cancelled);
  if (namespaceList.kind !== 'ok')
    return problem(
      buildRejectionFromFindings(
        [toApiErrorFinding(namespaceList, `deployments in ${namespace}`, cluster.server)],
        null,
      ),
    );
  let candidates = filterCandidates(namespaceList.value);
  if (requestedNamespace === undefined && candidates.length === 0) {
    const clusterWideList = await cluster.list(createListRef(DEPLOYMENT, ''), cancelled);
    if (clusterWideList.kind === 'ok')
      candidates = filterCandidates(clusterWideList.value).filter(
        (candidate) => name !== undefined || !isInSystemNamespace(candidate),
      );
  }
  const [first, ...others] = candidates.map((value) => {
    const { namespace: deploymentNamespace = namespace, name: label } = value.metadata;
    return {
      value,
      label: `${deploymentNamespace}/${label}`,
      flags: `--namespace ${deploymentNamespace} --deployment ${label}`,
    };
  });
  if (first !== undefined) return promptForChoice(cli, 'Deployment', [first, ...others]);
  const names = namespaceList.value.map(({ metadata }) => metadata.name);
  const namesHint = names.length === 0 ? '' : ` (found: ${formatNameList(names)})`;
  return problem(
    `There is no Deployment ${name === undefined ? '' : `${name} `}in namespace ${namespace}${namesHint}. Check --namespace and --context, or deploy the app once with kubectl`,
  );
};

/**
 * Selects the image repository to release. The container is the one in kubectl's `default-container` annotation, or
 * else the one with the Deployment's name. If none matches, the user chooses among the containers' images.
 */
export const selectImageRepository = async (
  cli: CliContext,
  deployment: KubeObject,
): Promise<Result<string, StopReason>> => {
  const template = asBuiltInKind('Deployment', deployment).spec?.template;
  const containers = template?.spec?.containers ?? [];
  const mainContainerName =
    template?.metadata?.annotations?.['kubectl.kubernetes.io/default-container'] ?? deployment.metadata.name;
  const mainContainers = containers.filter(({ name }) => name === mainContainerName);
  const repositories = new Set(
    (mainContainers.length > 0 ? mainContainers : containers).map(({ image = '' }) => stripImageTagAndDigest(image)),
  );
  const [first, ...others] = [...repositories].map((value) => ({ value, label: value, flags: `--image ${value}` }));
  if (first === undefined) return problem('The Deployment has no containers');
  return promptForChoice(cli, 'image', [first, ...others]);
};
