// Builds the config file and the workflows that `init` writes.

import { type Document, isMap, isScalar, parse, parseDocument, stringify } from 'yaml';
import type { UnknownRecord } from '../../../base/util/shape.ts';
import type { ConfigFile } from '../../../config/file.ts';
import { INPUTS } from '../../../config/inputs/inputs.ts';
import { NOTIFIER_INPUTS } from '../../../config/inputs/notifier-inputs.ts';
import { hasUrlCredentials } from '../../../config/providers/prometheus-address.ts';
import { formatConfigAsYaml, GENERATED_CONFIG_PATH } from '../../../migrate/print/check.ts';
import { CHECKOUT_ACTION_REF } from '../../../migrate/print/files.ts';
import { type ConfigValues, toActionsExpression } from '../../../migrate/row.ts';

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

const LEADING_INPUTS = [
  'deployment',
  'canary-deployment',
  'service',
  'route',
  'weights',
  'interval',
  'prometheus',
  'scrape',
  'metrics',
];

const listInputsToWrite = (values: InitInputValues): typeof INPUTS => {
  const getSortRank = (name: string): number =>
    LEADING_INPUTS.includes(name) ? LEADING_INPUTS.indexOf(name) : LEADING_INPUTS.length;
  return INPUTS.filter(({ name }) => name in values && isInputWrittenToFiles(name)).sort(
    (a, b) => getSortRank(a.name) - getSortRank(b.name),
  );
};

/** True if the release only tests the new version, and the team's own step deploys it. */
export const hasUntilVerdictInput = (values: InitInputValues): boolean => values['until'] === 'verdict';

/**
 * The image and secrets go into the workflow instead of the config file. The image changes with each commit, and only a
 * workflow can read secrets. `until: verdict` stays beside the deploy step that it needs. In the config file,
 * `require-analysis` would also bind a rollback, whose metrics may be down in an incident.
 */
