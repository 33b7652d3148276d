// Builds the config file and the workflow that `init` writes.

import { type Document, isMap, isScalar, parse, parseDocument, stringify } from 'yaml';
import type { UnknownRecord } from '../../../base/util/shape.ts';
import type { ConfigFile } from '../../../config/file.ts';
import { INPUTS } from '../../../config/inputs/inputs.ts';
import { formatConfigAsYaml, GENERATED_CONFIG_PATH } from '../../../config/migrate/print/check.ts';
import { CHECKOUT_ACTION_REF } from '../../../config/migrate/print/files.ts';
import { type ConfigValues, toActionsExpression } from '../../../config/migrate/row.ts';
import { hasUrlCredentials } from '../../../config/providers/prometheus-address.ts';

export type InitInputValues = Readonly<Record<string, string>>;

export interface CommentedInputs {
  readonly values: InitInputValues;
  /** The comments to write above inputs, by input name. */
  readonly comments: InitInputValues;
}

/** These inputs describe the CLI invocation instead of the release, so `init` does not write them to files. */
const INVOCATION_ONLY_INPUTS = ['command', 'kubeconfig', 'context', 'config', 'github-token'];

export const isInputWrittenToFiles = (name: string): boolean => !INVOCATION_ONLY_INPUTS.includes(name);

/** A GitHub repository secret that replaces a credential in a flag's value. */
export interface SecretReference {
  readonly name: string;
  readonly input: string;
  /** Names the part of the flag that the secret replaces, without revealing its value. */
  readonly label: string;
}

const LEADING_INPUTS = ['deployment', 'service', 'route', 'weights', 'interval', 'prometheus', 'scrape', 'metrics'];

const listInputsToWrite = (values: InitInputValues): typeof INPUTS => {
  const getSortRank = (name: string): number =>
    LEADING_INPUTS.includes(name) ? LEADING_INPUTS.indexOf(name) : LEADING_INPUTS.length;
  return INPUTS.filter(({ name }) => name in values && isInputWrittenToFiles(name)).sort(
    (a, b) => getSortRank(a.name) - getSortRank(b.name),
  );
};

/**
 * The image and secrets go into the workflow instead of the config file. The image changes with each commit, and only a
 * workflow can read secrets.
 */
