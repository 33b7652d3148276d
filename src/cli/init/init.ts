// The `init` subcommand writes the workflow, the config file and the RBAC file for one Deployment. It does not change
// the cluster.

import { lstatSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import type { ConfigFile } from '../../config/file.ts';
import { findWorkspacePathProblem } from '../../config/text/path.ts';
import { GENERATED_CONFIG_PATH } from '../../migrate/print/check.ts';
import { toActionsExpression } from '../../migrate/row.ts';
import { getErrorMessage } from '../../util/format.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { EXIT_CODES } from '../exit-codes.ts';
import type { CliContext } from '../subcommand.ts';
import {
  buildPreflightInputForInit,
  discoverReleaseInputs,
  PLACEHOLDER_IMAGE_TAG,
  parseConfigFromFlags,
} from './discover.ts';
import {
  buildInitConfigFile,
  buildInitWorkflowFile,
  getRbacFilePath,
  type InitInputValues,
  listRepositorySecretNames,
  listWorkflowOnlyInputs,
} from './files.ts';
import { formatGetTokenCommand } from './kubeconfig.ts';
import { type InputsWithSecretReferences, replaceSecretsWithReferences } from './secret-references.ts';
import { buildRbacFileYaml, formatServiceAccountUser } from './service-account.ts';
import { connectAndProbeCluster, INTERRUPTED, printWhySubcommandStopped, type StopReason } from './shared.ts';
import { DEFAULT_ACTION_REF } from './subcommands.ts';

const ACTION_REF_PATTERN = /^(\.\/[\w./-]*|[\w.-]+\/[\w./-]+@[\w./-]+)$/;

const getActionRef = ({ options }: CliContext): string => String(options['action'] ?? DEFAULT_ACTION_REF);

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
  return `${existingPaths.join(', ')} already ${existingPaths.length === 1 ? 'exists' : 'exist'}. Add --force to overwrite. For another Deployment, add --config .github/canary/NAME.yml`;
};

const validateInitFlags = (cli: CliContext): string | null => {
  const { values } = cli.run.inputs;
  const { config = GENERATED_CONFIG_PATH } = values;
  if (!ACTION_REF_PATTERN.test(getActionRef(cli))) return '--action must look like my-org/canary-rollout@v1';
  if (cli.options['withoutMetrics'] === true && 'metrics' in values)
    return '--without-metrics cannot be combined with --metrics. Remove one of them';
  const pathError = findWorkspacePathProblem(config);
  if (pathError !== null) return `--config: ${pathError}`;
  return findOverwriteError(cli, [config, getRbacFilePath(values)]);
};

const generateInitFiles = async (
  cli: CliContext,
): Promise<Result<InputsWithSecretReferences & { readonly files: readonly ConfigFile[] }, StopReason>> => {
  const flagError = validateInitFlags(cli);
  if (flagError !== null) return problem(flagError);
  const cluster = await connectAndProbeCluster(cli, parseConfigFromFlags(cli, cli.run.inputs.values).settings);
  if (!cluster.ok) return cluster;
  const discoveredValues = await discoverReleaseInputs(cli, cluster.value);
  if (!discoveredValues.ok) return discoveredValues;
  const input = await buildPreflightInputForInit(cli, discoveredValues.value, cluster.value);
  if (!input.ok) return input;
  const safeInputs = replaceSecretsWithReferences(discoveredValues.value);
  if (!safeInputs.ok) return safeInputs;
  const { values, references } = safeInputs.value;
  const image = values['image']?.replaceAll(
    new RegExp(`:${PLACEHOLDER_IMAGE_TAG}(?=,|$)`, 'g'),
    `:${toActionsExpression('github.sha')}`,
  );
  const workflow = buildInitWorkflowFile(
    { ...values, ...(image && { image }) },
    { action: getActionRef(cli), branch: readDefaultGitBranch(cli.workspace), references },
  );
  const files = [
    workflow,
    buildInitConfigFile(values),
    { path: getRbacFilePath(values), text: await buildRbacFileYaml(input.value) },
  ];
  if (cli.run.cancelled.aborted) return problem(INTERRUPTED);
  const overwriteError = findOverwriteError(
    cli,
    files.map(({ path }) => path),
  );
  return overwriteError === null ? ok({ values, references, files }) : problem(overwriteError);
};

const quoteShellWord = (word: string): string =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

