import { inputInstead } from '../hints/input-aliases.ts';
import { entryOf, parseYaml, type Tree } from '../text/tree.ts';
import { nearest, quote } from '../text/words.ts';
import { INPUTS } from './inputs.ts';

// The runner passes a key of `with:` and a variable `INPUT_*` of the job in the same way (actions/runner 02835c2,
// ActionRunner.cs). Only the workflow file shows which of the two an undeclared name is.

export interface Step {
  /** The text of the workflow file; '' when it is not in the workspace. */
  readonly workflow: string;
  /** `GITHUB_JOB` */
  readonly job: string;
  /** `owner/name` of this action; '' when it is used by path. */
  readonly action: string;
}

const child = (tree: Tree | null, key: string): Tree | null =>
  tree?.kind === 'map' ? (entryOf(tree, key)?.value ?? null) : null;

/** The keys of `with:` in the job's steps that use this action, spelled as the names of `INPUT_*` in lower case. */
export const keysOfWith = ({ workflow, job, action }: Step): readonly string[] => {
  const steps = child(child(child(parseYaml('', workflow, '').tree, 'jobs'), job), 'steps');
  return (steps?.kind === 'list' ? steps.items : []).flatMap((step) => {
    const [uses, given] = [child(step, 'uses'), child(step, 'with')];
    const isOurs = uses?.kind === 'scalar' && uses.text.toLowerCase().startsWith(`${action.toLowerCase()}@`);
    return isOurs && given?.kind === 'map'
      ? given.entries.map(({ key }) => key.replaceAll(' ', '_').toLowerCase())
      : [];
  });
};

/** No shell can set a variable with a hyphen, and this one is known as a setting of a release: `dry-run`, `private-cluster`. */
export const isSurelyOfWith = (name: string): boolean => name.includes('-') && inputInstead(name) !== null;

const hintFor = (name: string): string => {
  const near = nearest(
    name,
    INPUTS.map((one) => one.name),
  );
  return inputInstead(name)?.replace(/^\. /, '') ?? (near === null ? 'Remove it' : `Did you mean \`${near}\`?`);
};

/** For names that may be variables of the job. */
export const ignoredWarning = (names: readonly string[]): string =>
  [
    `Ignoring unknown inputs: ${names.map((name) => quote(name)).join(', ')}.`,
    'If they come from `INPUT_*` environment variables of the job, no change is needed.',
    ...names.map((name) => `If ${quote(name)} is under \`with:\`: ${hintFor(name).replace(/(?<!\?)$/, '.')}`),
  ].join(' ');
