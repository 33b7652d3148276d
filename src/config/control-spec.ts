import type { Position } from '../findings/finding.ts';
import type { ControlSpec, Until } from '../model/spec.ts';
import { isNamespaceWideCommand } from './inputs/commands.ts';
import type { InputName } from './inputs/inputs.ts';
import { findInputDefinition, INPUT_NAMES } from './inputs/inputs.ts';
import type { ParsedInputs } from './parsed-inputs.ts';
import { readValidMetricSources } from './providers/providers.ts';
import { buildExternalControlSpec } from './release/external-controller.ts';
import { readNamespaceInput } from './release-spec.ts';
import { type ConfigReader, readObjectNameInput, readTextInput, requireInput } from './text/fields.ts';
import { withDefaultRule } from './text/tree.ts';
import { findClosestName } from './text/words.ts';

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
  parts: ParsedInputs,
  command: ControlSpec['command'],
): ControlSpec | null => {
  const target = targetsAllNamespaces(reader, command)
    ? readAllNamespacesTarget(reader)
    : readCommandTarget(reader, command);
  const sources = {
    ...readValidMetricSources(withDefaultRule('invalid-provider', reader)),
    ...(parts.store && { store: parts.store }),
  };
  const until = readResumeUntil(reader, parts, command);
  const { podLogs, failOnRollback } = parts;
  const jobs = parts.jobs?.filter(({ manifest }) => manifest !== null);
  return target === null
    ? null
    : {
        command,
        ...target,
        sources,
        until,
        podLogs,
        ...buildExternalControlSpec(reader, parts),
        failOnRollback,
        ...(jobs && { jobs }),
        ...(parts.load && { load: parts.load }),
        ...(parts.application && { application: parts.application }),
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
const readResumeUntil = (reader: ConfigReader, parts: ParsedInputs, command: ControlSpec['command']): Until | null =>
  command === 'resume' && reader.getInput('until')?.source === 'input' ? parts.conduct.until : null;

/** The inputs that identify the rollout and its cluster. */
const TARGET_INPUT_NAMES: readonly string[] = [
  'command',
  'deployment',
  'namespace',
  'kubeconfig',
  'context',
] satisfies InputName[];
const STATUS_PAGE_INPUT_NAMES: readonly string[] = [
  'page',
  'page-history',
  'cluster-name',
  'clusters',
] satisfies InputName[];

export interface ConfigSources {
  /** The names of the inputs that are set in the workflow. */
  readonly inputs: readonly string[];
  /** The path of the config file, or null if there is none. */
  readonly file: string | null;
}

/**
 * Returns true if a configuration error could make an urgent command, such as `abort`, target the wrong rollout. A
 * misspelt name is treated as its closest match, and config file keys that an input overrides are ignored.
 */
export const affectsCommandTarget = (
  at: Position,
  configSources: ConfigSources,
  scope: 'one' | 'all' | 'everywhere',
): boolean => {
  const isInputSet = (name: string): boolean => configSources.inputs.includes(name);
  const isInFile = at.file === configSources.file || at.file === 'config';
  if (affectsEnvironmentSelection(at, isInFile)) return scope === 'one' && !isInputSet('deployment');
  if (!isInFile && findInputDefinition(at.file) !== null) return TARGET_INPUT_NAMES.includes(at.file);
  const intendedName = isInFile ? guessTopLevelKey(at.path) : findClosestName(at.file, INPUT_NAMES);
  // An unreadable config file may have named the Deployment. That only matters to a command on one rollout, because
  // listing extra rollouts is harmless.
  const affectsWholeFile = isInFile ? at.path === '' : intendedName === 'config';
  if (affectsWholeFile) return scope === 'one' && !isInputSet('deployment');
  if (intendedName === null || !TARGET_INPUT_NAMES.includes(intendedName) || isInputSet(intendedName)) return false;
  return !(isInFile && scope === 'everywhere' && intendedName === 'deployment');
};

/** Maps a key path such as `metrics[1].max` to its input, `metrics`. An unknown key maps to the closest input name. */
const guessTopLevelKey = (path: string): string | null => {
  const topLevelKey = path.split(/[.[]/)[0] ?? '';
  return findInputDefinition(topLevelKey) === null ? findClosestName(path, INPUT_NAMES) : topLevelKey;
};

/**
 * Returns true for an error about `environment`. The intended environment may name a different Deployment than the top
 * level of the config file.
 */
const affectsEnvironmentSelection = ({ file, path }: Position, isInFile: boolean): boolean => {
  const name = isInFile ? (path.split('.')[0] ?? '') : file;
  return (
    /^envs?$/.test(name) || (findInputDefinition(name)?.name ?? findClosestName(name, INPUT_NAMES)) === 'environment'
  );
};

/** Returns true for an error in the status page's inputs. If `page` is set, such an error fails `command: status`. */
export const affectsStatusPage = ({ file }: Position, inputs: ConfigSources['inputs']): boolean =>
  inputs.includes('page') && STATUS_PAGE_INPUT_NAMES.includes(file);
