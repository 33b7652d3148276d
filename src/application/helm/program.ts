// Starts the runner's own Helm, 3 or 4. Its output holds secrets, so its error goes to the log only, with those hidden.
import { type Finding, finding } from '../../findings/finding.ts';
import type { PrivateFolder, RunOptions } from '../../ports/application.ts';
import { parseJson } from '../../util/shape.ts';
import { problem, type Result } from '../../util/units.ts';
import type { SourceReader } from '../source-reader.ts';
import type { HelmCommand } from './command.ts';
import { formatFlags, GLOBAL_FLAGS, selectFlags } from './flags.ts';

export interface HelmContext extends SourceReader {
  readonly command: HelmCommand;
  readonly namespace: string;
}

export type HelmAnswer<Value> = Promise<Result<Value, Finding>>;

export type HelmResult =
  | { readonly kind: 'succeeded'; readonly stdout: string }
  /** `error` may quote secrets. */
  | { readonly kind: 'failed'; readonly error: string }
  | { readonly kind: 'not-installed' };

const extractError = (stderr: string): string => {
  const start = stderr.search(/^Error: /m);
  const text = start < 0 ? (stderr.trim().split('\n').at(-1) ?? '') : stderr.slice(start + 'Error: '.length);
  // The action reads the values with a dry run of `helm install`, which installs nothing.
  return text
    .replace(/^INSTALLATION FAILED: /, '')
    .replace(/\n(?:helm\.go:|Use --debug|level=).*/s, '')
    .trim();
};

/** `words` has the subcommand and its operands first, then one word for each flag. */
export const runHelm = async (
  { command, namespace }: HelmContext,
  runner: Pick<PrivateFolder, 'run'>,
  words: readonly string[],
  options?: RunOptions,
): Promise<HelmResult> => {
  const globalFlags = [`--namespace=${namespace}`, ...formatFlags(selectFlags(command.flags, GLOBAL_FLAGS))];
  // The user's flags come last: one that this version does not know to take a value can only consume another of theirs.
  const firstFlag = words.findIndex((word) => word.startsWith('-'));
  const args = words.toSpliced(firstFlag < 0 ? words.length : firstFlag, 0, ...globalFlags);
  const result = await runner.run('helm', args, options);
  if (result.kind === 'not-installed') return result;
  if (result.code === 0) return { kind: 'succeeded', stdout: result.stdout };
  return { kind: 'failed', error: extractError(result.stderr) };
};

/** `action` completes the sentence "Helm could not". */
export const reportFailure = (
  { logToolError }: HelmContext,
  result: Exclude<HelmResult, { kind: 'succeeded' }>,
  action: string,
): Result<never, Finding> => {
  if (result.kind === 'not-installed') {
    const advice = 'Install Helm 3.13 or later in an earlier step, for example with azure/setup-helm';
    return problem(finding('program-not-installed', 'helm', '`helm` is not on the PATH', advice));
  }
  logToolError('Helm', result.error);
  return problem(finding('helm-failed', 'helm', `Helm could not ${action}. The log has its error`));
};

/** Lines such as `Release "x" does not exist` may come before the JSON. */
export const parseOutput = (stdout: string): unknown => parseJson(stdout.slice(Math.max(0, stdout.search(/^[[{]/m))));
