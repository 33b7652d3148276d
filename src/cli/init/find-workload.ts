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

const isCanary = ({ metadata }: KubeObject): boolean => metadata.labels?.[MANAGED_BY] === MANAGER;

const isSystem = ({ metadata: { namespace = '' } }: KubeObject): boolean => /^kube-|-system$/.test(namespace);

/** In the context's namespace. If that has none and no namespace was named, in the whole cluster. */
export const findDeployment = async (cli: Cli, cluster: Cluster): Promise<Result<KubeObject, Stop>> => {
  const { inputs, cancelled } = cli.run;
  const { namespace: named, deployment } = inputs.values;
  const namespace = named ?? cluster.defaultNamespace;
  const name = deployment?.replace(/^deploy(ments?)?(\.apps)?\//i, '');
  const wanted = (all: readonly KubeObject[]): readonly KubeObject[] =>
    all.filter((one) => !isCanary(one) && (name === undefined || one.metadata.name === name));
  const here = await cluster.list(listRef(DEPLOYMENT, namespace), cancelled);
  if (here.kind !== 'ok')
    return problem(refused([problemFinding(here, `deployments in ${namespace}`, cluster.server)], null));
  const everywhere =
    named === undefined && wanted(here.value).length === 0
      ? await cluster.list(listRef(DEPLOYMENT, ''), cancelled)
      : null;
  const found =
    everywhere?.kind === 'ok'
      ? wanted(everywhere.value).filter((one) => name !== undefined || !isSystem(one))
      : wanted(here.value);
  const [first, ...others] = found.map((value) => {
    const { namespace: own = namespace, name: label } = value.metadata;
    return { value, label: `${own}/${label}`, flags: `--namespace ${own} --deployment ${label}` };
  });
  if (first !== undefined) return choose(cli, 'Deployment', [first, ...others]);
  const names = here.value.map(({ metadata }) => metadata.name);
  const there = names.length === 0 ? '' : ` (found: ${someOf(names)})`;
  return problem(
    `There is no Deployment ${name === undefined ? '' : `${name} `}in namespace ${namespace}${there}. Check --namespace and --context, or deploy the app once with kubectl`,
  );
};

/** As it is written, so that Docker Hub's short names stay short. */
export const withoutTag = (image: string): string => image.replace(/@.*/, '').replace(/:[^:/]*$/, '');

/** The container that kubectl would pick by annotation, or that has the Deployment's name. Otherwise the user picks one. */
export const findRepository = async (cli: Cli, deployment: KubeObject): Promise<Result<string, Stop>> => {
  const template = asKind('Deployment', deployment).spec?.template;
  const containers = template?.spec?.containers ?? [];
  const main = template?.metadata?.annotations?.['kubectl.kubernetes.io/default-container'] ?? deployment.metadata.name;
  const named = containers.filter(({ name }) => name === main);
  const repositories = new Set((named.length > 0 ? named : containers).map(({ image = '' }) => withoutTag(image)));
  const [first, ...others] = [...repositories].map((value) => ({ value, label: value, flags: `--image ${value}` }));
  return first === undefined ? problem('The Deployment has no containers') : choose(cli, 'image', [first, ...others]);
};
