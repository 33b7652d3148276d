// Runs the runner's own Helm, 3 or 4. Its output holds secrets, so only the last error is ever passed on.
import { type Finding, finding } from '../../findings/finding.ts';
import type { Tools } from '../../ports/application.ts';
import { countOf, type Fields, fieldsOf, listOf, parseJson, textOf } from '../../util/shape.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import type { HelmCommand } from './command.ts';

export interface Revision {
  readonly number: number;
  readonly status: string;
  /** The revision that it restored; null: it is an install or an upgrade. */
  readonly restores: number | null;
}

export interface HelmRelease {
  readonly manifest: string;
  readonly hooks: readonly Fields[];
  /** The chart and the values: unlike the manifest, they are the same each time. */
  readonly sources: Fields;
  readonly isServerSide: boolean;
}

type Answer<Value> = Promise<Result<Value, Finding>>;

export interface Helm {
  readonly command: HelmCommand;
  /** Oldest first; empty: the release does not exist. */
  history(): Answer<readonly Revision[]>;
  revision(number: number): Answer<HelmRelease>;
  /** A dry run against the API server, so that `lookup` works. */
  render(): Answer<HelmRelease>;
  upgrade(hooks: boolean): Answer<unknown>;
  rollback(revision: number, hooks: boolean): Answer<unknown>;
}

export const isPending = (revision: Revision | undefined): boolean => revision?.status.startsWith('pending') === true;

const errorIn = (stderr: string): string => {
  const start = stderr.search(/^Error: /m);
  const text = start < 0 ? (stderr.trim().split('\n').at(-1) ?? '') : stderr.slice(start + 'Error: '.length);
  return text
    .replace(/\n(?:helm\.go:|Use --debug|level=).*/s, '')
    .replaceAll(/\s+/g, ' ')
    .trim();
};

const releaseOf = (content: unknown): HelmRelease => {
  const { manifest, hooks, chart, config, apply_method } = fieldsOf(content);
  const { metadata, values, templates, files } = fieldsOf(chart);
  // Helm 4 adds the modification time of each file, which differs between checkouts.
  const contents = [...listOf(templates), ...listOf(files)].map(fieldsOf).map(({ name, data }) => [name, data]);
  return {
    manifest: textOf(manifest) ?? '',
    hooks: listOf(hooks).map(fieldsOf),
    sources: { metadata, values, contents, config },
    isServerSide: apply_method === 'ssa',
  };
};

const revisionOf = ({ revision, status, description }: Fields): Revision => ({
  number: countOf(revision) ?? 0,
  status: textOf(status) ?? '',
  restores: Number(/^Rollback to (\d+)$/.exec(textOf(description) ?? '')?.[1]) || null,
});

export const createHelm = (
  tools: Tools,
  command: HelmCommand,
  namespace: string,
  hide: (text: string) => string,
): Helm => {
  const { release, args } = command;
  const run = async <Value>(
    words: readonly string[],
    read: (content: unknown) => Value,
    absent?: Value,
  ): Answer<Value> => {
    const result = await tools.run('helm', [...words, '--namespace', namespace]);
    if (result.kind === 'not-installed') {
      const advice = 'Install Helm 3.13 or later in an earlier step, for example with azure/setup-helm';
      return problem(finding('program-not-installed', 'helm', '`helm` is not on the PATH', advice));
    }
    // Lines such as `Pulled: …` and `Release "x" does not exist` may come first.
    if (result.code === 0) return ok(read(parseJson(result.stdout.slice(Math.max(0, result.stdout.search(/^[[{]/m))))));
    const error = errorIn(result.stderr);
    if (absent !== undefined && error === 'release: not found') return ok(absent);
    return problem(finding('helm-failed', 'helm', `Helm failed: ${hide(error)}`));
  };
  const json = ['--output', 'json'];
  const noHooks = (hooks: boolean): readonly string[] => (hooks ? [] : ['--no-hooks']);
  const timeout = ['--timeout', `${Math.ceil(command.timeoutMs / 1000)}s`];
  return {
    command,
    history: () => run(['history', release, ...json], (content) => listOf(content).map(fieldsOf).map(revisionOf), []),
    revision: (number) => run(['status', release, '--revision', String(number), ...json], releaseOf),
    render: () => run([...args, '--dry-run=server', ...json], releaseOf),
    upgrade: (hooks) => run([...args, ...noHooks(hooks)], () => null),
    rollback: (revision, hooks) =>
      run(['rollback', release, String(revision), ...timeout, ...noHooks(hooks)], () => null),
  };
};
