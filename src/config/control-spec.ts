import type { ControlSpec, Until } from '../base/model/spec.ts';
import { isNamespaceWideCommand } from './inputs/commands.ts';
import type { ParsedInputs } from './parsed-inputs.ts';
import { readValidMetricSources } from './providers/providers.ts';
import { type ConfigReader, readTextInput, requireInput } from './reader/fields.ts';
import { readNamespaceInput, readObjectNameInput } from './reader/object-names.ts';
import { buildFlaggerOrArgoCommandSettings } from './release/external-controller.ts';
import { withDefaultRule } from './text/reporter.ts';

const ALL_NAMESPACES = '*';

/** Returns true if the command covers all namespaces, as requested with `namespace: *`. */
export const targetsAllNamespaces = (reader: ConfigReader, command: ControlSpec['command']): boolean =>
  isNamespaceWideCommand(command) && readTextInput(reader, 'namespace') === ALL_NAMESPACES;

/**
 * Builds the spec for a command that acts on existing rollouts, such as `abort` or `status`. Returns null if the target
 * Deployment is missing or invalid, which is reported.
 */
export const buildControlSpec = (
  reader: ConfigReader,
  inputs: ParsedInputs,
  command: ControlSpec['command'],
): ControlSpec | null => {
  const target = targetsAllNamespaces(reader, command)
    ? readAllNamespacesTarget(reader)
    : readCommandTarget(reader, command);
  const providers = {
    ...readValidMetricSources(withDefaultRule('invalid-provider', reader)),
    ...(inputs.provider && { provider: inputs.provider }),
  };
  if (target === null) return null;

  const jobChecks = inputs.jobChecks?.filter(({ manifest }) => manifest !== null);
  return {
    command,
    ...target,
    providers,
    until: readUntilInputForResume(reader, inputs, command),
    podLogs: inputs.podLogs,
    ...buildFlaggerOrArgoCommandSettings(reader, inputs),
    failOnRollback: inputs.failOnRollback,
    ...(jobChecks && { jobChecks }),
    ...(inputs.load && { load: inputs.load }),
    ...(inputs.wholeRelease && { wholeRelease: inputs.wholeRelease }),
  };
};

type CommandTarget = Pick<ControlSpec, 'deployment' | 'namespace'>;

const readCommandTarget = (reader: ConfigReader, command: ControlSpec['command']): CommandTarget | null => {
  if (!isNamespaceWideCommand(command)) requireInput(reader, 'deployment');
  const deployment = readObjectNameInput(reader, 'deployment', 'subdomain');
  const namespace = readNamespaceInput(reader);
  const isTargetValid =
    deployment !== null || (isNamespaceWideCommand(command) && reader.getInput('deployment') === null);
  return isTargetValid ? { deployment, namespace } : null;
};

/**
 * With `namespace: *`, a `deployment` in the config file is ignored, because it is meant for `run`. Only a `deployment`
 * input in the workflow is a conflict.
 */
const readAllNamespacesTarget = (reader: ConfigReader): CommandTarget => {
  const deploymentInput = reader.getInput('deployment');
  if (deploymentInput?.source === 'input')
    reader.report(
      deploymentInput.tree.place,
      '`deployment` cannot be combined with `namespace: *`. Remove one of them',
    );
  return { deployment: null, namespace: ALL_NAMESPACES };
};

/**
 * `resume` takes `until` only from the workflow's inputs. The config file's value is meant for `run`, and would pause
 * the resumed rollout again immediately.
 */
const readUntilInputForResume = (
  reader: ConfigReader,
  inputs: ParsedInputs,
  command: ControlSpec['command'],
): Until | null => (command === 'resume' && reader.getInput('until')?.source === 'input' ? inputs.policy.until : null);
