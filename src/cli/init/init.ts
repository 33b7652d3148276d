// `init`: writes the workflow, the config file and the RBAC file for one Deployment. It only reads from the cluster.

import { lstatSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { Option } from 'commander';
import type { ConfigFile } from '../../config/file.ts';
import { pathProblem } from '../../config/text/path.ts';
import { CONFIG_PATH } from '../../migrate/print/check.ts';
import { expression } from '../../migrate/row.ts';
import { errorText } from '../../util/format.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { EXIT } from '../exit-codes.ts';
import type { Cli, Subcommand } from '../subcommand.ts';
import { accountYaml, userOf } from './account.ts';
import { discover, inputOf, NEXT_TAG, readValues } from './discover.ts';
import { configFile, DEFAULT_ACTION, rbacPath, secretsOf, type Values, workflowFile, workflowInputs } from './files.ts';
import { tokenCommand } from './kubeconfig.ts';
import { INTERRUPTED, reachCluster, type Stop, stopped } from './release.ts';
import { type Referenced, referenceSecrets } from './secret-references.ts';

const ACTION = /^(\.\/[\w./-]*|[\w.-]+\/[\w./-]+@[\w./-]+)$/;

const actionOf = ({ options }: Cli): string => String(options['action'] ?? DEFAULT_ACTION);

/** The default branch of a clone, or the branch of a repository without a remote. */
const branchOf = (workspace: string): string => {
  const named = ['refs/remotes/origin/HEAD', 'HEAD'].flatMap((file) => {
    try {
      const text = readFileSync(join(workspace, '.git', file), 'utf8');
      return /^ref: refs\/(?:remotes\/origin\/(\S+)|heads\/(main|master|trunk)$)/m.exec(text)?.slice(1).join('') ?? [];
    } catch {
      return [];
    }
  });
  return named[0] ?? 'main';
};

const overwriteError = ({ workspace, options }: Cli, paths: readonly string[]): string | null => {
  const taken = paths.filter((path) => lstatSync(join(workspace, path), { throwIfNoEntry: false }) !== undefined);
  if (taken.length === 0 || options['force'] === true) return null;
  return `${taken.join(', ')} already ${taken.length === 1 ? 'exists' : 'exist'}. Add --force to overwrite. For another Deployment, add --config .github/canary/NAME.yml`;
};

const flagsError = (cli: Cli): string | null => {
  const { values } = cli.run.inputs;
  const { config = CONFIG_PATH } = values;
  if (!ACTION.test(actionOf(cli))) return '--action must look like my-org/canary-rollout@v1';
  if (cli.options['withoutMetrics'] === true && 'metrics' in values)
    return '--without-metrics cannot be combined with --metrics. Remove one of them';
  const wrong = pathProblem(config);
  return wrong === null ? overwriteError(cli, [config, rbacPath(values)]) : `--config: ${wrong}`;
};

const filesOf = async (cli: Cli): Promise<Result<Referenced & { readonly files: readonly ConfigFile[] }, Stop>> => {
  const wrong = flagsError(cli);
  if (wrong !== null) return problem(wrong);
  const cluster = await reachCluster(cli, readValues(cli, cli.run.inputs.values).settings);
  if (!cluster.ok) return cluster;
  const found = await discover(cli, cluster.value);
  if (!found.ok) return found;
  const input = await inputOf(cli, found.value, cluster.value);
  if (!input.ok) return input;
  const referenced = referenceSecrets(found.value);
  if (!referenced.ok) return referenced;
  const { values, references } = referenced.value;
  const image = values['image']?.replaceAll(new RegExp(`:${NEXT_TAG}(?=,|$)`, 'g'), `:${expression('github.sha')}`);
  const workflow = workflowFile(
    { ...values, ...(image && { image }) },
    { action: actionOf(cli), branch: branchOf(cli.workspace), references },
  );
  const files = [workflow, configFile(values), { path: rbacPath(values), text: await accountYaml(input.value) }];
  if (cli.run.cancelled.aborted) return problem(INTERRUPTED);
  const taken = overwriteError(
    cli,
    files.map(({ path }) => path),
  );
  return taken === null ? ok({ values, references, files }) : problem(taken);
};

const quoted = (word: string): string => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

/** A shell reads a repository secret from the variable of the same name. */
const quoteWithVariables = (text: string): string =>
  text
    .split(/\$\{\{ secrets\.(\w+) \}\}/)
    .map((part, index) => (index % 2 === 1 ? `"$${part}"` : part && quoted(part)))
    .join('');

const flagsOf = (values: Values, names: readonly string[]): readonly string[] =>
  names.flatMap((name) => (values[name] === undefined ? [] : `--${name} ${quoteWithVariables(values[name])}`));

/** From the current directory, which may be below the repository root. */
const shown = ({ workspace }: Cli, path: string): string => relative(process.cwd(), join(workspace, path));

const describeReferences = ({ references }: Referenced): string => {
  if (references.length === 0) return '';
  const commands = references.map(({ name, input, label }) => `  gh secret set ${name}  # ${label} in --${input}\n`);
  return `
These values look like credentials, so the workflow reads them from repository secrets.
Set each to the text that the flag had, and export it under the same name for step 2:
${commands.join('')}`;
};

const nextSteps = (cli: Cli, values: Values, workflow: string): string => {
  const { namespace = '', kubeconfig = '', image, config } = values;
  // A kubeconfig that was given as content is a secret.
  const cluster = flagsOf(values, /^[\w@+:./~ -]{1,200}$/.test(kubeconfig) ? ['kubeconfig', 'context'] : ['context']);
  const command = (...words: readonly string[]): string => [...words, ...cluster].join(' ');
  const paths = config === undefined ? {} : { config: shown(cli, config) };
  const flags = flagsOf({ ...values, ...paths }, ['config', ...workflowInputs(values)]);
  const secrets = secretsOf(values);
  const edits = [
    ...(actionOf(cli).startsWith('OWNER/') ? ['replace OWNER with the account that hosts the action'] : []),
    ...(image === undefined ? [] : ["add your job that pushes the image with the commit's SHA as its tag"]),
  ];
  return `
Next:
  # 1. Create the ServiceAccount and its permissions
  ${command('kubectl apply -f', quoted(shown(cli, rbacPath(values))))}

  # 2. Check a release as that ServiceAccount. Nothing is changed
  ${command(`${cli.name} plan -n ${namespace}`, ...flags, `--as ${userOf(namespace)}`)}

  # 3. Store its kubeconfig as a repository secret${secrets.length === 0 ? '' : `. Also set ${secrets.join(', ')}`}
  ${tokenCommand(command(`kubectl -n ${namespace}`))} |
    ${command(`${cli.name} kubeconfig -n ${namespace}`)} | gh secret set KUBECONFIG

  # 4. ${edits.length === 0 ? 'Commit' : `In ${workflow}, ${edits.join(', and\n  #    ')}. Then commit`} and push`;
};

const init = async (cli: Cli): Promise<number> => {
  const made = await filesOf(cli);
  if (!made.ok) return stopped(cli, made.problem);
  const { values, files } = made.value;
  cli.terminal.err('');
  for (const { path, text } of files) {
    const whole = join(cli.workspace, path);
    try {
      mkdirSync(dirname(whole), { recursive: true });
      writeFileSync(whole, text, { flag: cli.options['force'] === true ? 'w' : 'wx' });
    } catch (error) {
      return stopped(cli, `Cannot write ${path}: ${errorText(error)}`);
    }
    cli.terminal.out(`Wrote ${shown(cli, path)}`, 'green');
  }
  cli.terminal.out(`${describeReferences(made.value)}${nextSteps(cli, values, shown(cli, files[0]?.path ?? ''))}`);
  return EXIT.ok;
};

export const INIT: Subcommand = {
  name: 'init',
  summary: 'Write a workflow, a config file and RBAC for a Deployment',
  details:
    'Finds the Deployment, its Service, its route, Prometheus and a preset, and asks if there are several. Any other input is copied into the files, with references to repository secrets in place of credentials. Nothing is written to the cluster.',
  inputs: [
    'deployment',
    'image',
    'service',
    'route',
    'prometheus',
    'scrape',
    'metrics',
    'weights',
    'interval',
    'config',
  ],
  options: [
    new Option('--force', 'Overwrite existing files.'),
    new Option('--without-metrics', 'Do not look for Prometheus.'),
    new Option('--action <owner/repo@ref>', `The workflow's \`uses\`. Default: ${DEFAULT_ACTION}.`),
  ],
  examples: [
    ['Set up a Deployment of the current context', ''],
    [
      'Without questions',
      'checkout -n shop --route httproute/checkout --prometheus service://monitoring/prometheus:9090',
    ],
  ],
  run: init,
};
