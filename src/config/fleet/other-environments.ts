import { type Finding, finding } from '../../findings/finding.ts';
import { asWarning, type ConfigFinding } from '../../findings/position.ts';
import { type ConfigFile, readFile, requestedEnvironment } from '../file.ts';
import { listed, quote } from '../text/words.ts';
import { ENVIRONMENTS, type Environment, isReplaced, isSameName } from './environments.ts';

type Inputs = Readonly<Record<string, string>>;

interface Written {
  readonly inputs: Inputs;
  readonly file: ConfigFile | null;
}

/** The mistakes of the file with these inputs, where whatever is not given may be given elsewhere. */
type IssuesWith = (inputs: Inputs) => readonly ConfigFinding[];

const isAmong = (issue: ConfigFinding, issues: readonly ConfigFinding[]): boolean =>
  issues.some(({ where }) => where === issue.where);

/**
 * Another environment's job may have other inputs or generate its manifest. So an error counts only if it occurs both
 * with the file alone and with this job's inputs.
 */
const issuesOf = (
  { name, entries }: Environment,
  { inputs, file }: Written,
  read: IssuesWith,
): readonly ConfigFinding[] => {
  const there = { command: 'plan', environment: name, 'config-keys': inputs['config-keys'] ?? '' };
  const alone = read(there).filter(({ at }) => at.file === file?.path && at.path !== 'manifest');
  if (alone.length === 0) return [];
  const keys = entries.map(({ key }) => key);
  const kept = Object.entries(inputs).filter(([key]) => !isReplaced(key, keys));
  const together = read({ ...Object.fromEntries(kept), ...there });
  return alone.filter((issue) => isAmong(issue, together));
};

/** Errors in the other environments, excluding those in `known`. They block `run` and `plan`, but no other command. */
export const otherEnvironments = (
  written: Written,
  { command, known }: { readonly command: string | null; readonly known: readonly ConfigFinding[] },
  read: IssuesWith,
): { readonly issues: readonly ConfigFinding[]; readonly warnings: readonly Finding[] } => {
  const { inputs, file } = written;
  const all = file?.text.includes(ENVIRONMENTS) === true ? (readFile(file).environments ?? []) : [];
  const chosen = requestedEnvironment(inputs);
  const issues: ConfigFinding[] = [];
  for (const one of all.filter(({ name }) => !isSameName(name, chosen))) {
    const news = issuesOf(one, written, read).filter((issue) => !isAmong(issue, [...known, ...issues]));
    issues.push(...news.map((issue) => ({ ...issue, message: `In environment ${quote(one.name)}: ${issue.message}` })));
  }
  const names = listed(all.map(({ name }) => name));
  const isUnchosen = chosen === '' && all.length > 0 && ['run', 'plan', 'rollback'].includes(command ?? '');
  const warnings = isUnchosen
    ? [
        finding(
          'environment-not-chosen',
          'environment',
          `\`environment\` is not set, so the config file's overrides for ${names} do not apply`,
        ),
      ]
    : [];
  return command === 'run' || command === 'plan'
    ? { issues, warnings }
    : { issues: [], warnings: [...warnings, ...issues.map(asWarning)] };
};