const belongsInConfigFile = ({ name, inConfigFile }: (typeof INPUTS)[number], values: InitInputValues): boolean => {
  const text = values[name] ?? '';
  // The overrides of one service have no `deployment`, and only the config file can hold them.
  if (name === 'require-analysis' && 'deployment' in values) return false;
  if (name === 'until' && hasUntilVerdictInput(values)) return false;
  // A pull request can change the config file, so an address that gets credentials stays beside them.
  if (name === 'prometheus' && ('prometheus-headers' in values || 'prometheus-login' in values)) return false;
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

const getWorkflowName = (values: InitInputValues, { name }: InitWorkflowOptions): string | undefined =>
  name ?? values['deployment']?.split(',')[0];

const buildReleaseStepInputs = (
  values: InitInputValues,
  { loginSteps = [], extraInputs }: InitWorkflowOptions,
): InitInputValues => {
  const { config } = values;
  const inputs = listInputsToWrite(values)
    .filter((input) => !belongsInConfigFile(input, values))
    .map(({ name, secret }) => [
      name,
      secret ? toActionsExpression(`secrets.${toRepositorySecretName(name)}`) : values[name],
    ]);
  return {
    ...Object.fromEntries(inputs),
    ...(config !== undefined && config !== GENERATED_CONFIG_PATH && { config }),
    ...extraInputs,
    ...(loginSteps.length === 0 && { kubeconfig: toActionsExpression('secrets.KUBECONFIG') }),
  };
};

/** Renders a job from its runner to the action's step. `stepLines` are further keys of that step. */
const renderJobSteps = (
  inputs: InitInputValues,
  { actionRef, secretReferences, loginSteps = [], imageSteps = [], comment }: InitWorkflowOptions,
  stepLines: readonly string[] = [],
): string => {
  const earlierSteps = [...imageSteps, ...loginSteps].map((step) => stringify([step], { lineWidth: 0 }));
  if (comment !== undefined) earlierSteps.push(`${comment.replace(/^/gm, '# ')}\n`);
  return `    runs-on: ubuntu-latest
    steps:
      - uses: ${CHECKOUT_ACTION_REF}
        with:
          persist-credentials: false
${earlierSteps.join('').replace(/^(?=.)/gm, ' '.repeat(6))}      - uses: ${[actionRef, ...stepLines].join('\n        ')}
${renderHelmSecretsEnv(secretReferences)}        with:
${indentWorkflowStepYaml(formatConfigAsYaml(inputs))}`;
};

const renderPermissions = (values: InitInputValues, { loginSteps = [] }: InitWorkflowOptions): string => `permissions:
  contents: read
  pull-requests: write # the report, as a comment
  statuses: write # the commit status
${listExtraWorkflowPermissions(values, loginSteps.length > 0).join('')}`;

/** The step fails until it is replaced, because a green workflow would look like a deployed version. */
const OWN_DEPLOY_STEP = `      # Stable has not changed yet. Replace this script with your commit of the new version, or your deploy command.
      # A push needs \`contents: write\` and \`persist-credentials: true\` above. See docs/guides/gitops.md.
      # Put [skip ci] in the commit message, or a push with another token than the job's starts this workflow again.
      - name: deploy
        if: contains(fromJSON('["passed", "unchanged"]'), steps.canary.outputs.status)
        run: |
          echo "::error::Nothing was deployed. Replace the deploy step of this workflow with your own"
          exit 1
`;

export const buildInitWorkflowFile = (values: InitInputValues, options: InitWorkflowOptions): ConfigFile => {
  const workflowName = getWorkflowName(values, options);
  const inputs = buildReleaseStepInputs(values, options);
  const steps = hasUntilVerdictInput(values)
    ? `${renderJobSteps(inputs, options, ['id: canary'])}${OWN_DEPLOY_STEP}`
    : renderJobSteps(inputs, options);
  const text = `name: release ${workflowName}
on:
  push:
    branches: [${JSON.stringify(options.branch)}]
  workflow_dispatch:

${renderPermissions(values, options)}
# One release at a time. A new push waits instead of cancelling the running one.
concurrency:
  group: release-${workflowName}
  cancel-in-progress: false

jobs:
  release:
    # needs: build # your job that pushes the image
${steps}`;
  return { path: `.github/workflows/release-${workflowName}.yml`, text };
};

const FAST_ROLLBACK_INPUT = `      skip-analysis:
        description: Fast rollback. Shift all traffic as soon as the earlier version is ready
        type: boolean
        default: false
`;

/** Builds the workflow for `abort`, `rollback` and a `plan` of each pull request, with the release's login and inputs. */
export const buildControlWorkflowFile = (values: InitInputValues, options: InitWorkflowOptions): ConfigFile => {
  const workflowName = getWorkflowName(values, options);
  const releaseInputs = buildReleaseStepInputs(values, options);
  const {
    image: _image,
    apply: _apply,
    until: _until,
    'require-analysis': _required,
    ...commandInputs
  } = releaseInputs;
  const offersRollback = !hasUntilVerdictInput(values);
  const rollbackInputs = offersRollback && { 'skip-analysis': toActionsExpression('inputs.skip-analysis') };
  const commandSteps = renderJobSteps(
    { command: toActionsExpression('inputs.command'), ...rollbackInputs, ...commandInputs },
    { ...options, imageSteps: [], comment: undefined },
  );
  // A plan notifies nobody. It sets no commit status, because a failed one would outlast a successful re-run.
  const planInputs = Object.entries(releaseInputs).filter(
    ([input]) => !NOTIFIER_INPUTS.some(({ name }) => name === input),
  );
  const planSteps = renderJobSteps(
    { command: 'plan', ...Object.fromEntries(planInputs), 'commit-status': 'false' },
    { ...options, comment: 'A plan pulls no image, so the image need not be built yet.' },
    ['id: plan', 'continue-on-error: true'],
  );
  const [commands, rollbackHint] = offersRollback
    ? ['abort, rollback', 'rollback undoes the last promoted release']
    : ['abort', 'To undo a deployed version, revert its commit'];
  const text = `# Keep the login and the inputs the same as in release-${workflowName}.yml.
name: control ${workflowName}
on:
  pull_request:
    branches: [${JSON.stringify(options.branch)}]
  workflow_dispatch:
    inputs:
      command:
        description: abort stops the open rollout. ${rollbackHint}
        type: choice
        default: abort
        options: [${commands}]
${offersRollback ? FAST_ROLLBACK_INPUT : ''}
${renderPermissions(values, options)}
# There is no concurrency group, because an abort must not wait for the release that it stops.
jobs:
  command:
    if: github.event_name == 'workflow_dispatch'
${commandSteps}
  plan:
    # Pull requests from forks and from Dependabot get no login, so they skip this job.
    if: >-
      github.event.pull_request.head.repo.full_name == github.repository &&
      github.event.pull_request.user.login != 'dependabot[bot]'
${planSteps}      # No plan can be made during a rollout, which is no fault of the pull request.
      - name: fail if the plan was rejected
        if: steps.plan.outcome == 'failure' && steps.plan.outputs.reason-code != 'lock-held'
        run: exit 1
`;
  return { path: `.github/workflows/control-${workflowName}.yml`, text };
};

/** The RBAC file goes next to the config file, by default at `.github/canary-rbac.yml`. */
export const getRbacFilePath = (values: InitInputValues): string =>
  (values['config'] ?? GENERATED_CONFIG_PATH).replace(/(\.ya?ml)?$/, '-rbac.yml');

export const getValuesFilePath = (values: InitInputValues): string =>
  getRbacFilePath(values).replace(/rbac\.yml$/, 'values.yml');
