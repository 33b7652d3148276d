import type { Position } from '../findings/finding.ts';
import type { ControlSpec, Until } from '../rollout/model/spec.ts';
import { isWide } from './inputs/commands.ts';
import { INPUTS, inputNamed } from './inputs/inputs.ts';
import type { Parts } from './parts.ts';
import { soundSources } from './providers/providers.ts';
import { followedControl } from './release/followed.ts';
import { namespaceOf } from './release-spec.ts';
import { nameOf, type Reading, requireInput, textOf } from './text/fields.ts';
import { under } from './text/tree.ts';
import { nearest } from './text/words.ts';

const EVERYWHERE = '*';

/** The command covers all namespaces. */
export const isEverywhere = (reading: Reading, command: ControlSpec['command']): boolean =>
  isWide(command) && textOf(reading, 'namespace') === EVERYWHERE;

/** What a command on open rollouts needs. null: something of it is missing or wrong, and reported. */
export const controlSpec = (reading: Reading, parts: Parts, command: ControlSpec['command']): ControlSpec | null => {
  const target = isEverywhere(reading, command) ? everywhere(reading) : targetOf(reading, command);
  const sources = { ...soundSources(under('invalid-provider', reading)), ...(parts.store && { store: parts.store }) };
  const until = untilOf(reading, parts, command);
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
        ...followedControl(reading, parts),
        failOnRollback,
        ...(jobs && { jobs }),
        ...(parts.load && { load: parts.load }),
        ...(parts.application && { application: parts.application }),
      };
};

type Where = Pick<ControlSpec, 'deployment' | 'namespace'>;

const targetOf = (reading: Reading, command: ControlSpec['command']): Where | null => {
  if (!isWide(command)) requireInput(reading, 'deployment');
  const deployment = nameOf(reading, 'deployment', 'subdomain');
  const namespace = namespaceOf(reading);
  const isNamed = deployment !== null || (isWide(command) && reading.given('deployment') === null);
  return isNamed ? { deployment, namespace } : null;
};

/** The Deployment of the config file is what `run` releases; only one given for this job contradicts. */
const everywhere = (reading: Reading): Where => {
  const given = reading.given('deployment');
  if (given?.source === 'input')
    reading.report(given.tree.place, '`deployment` cannot be combined with `namespace: *`. Remove one of them');
  return { deployment: null, namespace: EVERYWHERE };
};

/** A file that says where every `run` ends would also end every `resume` there, before it has begun. */
const untilOf = (reading: Reading, parts: Parts, command: ControlSpec['command']): Until | null =>
  command === 'resume' && reading.given('until')?.source === 'input' ? parts.conduct.until : null;

/** The inputs that identify the rollout and its cluster. */
const TARGET = ['command', 'deployment', 'namespace', 'kubeconfig', 'context'];
const NAMES = INPUTS.map(({ name }) => name);

export interface Texts {
  /** Names of the inputs that were given. */
  readonly inputs: readonly string[];
  /** Path of the config file; null when there is none. */
  readonly file: string | null;
}

/**
 * Whether this error could make an urgent command target the wrong rollout. A misspelt name is treated as its closest
 * match, and file keys that an input overrides are ignored.
 */
export const concernsTarget = (at: Position, texts: Texts, reach: 'one' | 'all' | 'everywhere'): boolean => {
  const isGiven = (name: string): boolean => texts.inputs.includes(name);
  const isInFile = at.file === texts.file || at.file === 'config';
  if (concernsEnvironment(at, isInFile)) return reach === 'one' && !isGiven('deployment');
  if (!isInFile && inputNamed(at.file) !== null) return TARGET.includes(at.file);
  const intended = isInFile ? keyOf(at.path) : nearest(at.file, NAMES);
  // An unreadable file may have named the Deployment, but listing extra rollouts is harmless.
  const isFile = isInFile ? at.path === '' : intended === 'config';
  if (isFile) return reach === 'one' && !isGiven('deployment');
  if (intended === null || !TARGET.includes(intended) || isGiven(intended)) return false;
  return !(isInFile && reach === 'everywhere' && intended === 'deployment');
};

/** Maps `metrics[1].max` to `metrics`, and an unknown key to its closest match. */
const keyOf = (path: string): string | null => {
  const top = path.split(/[.[]/)[0] ?? '';
  return inputNamed(top) === null ? nearest(path, NAMES) : top;
};

/** An environment that was not found may have named another Deployment than the top of the file does. */
const concernsEnvironment = ({ file, path }: Position, isInFile: boolean): boolean => {
  const name = isInFile ? (path.split('.')[0] ?? '') : file;
  return /^envs?$/.test(name) || (inputNamed(name)?.name ?? nearest(name, NAMES)) === 'environment';
};

/** If a page was requested, an error in its inputs fails `status`. */
export const concernsPage = ({ file }: Position, inputs: Texts['inputs']): boolean =>
  inputs.includes('page') && ['page', 'page-history', 'cluster-name', 'clusters'].includes(file);
