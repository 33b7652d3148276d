// What only a workflow step needs to read its inputs.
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

/** `GITHUB_WORKFLOW_REF` is `owner/name/.github/workflows/FILE@REF`. */
const keysInWorkflow = ({ environment, context }: Invocation): readonly string[] => {
  const path = /\/(\.github\/workflows\/[^/@]+)@/.exec(environment['GITHUB_WORKFLOW_REF'] ?? '')?.[1];
  const read = path === undefined ? null : readWorkspaceFile(context.workspace ?? process.cwd(), path);
  return keysOfWith({
    workflow: read?.kind === 'read' ? read.text : '',
    job: environment['GITHUB_JOB'] ?? '',
    action: environment['GITHUB_ACTION_REPOSITORY'] ?? '',
  });
};

/** An undeclared name is an error only where it is known to be under `with:`. Any other is ignored with a warning. */
export const withInputs = (run: Step): Step => {
  const values = readInputs(INPUTS.map(({ name }) => name));
  const { unknown } = run.inputs;
  const written = unknown.length === 0 ? [] : [...unknown.filter(isSurelyOfWith), ...keysInWorkflow(run)];
  const ignored = run.inputs.unknown.filter((name) => !written.includes(name));
  const next = { ...run, inputs: { values, unknown: run.inputs.unknown.filter((name) => written.includes(name)) } };
  if (ignored.length > 0 && !run.isPost && !isAllowed('input-ignored', configureAs(next, 'own').allow)) {
    const message = hiderOf({ inputs: values, unknownInputs: ignored, file: null })(ignoredWarning(ignored));
    run.log.warning(renderFinding(finding('input-ignored', '', message)));
  }
  return next;
};

/**
 * For the post step: steps in between may have removed the manifest or changed the config file, and what main began has to
 * be finished all the same. What is needed for that is what `command: abort` needs.
 */
export const configureAgain = (run: Invocation): ConfigRead => {
  const read = configure(run);
  if (askedIn(read) !== null) return read;
  const values = { ...run.inputs.values, command: 'abort' };
  return configure({ ...run, inputs: { ...run.inputs, values } });
};

export const isMigration = ({ inputs }: Invocation): boolean =>
  plain(typedInput('command', inputs.values['command'] ?? '')) === 'migrate';