/**
 * Quotes a value for the shell, and replaces each `secrets.NAME` expression with the shell variable of the same name.
 */
const quoteWithSecretVariables = (text: string): string =>
  text
    .split(/\$\{\{ secrets\.(\w+) \}\}/)
    .map((part, index) => (index % 2 === 1 ? `"$${part}"` : part && quoteShellWord(part)))
    .join('');

const formatInputsAsFlags = (values: InitInputValues, names: readonly string[]): readonly string[] => {
  const flags: string[] = [];
  for (const name of names) {
    const value = values[name];
    if (value !== undefined) flags.push(`--${name} ${quoteWithSecretVariables(value)}`);
  }
  return flags;
};

/** Paths are shown relative to the current directory, which may be below the repository root. */
const toPathFromCurrentDirectory = ({ workspace }: CliContext, path: string): string =>
  relative(process.cwd(), join(workspace, path));

const describeSecretReferences = ({ references }: InputsWithSecretReferences): string => {
  if (references.length === 0) return '';
  const commands = references.map(({ name, input, label }) => `  gh secret set ${name}  # ${label} in --${input}\n`);
  return `
These values look like credentials, so the workflow reads them from repository secrets.
Set each to the text that the flag had, and export it under the same name for step 2:
${commands.join('')}`;
};

const formatInitNextSteps = (cli: CliContext, values: InitInputValues, workflow: string): string => {
  const { namespace = '', kubeconfig = '', image, config } = values;
  // `--kubeconfig` is printed only if it looks like a path, because a kubeconfig's contents are a secret.
  const clusterFlags = formatInputsAsFlags(
    values,
    /^[\w@+:./~ -]{1,200}$/.test(kubeconfig) ? ['kubeconfig', 'context'] : ['context'],
  );
  const formatCommand = (...words: readonly string[]): string => [...words, ...clusterFlags].join(' ');
  const paths = config === undefined ? {} : { config: toPathFromCurrentDirectory(cli, config) };
  const flags = formatInputsAsFlags({ ...values, ...paths }, ['config', ...listWorkflowOnlyInputs(values)]);
  const secrets = listRepositorySecretNames(values);
  const edits: string[] = [];
  if (getActionRef(cli).startsWith('OWNER/')) edits.push('replace OWNER with the account that hosts the action');
  if (image !== undefined) edits.push("add your job that pushes the image with the commit's SHA as its tag");
  return `
Next:
  # 1. Create the ServiceAccount and its permissions
  ${formatCommand('kubectl apply -f', quoteShellWord(toPathFromCurrentDirectory(cli, getRbacFilePath(values))))}

  # 2. Check a release as that ServiceAccount. Nothing is changed
  ${formatCommand(`${cli.name} plan -n ${namespace}`, ...flags, `--as ${formatServiceAccountUser(namespace)}`)}

  # 3. Store its kubeconfig as a repository secret${secrets.length === 0 ? '' : `. Also set ${secrets.join(', ')}`}
  ${formatGetTokenCommand(formatCommand(`kubectl -n ${namespace}`))} |
    ${formatCommand(`${cli.name} kubeconfig -n ${namespace}`)} | gh secret set KUBECONFIG

  # 4. ${edits.length === 0 ? 'Commit' : `In ${workflow}, ${edits.join(', and\n  #    ')}. Then commit`} and push`;
};

export const runInit = async (cli: CliContext): Promise<number> => {
  const generation = await generateInitFiles(cli);
  if (!generation.ok) return printWhySubcommandStopped(cli, generation.problem);
  const { values, files } = generation.value;
  cli.terminal.err('');
  for (const { path, text } of files) {
    const fullPath = join(cli.workspace, path);
    try {
      mkdirSync(dirname(fullPath), { recursive: true });
      writeFileSync(fullPath, text, { flag: cli.options['force'] === true ? 'w' : 'wx' });
    } catch (error) {
      return printWhySubcommandStopped(cli, `Cannot write ${path}: ${getErrorMessage(error)}`);
    }
    cli.terminal.out(`Wrote ${toPathFromCurrentDirectory(cli, path)}`, 'green');
  }
  cli.terminal.out(
    `${describeSecretReferences(generation.value)}${formatInitNextSteps(cli, values, toPathFromCurrentDirectory(cli, files[0]?.path ?? ''))}`,
  );
  return EXIT_CODES.ok;
};
