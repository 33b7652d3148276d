// Decides which configuration errors stop a command that acts on existing rollouts.

import type { Position } from '../base/findings/finding.ts';
import type { ConfigFinding } from '../base/findings/position.ts';
import type { ControlSpec } from '../base/model/spec.ts';
import { targetsAllNamespaces } from './control-spec.ts';
import { isEmergencyCommand } from './inputs/commands.ts';
import { findInputDefinition, INPUT_NAMES, type InputName } from './inputs/inputs.ts';
import type { ConfigReader } from './reader/fields.ts';
import { findClosestName } from './text/words.ts';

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

interface ConfigSources {
  readonly inputNames: readonly string[];
  readonly filePath: string | null;
}

/** The rollouts that a command may act on. */
type CommandScope = 'one-rollout' | 'one-namespace' | 'all-namespaces';

/**
 * Selects the errors that must stop the command. For an urgent command such as `abort`, these are only the errors that
 * could change its target or its status page.
 */
export const selectErrorsThatBlockCommand = (
  issues: readonly ConfigFinding[],
  command: ControlSpec['command'],
  reader: ConfigReader,
  sources: ConfigSources,
): readonly ConfigFinding[] => {
  if (!isEmergencyCommand(command)) return issues;
  const scope = getCommandScope(reader, command);
  return issues.filter(
    ({ position }) =>
      (command === 'status' && affectsStatusPage(position, sources.inputNames)) ||
      affectsCommandTarget(position, sources, scope),
  );
};

/**
 * Returns the scope of a command, which decides which configuration errors stop it. `sweep` in one namespace is checked
 * as strictly as a command on one rollout, because unlike `status` it changes the cluster.
 */
const getCommandScope = (reader: ConfigReader, command: ControlSpec['command']): CommandScope => {
  if (targetsAllNamespaces(reader, command)) return 'all-namespaces';
  return command === 'status' ? 'one-namespace' : 'one-rollout';
};

/**
 * Returns true if a configuration error could make an urgent command, such as `abort`, target the wrong rollout. A
 * misspelt input or key is treated as the closest valid name. An error in a config file key does not count if an input
 * overrides that key.
 */
const affectsCommandTarget = (at: Position, configSources: ConfigSources, scope: CommandScope): boolean => {
  const isInputSet = (name: string): boolean => configSources.inputNames.includes(name);
  const isInFile = at.file === configSources.filePath || at.file === 'config';
  if (affectsEnvironmentSelection(at, isInFile)) return scope === 'one-rollout' && !isInputSet('deployment');
  if (!isInFile && findInputDefinition(at.file) !== null) return TARGET_INPUT_NAMES.includes(at.file);
  const intendedName = isInFile ? guessTopLevelKey(at.path) : findClosestName(at.file, INPUT_NAMES);
  // An unreadable config file may have named the Deployment. That only matters to a command on one rollout, because
  // listing extra rollouts is harmless.
  const affectsWholeFile = isInFile ? at.path === '' : intendedName === 'config';
  if (affectsWholeFile) return scope === 'one-rollout' && !isInputSet('deployment');
  if (intendedName === null || !TARGET_INPUT_NAMES.includes(intendedName) || isInputSet(intendedName)) return false;
  return !(isInFile && scope === 'all-namespaces' && intendedName === 'deployment');
};

/** Maps a key path such as `metrics[1].max` to its input, `metrics`. An unknown key maps to the closest input name. */
const guessTopLevelKey = (path: string): string | null => {
  const topLevelKey = path.split(/[.[]/)[0] ?? '';
  return findInputDefinition(topLevelKey) === null ? findClosestName(path, INPUT_NAMES) : topLevelKey;
};

/**
 * Returns true for a configuration error about `environment`. This error can make a command target the wrong rollout,
 * because each environment in the config file may name its own Deployment.
 */
const affectsEnvironmentSelection = ({ file, path }: Position, isInFile: boolean): boolean => {
  const name = isInFile ? (path.split('.')[0] ?? '') : file;
  return (
    /^envs?$/.test(name) || (findInputDefinition(name)?.name ?? findClosestName(name, INPUT_NAMES)) === 'environment'
  );
};

/** Returns true for an error in the status page's inputs. If `page` is set, such an error fails `command: status`. */
const affectsStatusPage = ({ file }: Position, inputs: ConfigSources['inputNames']): boolean =>
  inputs.includes('page') && STATUS_PAGE_INPUT_NAMES.includes(file);
