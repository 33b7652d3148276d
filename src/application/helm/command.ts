// What the action needs to know of the user's `helm upgrade` arguments. They are passed on unchanged.
import { type Finding, finding } from '../../findings/finding.ts';
import type { Environment } from '../../ports/host.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { splitWords } from './words.ts';

export interface HelmCommand {
  readonly args: readonly string[];
  readonly release: string;
  readonly namespace: string | null;
  readonly timeoutMs: Ms;
  readonly unset: readonly string[];
  /** Values on the command line that no message may show. */
  readonly secrets: readonly string[];
  /** Whether one of these flags is on. */
  readonly has: (...flags: readonly string[]) => boolean;
}

/** Flags whose value may be the next word: `helm upgrade --help` of 3.19.0 and 4.2.0. */
const TAKES_VALUE =
  /^(?:-[fnlo]|--(?:values|set(?:-\w+)?|namespace|timeout|version|repo|username|password|(?:ca|cert|key)-file|keyring|description|history-max|labels|output|post-renderer(?:-args)?|burst-limit|qps|registry-config|repository-(?:cache|config)|content-cache|server-side|colou?r|kubeconfig|kube-(?!insecure)[\w-]+))$/;

const REFUSED: readonly (readonly [RegExp, advice: string])[] = [
  [/^--kube/, 'Helm uses the cluster of the inputs `kubeconfig` and `context`. Set it there'],
  [/^--(?:dry-run|hide-secret)$/, 'For a dry run, use `command: plan`'],
];

type Flag = readonly [name: string, value: string | null];

const parse = (words: readonly string[]): { readonly flags: readonly Flag[]; readonly operands: readonly string[] } => {
  const [flags, operands]: [Flag[], string[]] = [[], []];
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [, long, short, value] = /^(?:(--[\w-]+)|(-\w))=?(.+)?$/s.exec(word) ?? [];
    const name = long ?? short;
    if (name === undefined) operands.push(word);
    else flags.push([name, value ?? (TAKES_VALUE.test(name) && word === name ? (rest.shift() ?? '') : null)]);
  }
  return { flags, operands };
};

const UNIT_MS: Readonly<Record<string, Ms>> = { h: 3_600_000, m: 60_000, s: 1_000, ms: 1 };

const durationOf = (text: string): Ms =>
  [...text.matchAll(/([\d.]+)(ms|[hms])/g)].reduce(
    (sum, [, n, unit]) => sum + Number(n) * (UNIT_MS[unit ?? ''] ?? 0),
    0,
  );

/** Image names stay readable in errors, and so do short values such as `true`. */
const secretsOf = ([name, value]: Flag): readonly string[] => {
  if (value === null || !/^--(?:set|password)/.test(name)) return [];
  if (name === '--password') return [value];
  return value.split(/,(?=[\w.[\]\\-]+=)/).flatMap((pair) => {
    const [, key = '', text = ''] = /^([^=]*)=(.*)$/s.exec(pair) ?? [];
    return text.length < 6 || /(?:image|tag|repository|registry|digest|version)$/i.test(key) ? [] : [text];
  });
};

export const readHelmCommand = (line: string, environment: Environment): Result<HelmCommand, readonly Finding[]> => {
  const invalid = (message: string, advice: string): Finding => finding('helm-arguments', 'helm', message, advice);
  const split = splitWords(line.trim(), environment);
  if (!split.ok)
    return problem([invalid(split.problem, 'Write one Helm command, and compute its values in an earlier step')]);
  const { words, unset } = split.value;
  const args = words[0] === 'helm' ? words.slice(1) : words;
  const { flags, operands } = parse(args);
  const [verb, release = ''] = operands;
  const findings = flags.flatMap(([name]) =>
    REFUSED.filter(([flag]) => flag.test(name)).map(([, advice]) => invalid(`\`${name}\` is not supported`, advice)),
  );
  if (verb !== 'upgrade' || !/^[a-z0-9](?:[-a-z0-9.]{0,51}[a-z0-9])?$/.test(release)) {
    const cause = unset.length > 0 ? `, or the variable ${unset[0]} is not set` : '';
    findings.push(
      invalid(
        `This is not a \`helm upgrade\` with a valid release name${cause}`,
        'Write `upgrade --install RELEASE CHART`',
      ),
    );
  }
  if (findings.length > 0) return problem(findings);
  const last = (...names: readonly string[]): Flag | undefined => flags.findLast(([name]) => names.includes(name));
  return ok({
    args,
    release,
    namespace: last('-n', '--namespace')?.[1] || environment['HELM_NAMESPACE'] || null,
    timeoutMs: durationOf(last('--timeout')?.[1] ?? '') || 300_000,
    unset,
    secrets: flags.flatMap(secretsOf),
    has: (...names) => names.some((name) => last(name) !== undefined && last(name)?.[1] !== 'false'),
  });
};
