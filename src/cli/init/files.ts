// The config file and the workflow that `init` writes.

import { parse } from 'yaml';
import type { ConfigFile } from '../../config/file.ts';
import { INPUTS } from '../../config/inputs/inputs.ts';
import { holdsCredentials } from '../../config/providers/prometheus-address.ts';
import { CONFIG_PATH, yamlOf } from '../../migrate/print/check.ts';
import { CHECKOUT } from '../../migrate/print/files.ts';
import { expression } from '../../migrate/row.ts';

export type Values = Readonly<Record<string, string>>;

export const DEFAULT_ACTION = 'OWNER/canary-rollout@v1';

/** They describe this invocation, and not the release. */
const LOCAL = ['command', 'kubeconfig', 'context', 'config', 'github-token'];

export const isWritten = (name: string): boolean => !LOCAL.includes(name);

/** A repository secret that stands for a credential in a flag. */
export interface SecretReference {
  readonly name: string;
  readonly input: string;
  /** Says which part of the flag it is, without its value. */
  readonly label: string;
}

const FIRST = ['deployment', 'service', 'route', 'weights', 'interval', 'prometheus', 'metrics'];

const inputsOf = (values: Values): typeof INPUTS => {
  const rank = (name: string): number => (FIRST.includes(name) ? FIRST.indexOf(name) : FIRST.length);
  return INPUTS.filter(({ name }) => name in values && isWritten(name)).sort((a, b) => rank(a.name) - rank(b.name));
};

/** The image changes with each commit, and only a workflow can read secrets. */
const isForConfig = ({ name, inConfigFile }: (typeof INPUTS)[number], values: Values): boolean => {
  const text = values[name] ?? '';
  const hasSecret = /\$\{\{\s*secrets\./.test(text) || (name === 'prometheus' && holdsCredentials(text));
  return inConfigFile && name !== 'image' && !hasSecret;
};

/** Flags are validated before this, so their YAML parses. */
export const configFile = (values: Values): ConfigFile => {
  const keys = inputsOf(values)
    .filter((input) => isForConfig(input, values))
    .map(({ name, type }) => {
      const text = values[name] ?? '';
      return [name, type === 'yaml' || type === 'boolean' || /^[1-9]\d*$/.test(text) ? parse(text) : text];
    });
  return { path: values['config'] ?? CONFIG_PATH, text: yamlOf(Object.fromEntries(keys)) };
};

const secretOf = (name: string): string => name.toUpperCase().replaceAll('-', '_');

/** The repository secrets that the workflow reads, apart from KUBECONFIG. */
export const secretsOf = (values: Values): readonly string[] =>
  inputsOf(values)
    .filter(({ secret }) => secret)
    .map(({ name }) => secretOf(name));

/** The inputs that are in the workflow, and so have to be flags on the command line. */
export const workflowInputs = (values: Values): readonly string[] =>
  inputsOf(values)
    .filter((input) => !isForConfig(input, values) && !input.secret && input.name !== 'namespace')
    .map(({ name }) => name);

export interface WorkflowOptions {
  readonly action: string;
  readonly branch: string;
  readonly references: readonly SecretReference[];
}

const indent = (text: string): string => text.replace(/^(?=.)/gm, ' '.repeat(10));

/** Helm's secrets are variables, so that no character in them can change how the line is split. */
const renderEnv = (references: readonly SecretReference[]): string => {
  const variables = references
    .filter(({ input }) => input === 'helm')
    .map(({ name }) => [name, expression(`secrets.${name}`)]);
  return variables.length === 0 ? '' : `        env:\n${indent(yamlOf(Object.fromEntries(variables)))}`;
};

const listExtraPermissions = (values: Values): readonly string[] => [
  ...(Object.keys(values).some((name) => name.endsWith('-login'))
    ? ['  id-token: write # cloud authentication\n']
    : []),
  ...(/\bworkflow\s*:/.test(values['checks'] ?? '') ? ['  actions: write # workflows in `checks`\n'] : []),
  ...(values['deployment-record'] === 'true' ? ['  deployments: write # deployment records\n'] : []),
];

export const workflowFile = (values: Values, { action, branch, references }: WorkflowOptions): ConfigFile => {
  const { deployment, config } = values;
  const inputs = inputsOf(values)
    .filter((input) => !isForConfig(input, values))
    .map(({ name, secret }) => [name, secret ? expression(`secrets.${secretOf(name)}`) : values[name]]);
  const given = {
    ...Object.fromEntries(inputs),
    ...(config !== undefined && config !== CONFIG_PATH && { config }),
    kubeconfig: expression('secrets.KUBECONFIG'),
  };
  const text = `name: release ${deployment}
on:
  push:
    branches: [${JSON.stringify(branch)}]
  workflow_dispatch:

permissions:
  contents: read
  pull-requests: write # the report, as a comment
  statuses: write # the commit status
${listExtraPermissions(values).join('')}
# One release at a time. A new push waits instead of cancelling the running one.
concurrency:
  group: release-${deployment}
  cancel-in-progress: false

jobs:
  release:
    # needs: build # your job that pushes the image
    runs-on: ubuntu-latest
    steps:
      - uses: ${CHECKOUT}
        with:
          persist-credentials: false
      - uses: ${action}
${renderEnv(references)}        with:
${indent(yamlOf(given))}`;
  return { path: `.github/workflows/release-${deployment}.yml`, text };
};

/** Beside the config file: `.github/canary-rbac.yml`. */
export const rbacPath = (values: Values): string =>
  (values['config'] ?? CONFIG_PATH).replace(/(\.ya?ml)?$/, '-rbac.yml');
