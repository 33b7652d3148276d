import type { Position } from '../findings/finding.ts';
import { INPUTS, inputNamed } from './inputs/inputs.ts';
import { nearest } from './text/words.ts';

/** What says which rollout is meant, and in which cluster. */
const TARGET = ['command', 'deployment', 'namespace', 'kubeconfig', 'context'];
const NAMES = INPUTS.map(({ name }) => name);

export interface Texts {
  /** Names of the inputs that were given. */
  readonly inputs: readonly string[];
  /** Path of the config file; null when there is none. */
  readonly file: string | null;
}

/**
 * Whether a mistake could let an urgent command work on another rollout than the one that is meant. A misspelt name
 * counts as the name that was probably meant, and what an input overrides in the file does not count.
 */
export const concernsTarget = (at: Position, texts: Texts, reach: 'one' | 'all' | 'everywhere'): boolean => {
  const isGiven = (name: string): boolean => texts.inputs.includes(name);
  const isInFile = at.file === texts.file || at.file === 'config';
  if (concernsEnvironment(at, isInFile)) return reach === 'one' && !isGiven('deployment');
  if (!isInFile && inputNamed(at.file) !== null) return TARGET.includes(at.file);
  const meant = isInFile ? keyOf(at.path) : nearest(at.file, NAMES);
  // A file that was not read may have named the Deployment; to see more than one is no harm.
  const isFile = isInFile ? at.path === '' : meant === 'config';
  if (isFile) return reach === 'one' && !isGiven('deployment');
  if (meant === null || !TARGET.includes(meant) || isGiven(meant)) return false;
  return !(isInFile && reach === 'everywhere' && meant === 'deployment');
};

/** `metrics[1].max` is about `metrics`; a key that does not exist, about the one that was meant. */
const keyOf = (path: string): string | null => {
  const top = path.split(/[.[]/)[0] ?? '';
  return inputNamed(top) === null ? nearest(path, NAMES) : top;
};

/** An environment that was not found may have named another Deployment than the top of the file does. */
const concernsEnvironment = ({ file, path }: Position, isInFile: boolean): boolean => {
  const name = isInFile ? (path.split('.')[0] ?? '') : file;
  return /^envs?$/.test(name) || (inputNamed(name)?.name ?? nearest(name, NAMES)) === 'environment';
};

/** Who asks for a page has no use for a `status` without it. */
export const concernsPage = ({ file }: Position, inputs: Texts['inputs']): boolean =>
  inputs.includes('page') && ['page', 'page-history', 'cluster-name', 'clusters'].includes(file);
