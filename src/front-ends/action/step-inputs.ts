// Reads the inputs of a GitHub workflow step. The CLI does not use this file.

import { isListedInAllowInput } from '../../base/findings/allow.ts';
import { createFinding } from '../../base/findings/finding.ts';
import { formatFindingWithPosition } from '../../base/findings/position.ts';
import { INPUTS } from '../../config/inputs/inputs.ts';
import {
  formatIgnoredInputsWarning,
  isUnknownInputSetInWithBlock,
  listStepInputKeys,
} from '../../config/inputs/undeclared.ts';
import type { ConfigResult } from '../../config/result.ts';
import { createCredentialRedactor } from '../../config/secrets/without-credentials.ts';
import { getParsedSpec, loadConfiguration, loadConfigurationForControllerMode } from '../bootstrap/configure.ts';
import { readWorkspaceFile } from '../bootstrap/files/workspace-file.ts';
import type { Invocation } from '../bootstrap/invocation.ts';
import { readActionInputs } from './runner/toolkit.ts';
import type { ActionProcess } from './start.ts';

export type WorkflowStep = ActionProcess & Invocation;

/**
 * Reads the keys under this step's `with:` from the workflow file. `GITHUB_WORKFLOW_REF` is
 * `owner/name/.github/workflows/FILE@REF`.
 */
const readStepInputNamesFromWorkflow = ({ env, context }: Invocation): readonly string[] => {
  const path = /\/(\.github\/workflows\/[^/@]+)@/.exec(env['GITHUB_WORKFLOW_REF'] ?? '')?.[1];
  const workflowFile = path === undefined ? null : readWorkspaceFile(context.workspace ?? process.cwd(), path);
  return listStepInputKeys({
    workflowText: workflowFile?.kind === 'read' ? workflowFile.text : '',
    job: env['GITHUB_JOB'] ?? '',
    actionRepository: env['GITHUB_ACTION_REPOSITORY'] ?? '',
  });
};

/**
 * Reads the step's inputs. An `INPUT_…` variable that the action does not declare is an error only if it is known to
 * come from the step's `with:`. Otherwise it is ignored with a warning.
 */
export const withActionInputs = (run: WorkflowStep): WorkflowStep => {
  const values = readActionInputs(INPUTS.map(({ name }) => name));
  const { unknown } = run.inputs;
  const withKeys =
    unknown.length === 0
      ? []
      : [...unknown.filter(isUnknownInputSetInWithBlock), ...readStepInputNamesFromWorkflow(run)];
  const ignoredNames = run.inputs.unknown.filter((name) => !withKeys.includes(name));
  const step = { ...run, inputs: { values, unknown: run.inputs.unknown.filter((name) => withKeys.includes(name)) } };
  if (
    ignoredNames.length > 0 &&
    !run.isPost &&
    !isListedInAllowInput('input-ignored', loadConfigurationForControllerMode(step, 'own').allow)
  ) {
    const message = createCredentialRedactor({ inputs: values, unknownInputs: ignoredNames, file: null })(
      formatIgnoredInputsWarning(ignoredNames),
    );
    run.log.warning(formatFindingWithPosition(createFinding('input-ignored', { where: '', message })));
  }
  return step;
};

/**
 * Reads the configuration for the post step. Later steps of the job may have removed the manifest or changed the config
 * file. If the configuration has become invalid, it is read as for `command: abort`, so that the rollout can still be
 * finished.
 */
export const readConfigForPostStep = (run: Invocation): ConfigResult => {
  const config = loadConfiguration(run);
  if (getParsedSpec(config) !== null) return config;
  const values = { ...run.inputs.values, command: 'abort' };
  return loadConfiguration({ ...run, inputs: { ...run.inputs, values } });
};

export const isMigrateCommand = ({ inputs }: Invocation): boolean => inputs.values['command']?.trim() === 'migrate';
