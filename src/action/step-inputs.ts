// Reads the inputs of a GitHub workflow step. The CLI does not use this file.
import { INPUTS } from '../config/inputs/inputs.ts';
import { ignoredWarning, isSurelyOfWith, keysOfWith } from '../config/inputs/undeclared.ts';
import type { ConfigRead } from '../config/read.ts';
import { hiderOf } from '../config/secrets/without-credentials.ts';
import { plain } from '../config/text/tree.ts';
import { typedInput } from '../config/typed-inputs.ts';
import { isAllowed } from '../findings/allow.ts';
import { finding } from '../findings/finding.ts';
import { renderFinding } from '../findings/position.ts';
import { askedIn, configure, configureAs } from '../frontend/configure.ts';
import { readWorkspaceFile } from '../frontend/files/workspace-file.ts';
import type { Invocation } from '../frontend/invocation.ts';
import { readInputs } from './runner/toolkit.ts';
import type { Process } from './start.ts';

export type Step = Process & Invocation;

/**
 * Reads the keys under this step's `with:` from the workflow file. `GITHUB_WORKFLOW_REF` is
 * `owner/name/.github/workflows/FILE@REF`.
 */
const readWithKeysFromWorkflow = ({ environment, context }: Invocation): readonly string[] => {
  const path = /\/(\.github\/workflows\/[^/@]+)@/.exec(environment['GITHUB_WORKFLOW_REF'] ?? '')?.[1];
  const workflowFile = path === undefined ? null : readWorkspaceFile(context.workspace ?? process.cwd(), path);
  return keysOfWith({
    workflow: workflowFile?.kind === 'read' ? workflowFile.text : '',
    job: environment['GITHUB_JOB'] ?? '',
    action: environment['GITHUB_ACTION_REPOSITORY'] ?? '',
  });
};

/**
 * An undeclared input is an error only if it is known to be under the step's `with:`. Any other undeclared input is
 * ignored with a warning.
 */
export const withInputs = (run: Step): Step => {
  const values = readInputs(INPUTS.map(({ name }) => name));
  const { unknown } = run.inputs;
  const withKeys = unknown.length === 0 ? [] : [...unknown.filter(isSurelyOfWith), ...readWithKeysFromWorkflow(run)];
  const ignoredNames = run.inputs.unknown.filter((name) => !withKeys.includes(name));
  const step = { ...run, inputs: { values, unknown: run.inputs.unknown.filter((name) => withKeys.includes(name)) } };
  if (ignoredNames.length > 0 && !run.isPost && !isAllowed('input-ignored', configureAs(step, 'own').allow)) {
    const message = hiderOf({ inputs: values, unknownInputs: ignoredNames, file: null })(ignoredWarning(ignoredNames));
    run.log.warning(renderFinding(finding('input-ignored', '', message)));
  }
  return step;
};

/**
 * Later steps of the job may have removed the manifest or changed the config file, but the post step must still finish
 * the rollout. If the configuration has become invalid, it is read as for `command: abort`, which needs the same
 * inputs.
 */
export const configureAgain = (run: Invocation): ConfigRead => {
  const config = configure(run);
  if (askedIn(config) !== null) return config;
  const values = { ...run.inputs.values, command: 'abort' };
  return configure({ ...run, inputs: { ...run.inputs, values } });
};

export const isMigration = ({ inputs }: Invocation): boolean =>
  plain(typedInput('command', inputs.values['command'] ?? '')) === 'migrate';