const belongsInConfigFile = ({ name, inConfigFile }: (typeof INPUTS)[number], values: InitInputValues): boolean => {
  const text = values[name] ?? '';
  const hasSecret = /\$\{\{\s*secrets\./.test(text) || (name === 'prometheus' && hasUrlCredentials(text));
  return inConfigFile && name !== 'image' && !hasSecret;
};

/** Parsing YAML values cannot fail here, because the flags have already been validated. */
const toConfigEntries = (values: InitInputValues): ConfigValues => {
  const entries = listInputsToWrite(values)
    .filter((input) => belongsInConfigFile(input, values))
    .map(({ name, type }) => {
      const text = values[name] ?? '';
      return [name, type === 'yaml' || type === 'boolean' || /^[1-9]\d*$/.test(text) ? parse(text) : text];
    });
  return Object.fromEntries(entries);
};

const addKeyComments = (document: Document, path: readonly string[], comments: InitInputValues): void => {
  const map = document.getIn(path);
  for (const { key } of isMap(map) ? map.items : []) {
    if (isScalar(key)) key.commentBefore = comments[String(key.value)]?.replace(/^/gm, ' ') ?? null;
  }
};

/** `services` has the inputs that differ between the Deployments of one release. */
export const buildInitConfigFile = (
  values: InitInputValues,
  comments: InitInputValues = {},
  services: ReadonlyMap<string, CommentedInputs> = new Map(),
): ConfigFile => {
  const overrides = Object.fromEntries([...services].map(([name, service]) => [name, toConfigEntries(service.values)]));
  const content = { ...toConfigEntries(values), ...(services.size > 0 && { services: overrides }) };
  const document = parseDocument(formatConfigAsYaml(content));
  addKeyComments(document, [], comments);
  for (const [name, service] of services) addKeyComments(document, ['services', name], service.comments);
  return { path: values['config'] ?? GENERATED_CONFIG_PATH, text: document.toString({ lineWidth: 0 }) };
};

const toRepositorySecretName = (name: string): string => name.toUpperCase().replaceAll('-', '_');

/** Lists the repository secrets for the secret inputs that the workflow sets, apart from KUBECONFIG. */
export const listRepositorySecretNames = (values: InitInputValues): readonly string[] =>
  listInputsToWrite(values)
    .filter(({ secret }) => secret)
    .map(({ name }) => toRepositorySecretName(name));

/**
 * Lists the inputs that go into the workflow instead of the config file, except secrets and `namespace`. A CLI command
 * needs them as flags.
 */
export const listWorkflowOnlyInputs = (values: InitInputValues): readonly string[] =>
  listInputsToWrite(values)
    .filter((input) => !belongsInConfigFile(input, values) && !input.secret && input.name !== 'namespace')
    .map(({ name }) => name);

export interface InitWorkflowOptions {
  /** The name of the workflow and its file, after `release`. Defaults to that of the first Deployment. */
  readonly name?: string;
  readonly actionRef: string;
  readonly branch: string;
  readonly secretReferences: readonly SecretReference[];
  /** The steps that log in with OIDC. Without any, the workflow reads the secret KUBECONFIG. */
  readonly loginSteps?: readonly UnknownRecord[] | undefined;
  readonly imageSteps?: readonly UnknownRecord[] | undefined;
  /** Inputs to write into the workflow, although the config file could hold them. */
  readonly extraInputs?: InitInputValues;
  /** A comment for the release step. */
  readonly comment?: string | undefined;
}

const indentWorkflowStepYaml = (text: string): string => text.replace(/^(?=.)/gm, ' '.repeat(10));

/**
 * Secrets in the `helm` input are passed as environment variables, so that their characters cannot change how the
 * command line is split.
 */
const renderHelmSecretsEnv = (references: readonly SecretReference[]): string => {
  const variables = references
    .filter(({ input }) => input === 'helm')
    .map(({ name }) => [name, toActionsExpression(`secrets.${name}`)]);
  return variables.length === 0
    ? ''
    : `        env:\n${indentWorkflowStepYaml(formatConfigAsYaml(Object.fromEntries(variables)))}`;
};

const listExtraWorkflowPermissions = (values: InitInputValues, usesOidc: boolean): readonly string[] => {
  const lines: string[] = [];
  if (usesOidc || Object.keys(values).some((name) => name.endsWith('-login')))
    lines.push('  id-token: write # cloud authentication\n');
  if (/\bworkflow\s*:/.test(values['checks'] ?? '')) lines.push('  actions: write # workflows in `checks`\n');
  if (values['deployment-record'] === 'true') lines.push('  artifact-metadata: write # deployment records\n');
  return lines;
};

export const buildInitWorkflowFile = (
  values: InitInputValues,
  {
    name,
    actionRef,
    branch,
    secretReferences,
    loginSteps = [],
    imageSteps = [],
    extraInputs,
    comment,
  }: InitWorkflowOptions,
): ConfigFile => {
  const { config } = values;
  const workflowName = name ?? values['deployment']?.split(',')[0];
  const usesOidc = loginSteps.length > 0;
  const inputs = listInputsToWrite(values)
    .filter((input) => !belongsInConfigFile(input, values))
    .map(({ name, secret }) => [
      name,
      secret ? toActionsExpression(`secrets.${toRepositorySecretName(name)}`) : values[name],
    ]);
  const stepInputs = {
    ...Object.fromEntries(inputs),
    ...(config !== undefined && config !== GENERATED_CONFIG_PATH && { config }),
    ...extraInputs,
    ...(!usesOidc && { kubeconfig: toActionsExpression('secrets.KUBECONFIG') }),
  };
  const earlierSteps = [...imageSteps, ...loginSteps].map((step) => stringify([step], { lineWidth: 0 }));
  if (comment !== undefined) earlierSteps.push(`${comment.replace(/^/gm, '# ')}\n`);
  const text = `name: release ${workflowName}
on:
  push:
    branches: [${JSON.stringify(branch)}]
  workflow_dispatch:

permissions:
  contents: read
  pull-requests: write # the report, as a comment
  statuses: write # the commit status
${listExtraWorkflowPermissions(values, usesOidc).join('')}
# One release at a time. A new push waits instead of cancelling the running one.
concurrency:
  group: release-${workflowName}
  cancel-in-progress: false

jobs:
  release:
    # needs: build # your job that pushes the image
    runs-on: ubuntu-latest
    steps:
      - uses: ${CHECKOUT_ACTION_REF}
        with:
          persist-credentials: false
${earlierSteps.join('').replace(/^(?=.)/gm, ' '.repeat(6))}      - uses: ${actionRef}
${renderHelmSecretsEnv(secretReferences)}        with:
${indentWorkflowStepYaml(formatConfigAsYaml(stepInputs))}`;
  return { path: `.github/workflows/release-${workflowName}.yml`, text };
};

/** The RBAC file goes next to the config file, by default at `.github/canary-rbac.yml`. */
export const getRbacFilePath = (values: InitInputValues): string =>
  (values['config'] ?? GENERATED_CONFIG_PATH).replace(/(\.ya?ml)?$/, '-rbac.yml');

export const getValuesFilePath = (values: InitInputValues): string =>
  getRbacFilePath(values).replace(/rbac\.yml$/, 'values.yml');
