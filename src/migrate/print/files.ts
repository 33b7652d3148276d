import type { ConfigFile } from '../../config/file.ts';
import { type ConfigValues, type StepInputValues, toActionsExpression } from '../row.ts';
import { formatConfigAsYaml, GENERATED_CONFIG_PATH } from './check.ts';

export const CHECKOUT_ACTION_REF = 'actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1';

export interface GeneratedFileNaming {
  /** The release's name, which is safe to use in a file name. */
  readonly releaseName: string;
  /** True if only one release is converted, so that it can use the default config file path. */
  readonly isOnlyRelease: boolean;
  /** The reference to this action for `uses:`, taken from the workflow that runs `migrate`. */
  readonly actionRef: string;
}

const formatWorkflowPermissions = (inputs: StepInputValues): string => {
  const needsToken = Object.keys(inputs).some((key) => key.endsWith('-login'));
  return `permissions: { contents: read, pull-requests: write, statuses: write${needsToken ? ', id-token: write' : ''} }`;
};

const formatWorkflowJobSteps = (
  action: string,
  command: string,
  inputs: StepInputValues,
): string => `    runs-on: ubuntu-latest
    steps:
      - uses: ${CHECKOUT_ACTION_REF}
        with:
          persist-credentials: false
      - uses: ${action}
        with:
          command: ${command}
${formatConfigAsYaml(inputs).replace(/^(?=.)/gm, ' '.repeat(10))}`;

const formatReleaseWorkflow = (
  inputs: StepInputValues,
  { releaseName, actionRef }: GeneratedFileNaming,
): string => `name: release ${releaseName}
on:
  push:
    branches: [main]
${formatWorkflowPermissions(inputs)}
concurrency: { group: release-${releaseName}, cancel-in-progress: false }
jobs:
  release:
    # needs: build # your job that pushes the image
${formatWorkflowJobSteps(actionRef, 'plan # remove after reviewing the plan', inputs)}`;

/** The rollback workflow has no concurrency group, so that it never waits in a queue. */
const formatRollbackWorkflow = (
  { image: _, ...inputs }: StepInputValues,
  { releaseName, actionRef }: GeneratedFileNaming,
): string => `name: roll back ${releaseName}
on: workflow_dispatch
${formatWorkflowPermissions(inputs)}
jobs:
  rollback:
${formatWorkflowJobSteps(actionRef, 'rollback', { 'skip-analysis': 'true', ...inputs })}`;

/** Builds the config file, the release workflow and, if needed, the rollback workflow. */
export const buildMigrationFiles = (
  config: ConfigValues,
  inputs: StepInputValues,
  naming: GeneratedFileNaming,
  hasRollback: boolean,
): readonly ConfigFile[] => {
  const { releaseName, isOnlyRelease } = naming;
  const path = isOnlyRelease ? GENERATED_CONFIG_PATH : `.github/canary/${releaseName}.yml`;
  const stepInputs = {
    ...(isOnlyRelease ? {} : { config: path }),
    ...inputs,
    kubeconfig: toActionsExpression('secrets.KUBECONFIG'),
  };
  const files = [
    { path, text: formatConfigAsYaml(config) },
    { path: `.github/workflows/release-${releaseName}.yml`, text: formatReleaseWorkflow(stepInputs, naming) },
  ];
  if (hasRollback) {
    files.push({
      path: `.github/workflows/rollback-${releaseName}.yml`,
      text: formatRollbackWorkflow(stepInputs, naming),
    });
  }
  return files;
};
