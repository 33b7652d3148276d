// The `init` subcommand writes the workflows, the config file and the RBAC file for one app. It does not change
// the cluster.

import { lstatSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { getErrorMessage } from '../../../base/util/format.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import type { ConfigFile } from '../../../config/file.ts';
import { findWorkspacePathProblem } from '../../../config/text/path.ts';
import { GENERATED_CONFIG_PATH } from '../../../migrate/print/check.ts';
import { toActionsExpression } from '../../../migrate/row.ts';
import type { PermissionsInput } from '../../../releases/commands/permissions.ts';
import { wrapText } from '../../../report/text-layout.ts';
import { EXIT_CODES } from '../exit-codes.ts';
import { withInputValues } from '../invocation.ts';
import type { CliContext } from '../subcommand.ts';
import { listReleaseSteps } from '../workflow-steps.ts';
import { chooseCloudLogin } from './cloud-login.ts';
import { type DiscoveredRelease, discoverRelease } from './discover.ts';
import { buildControlWorkflowFile, buildInitConfigFile, buildInitWorkflowFile, getRbacFilePath } from './files.ts';
import { collectPermissions } from './find-permissions.ts';
import { formatInitNextSteps, type InitSummary, toPathFromCurrentDirectory } from './next-steps.ts';
import { buildPreflightInputForInit, parseConfigFromFlags } from './parse-flags.ts';
import { replaceSecretsWithReferences } from './secret-references.ts';
import { buildRbacFileYaml } from './service-account.ts';
import { connectAndProbeCluster, INTERRUPTED, printWhySubcommandStopped, type StopReason } from './shared.ts';
import { chooseWatchdogDefaults, PLACEHOLDER_WATCHDOG_IMAGE, WATCHDOG_IMAGE_VARIABLE } from './watchdog.ts';

const ACTION_REF_PATTERN = /^(\.\/[\w./-]*|[\w.-]+\/[\w./-]+@[\w./-]+)$/;

const getActionRef = ({ options }: CliContext): string => String(options['action']);

/**
 * Returns the default branch of the remote `origin`. Without one, returns the current branch if it is `main`, `master`
 * or `trunk`, and otherwise `main`.
 */
const readDefaultGitBranch = (workspace: string): string => {
  for (const file of ['refs/remotes/origin/HEAD', 'HEAD']) {
    try {
      const text = readFileSync(join(workspace, '.git', file), 'utf8');
      const match = /^ref: refs\/(?:remotes\/origin\/(\S+)|heads\/(main|master|trunk)$)/m.exec(text);
      if (match !== null) return match.slice(1).join('');
    } catch {
      // A missing ref file is expected if the repository has no remote, or if the workspace is not a Git checkout.
    }
  }
  return 'main';
};

const findOverwriteError = ({ workspace, options }: CliContext, paths: readonly string[]): string | null => {
  const existingPaths = paths.filter(
    (path) => lstatSync(join(workspace, path), { throwIfNoEntry: false }) !== undefined,
  );
  if (existingPaths.length === 0 || options['force'] === true) return null;
  return `${existingPaths.join(', ')} already ${existingPaths.length === 1 ? 'exists' : 'exist'}. Add --force to overwrite. For another Deployment or namespace, add --config .github/canary/NAME.yml`;
};

const validateInitFlags = (cli: CliContext): string | null => {
  const { values } = cli.run.inputs;
  const { config = GENERATED_CONFIG_PATH } = values;
  if (!ACTION_REF_PATTERN.test(getActionRef(cli))) return '--action must look like my-org/canary-rollout@v1';
  if (cli.options['withoutMetrics'] === true && 'metrics' in values)
    return '--without-metrics cannot be combined with --metrics. Remove one of them';
  const versionInput = ['image', 'helm', 'apply', 'manifest'].find((name) => name in values);
  if (versionInput !== undefined && (cli.options['chart'] ?? cli.options['values']) !== undefined)
    return `--chart and --values cannot be combined with --${versionInput}. Remove one of them`;
  const pathError = findWorkspacePathProblem(config);
  if (pathError !== null) return `--config: ${pathError}`;
  return findOverwriteError(cli, [config, getRbacFilePath(values)]);
};

/**
 * The same Deployment with a config of its own, in another namespace, is a second environment with its own workflow.
 */
const chooseWorkflowName = (
  { workspace, run }: CliContext,
  { deployment, namespace }: DiscoveredRelease['target'],
): string => {
  const isTaken = listReleaseSteps(workspace).some(
    ({ path, inputs }) =>
      path.endsWith(`/release-${deployment}.yml`) &&
      inputs['namespace'] !== namespace &&
      inputs['config'] !== run.inputs.values['config'],
  );
  return isTaken ? `${deployment}-${namespace}` : deployment;
};

const generateInitFiles = async (
  cli: CliContext,
): Promise<Result<InitSummary & { readonly files: readonly ConfigFile[] }, StopReason>> => {
  const flagError = validateInitFlags(cli);
  if (flagError !== null) return problem(flagError);
  const cluster = await connectAndProbeCluster(cli, parseConfigFromFlags(cli, cli.run.inputs.values).settings);
  if (!cluster.ok) return cluster;
  const flags = cli.run.inputs.values;
  const watchdog = await chooseWatchdogDefaults(flags, cluster.value, cli.run.cancelSignal);
  if (watchdog === null)
    cli.run.log.warning('The watchdog is off, because it needs an SCC on OpenShift. See docs/operate/watchdog.md');
  const run = withInputValues(cli.run, { ...watchdog, ...flags });
  const release = await discoverRelease({ ...cli, run }, cluster.value);
  if (!release.ok) return release;
  const { target, setup, sharedInputs, inputsByDeployment, guesses, pinnedTag } = release.value;
  const login = await chooseCloudLogin(cli, cluster.value, target.namespace);
  if (!login.ok) return login;

  const members: PermissionsInput[] = [];
  for (const memberValues of release.value.memberInputs) {
    const input = await buildPreflightInputForInit(cli, memberValues, cluster.value);
    if (!input.ok) return input;
    members.push(input.value);
  }
  const permissions = await collectPermissions(cli, ...members);

  const safeInputs = replaceSecretsWithReferences(sharedInputs.values);
  if (!safeInputs.ok) return safeInputs;
  const { references } = safeInputs.value;
  const values = { ...safeInputs.value.values };
  if (values['watchdog-image'] === PLACEHOLDER_WATCHDOG_IMAGE)
    values['watchdog-image'] = toActionsExpression(`vars.${WATCHDOG_IMAGE_VARIABLE}`);
  // A discovered `apply` goes beside the step that sets the image. In the config file, it would let `run` release the
  // old tag that the files have.
  const { apply, ...withoutApply } = values;
  const isApplyDiscovered = apply !== undefined && !('apply' in cli.run.inputs.values);
  const actionRef = getActionRef(cli);
  const branch = readDefaultGitBranch(cli.workspace);
  const workflowOptions = {
    name: chooseWorkflowName(cli, target),
    actionRef,
    secretReferences: references,
    branch,
    loginSteps: login.value?.workflowSteps,
    imageSteps: setup.imageSteps,
    extraInputs: isApplyDiscovered ? { apply } : {},
    comment: setup.comment,
  };
  const workflow = buildInitWorkflowFile(values, workflowOptions);
  const controlWorkflow = buildControlWorkflowFile(values, workflowOptions);
  const files = [
    workflow,
    controlWorkflow,
    buildInitConfigFile(isApplyDiscovered ? withoutApply : values, sharedInputs.comments, inputsByDeployment),
    {
      path: getRbacFilePath(values),
      text: buildRbacFileYaml(target, permissions, login.value?.kubernetesUser ?? null),
    },
    ...(setup.files ?? []),
  ];
  if (cli.run.cancelSignal.aborted) return problem(INTERRUPTED);
  const overwriteError = findOverwriteError(
    cli,
    files.map(({ path }) => path),
  );
  if (overwriteError !== null) return problem(overwriteError);
  return ok({
    values,
    references,
    files,
    setup,
    guesses,
    pinnedTag,
    actionRef,
    login: login.value,
    branch,
    workflowPath: workflow.path,
  });
};

export const runInit = async (cli: CliContext): Promise<number> => {
  const generation = await generateInitFiles(cli);
  if (!generation.ok) return printWhySubcommandStopped(cli, generation.problem);
  const { files } = generation.value;
  cli.terminal.writeStderr('');
  for (const { path, text } of files) {
    const fullPath = join(cli.workspace, path);
    try {
      mkdirSync(dirname(fullPath), { recursive: true });
      writeFileSync(fullPath, text, { flag: cli.options['force'] === true ? 'w' : 'wx' });
    } catch (error) {
      return printWhySubcommandStopped(cli, `Cannot write ${path}: ${getErrorMessage(error)}`);
    }
    cli.terminal.writeStdout(`Wrote ${toPathFromCurrentDirectory(cli, path)}`, 'green');
  }
  cli.terminal.writeStdout(wrapText(formatInitNextSteps(cli, generation.value), cli.terminal.getWidth('stdout')));
  return EXIT_CODES.ok;
};
