// The `rbac` subcommand prints the ServiceAccount and the RBAC permissions that a configuration needs.

import { parseAllDocuments } from 'yaml';
import type { ConnectedCluster } from '../../../adapters/cluster/cluster.ts';
import { routers } from '../../../adapters/routers/index.ts';
import { getApiGroup } from '../../../base/kube/objects.ts';
import { rejectInvalidConfig } from '../../../base/model/rejection.ts';
import type { Spec } from '../../../base/model/spec.ts';
import { asString } from '../../../base/util/shape.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import { listConfigErrors } from '../../../config/read.ts';
import { findNamedRouter } from '../../../preflight/routes/choose-route.ts';
import { loadConfiguration } from '../../bootstrap/configure.ts';
import { readWorkspaceFile } from '../../bootstrap/files/workspace-file.ts';
import { EXIT_CODES } from '../exit-codes.ts';
import { withInputValues } from '../invocation.ts';
import { findCiVariable } from '../repository-defaults.ts';
import type { CliContext } from '../subcommand.ts';
import { getRbacFilePath } from './files.ts';
import { collectPermissions } from './find-permissions.ts';
import { buildRbacFileYaml } from './service-account.ts';
import {
  buildCliPreflightInput,
  connectAndProbeCluster,
  printWhySubcommandStopped,
  type SpecWithSettings,
  type StopReason,
} from './shared.ts';

/**
 * RBAC permissions do not depend on the image, but a configuration is invalid without one, so this placeholder is used.
 */
const PLACEHOLDER_IMAGE = 'app:next';

const readConfigForRbac = (cli: CliContext): Result<SpecWithSettings & Pick<CliContext, 'run'>, StopReason> => {
  const { values } = cli.run.inputs;
  let run = withInputValues(cli.run, { command: 'plan' });
  let config = loadConfiguration(run);
  if (config.kind !== 'release' && !('image' in values) && !('manifest' in values)) {
    run = withInputValues(run, { image: PLACEHOLDER_IMAGE });
    config = loadConfiguration(run);
  }
  return config.kind === 'release' ? ok({ ...config, run }) : problem(rejectInvalidConfig(listConfigErrors(config)));
};

const BUILT_IN_GROUPS = ['', 'apps', 'autoscaling', 'policy', 'networking.k8s.io', 'metrics.k8s.io'];

/**
 * Maps an API group to its project's domain, because groups such as `networking.istio.io` and `security.istio.io` are
 * installed together.
 */
const getApiGroupBaseDomain = (group: string): string =>
  group.endsWith('.k8s.io') ? group : group.split('.').slice(-2).join('.');

/**
 * Creates a mock cluster for `--offline`. It serves the built-in kinds and those of the router's project, and denies
 * every read.
 */
const createOfflineCluster = ({ route, namespace, wholeRelease }: Spec): Result<ConnectedCluster, StopReason> => {
  if (route === null || namespace === null)
    return problem('--offline needs --namespace and a route, such as --route httproute/NAME or --route replicas');
  if (
    wholeRelease !== undefined &&
    (wholeRelease.helmArguments !== null || wholeRelease.applyPaths.length + wholeRelease.migrations.length > 0)
  )
    return problem('`helm`, `apply` and `migrations` need the cluster to look up their kinds. Remove --offline');
  const projects = (findNamedRouter(routers, route)?.kinds ?? []).map((kind) =>
    getApiGroupBaseDomain(getApiGroup(kind)),
  );
  const isGroupServed = (group: string): boolean =>
    BUILT_IN_GROUPS.includes(group) || projects.includes(getApiGroupBaseDomain(group));
  const denyRequest = async () => ({ kind: 'forbidden', message: 'offline' }) as const;
  return ok({
    read: denyRequest,
    list: denyRequest,
    send: denyRequest,
    proxy: denyRequest,
    podProxy: denyRequest,
    can: denyRequest,
    readLogs: denyRequest,
    podRequest: denyRequest,
    listKinds: denyRequest,
    connectionLogLine: '',
    contextName: null,
    warnings: [],
    exportKubeconfig: () => {
      throw new Error('Only Helm needs a kubeconfig, and --offline rejects it');
    },
    defaultNamespace: namespace,
    server: 'offline',
    watch: async function* () {},
    discover: async (types) => ({
      kind: 'ok',
      value: types.map((type) => (isGroupServed(getApiGroup(type)) ? [type.apiVersion] : [])),
    }),
    credentialsExpireAt: () => null,
  });
};

/**
 * After `init --auth oidc`, new Roles must stay bound to the cloud's user. The file is not read in CI, where a pull
 * request could name its own user.
 */
const findUserInRbacFile = ({ run, workspace }: CliContext): string | null => {
  const path = getRbacFilePath(run.inputs.values);
  const file = readWorkspaceFile(workspace, path);
  if (file.kind !== 'read' || findCiVariable(run.env) !== undefined) return null;
  const binding = [...parseAllDocuments(file.text)].find((document) => document.get('kind') === 'RoleBinding');
  if (binding?.getIn(['subjects', 0, 'kind']) !== 'User') return null;
  const user = asString(binding.getIn(['subjects', 0, 'name']));
  run.log.headline(`From ${path}: user ${user}`);
  return user;
};

export const printRbac = async (cli: CliContext): Promise<number> => {
  const config = readConfigForRbac(cli);
  if (!config.ok) return printWhySubcommandStopped(cli, config.problem);
  const { spec, settings, run } = config.value;
  const cluster =
    cli.options['offline'] === true ? createOfflineCluster(spec) : await connectAndProbeCluster(cli, settings);
  if (!cluster.ok) return printWhySubcommandStopped(cli, cluster.problem);
  const input = await buildCliPreflightInput({ ...cli, run }, config.value, cluster.value);
  const yaml = buildRbacFileYaml(
    { namespace: input.namespace, deployment: spec.deployment },
    await collectPermissions(cli, input),
    asString(cli.options['ciUser']) ?? findUserInRbacFile(cli),
  );
  if (cli.run.cancelSignal.aborted) return EXIT_CODES.interrupted;
  cli.terminal.writeStdout(yaml.trimEnd());
  return EXIT_CODES.ok;
};
