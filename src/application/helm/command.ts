// Reads the input `helm`, and refuses what the action could not honour.
import { type Finding, finding } from '../../findings/finding.ts';
import type { Environment } from '../../ports/host.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { type Flag, omitFlags, parseArguments } from './flags.ts';
import { splitWords } from './words.ts';

export interface HelmCommand {
  /** The words as the user wrote them. They identify the release, and are never passed to Helm in this form. */
  readonly args: readonly string[];
  readonly release: string;
  /** Is null if the command names no chart, which is enough for `command: rollback`. */
  readonly chart: string | null;
  /** Without `--namespace` and `--output`, which the action sets. */
  readonly flags: readonly Flag[];
  readonly namespace: string | null;
  readonly timeoutMs: Ms;
  /** The kind in which Helm keeps its revisions, by `HELM_DRIVER`. */
  readonly storage: 'Secret' | 'ConfigMap';
  /** The variables that the command uses and the job does not set. */
  readonly unset: readonly string[];
  /** The values of the variables that were expanded, by name. */
  readonly variables: Readonly<Record<string, string>>;
  /** Whether one of these flags is on. */
  readonly has: (...names: readonly string[]) => boolean;
}

export const DEFAULT_TIMEOUT_MS: Ms = 300_000;
export const ROLLS_BACK_ON_FAILURE: readonly string[] = ['--atomic', '--rollback-on-failure'];

const USE_INPUTS = 'Helm uses the cluster of the inputs `kubeconfig` and `context`. Set it there';
const REFUSED_FLAGS: readonly (readonly [RegExp, advice: string])[] = [
  [/^--kube/, USE_INPUTS],
  [/^--(?:dry-run|hide-secret)$/, 'For a dry run, use `command: plan`'],
  [/^--help$/, 'Remove it'],
];

/** The spellings of Go's `strconv.ParseBool`. */
const FALSE = /^(?:0|f|F|false|FALSE|False)$/;
const RELEASE_NAME = /^[a-z0-9](?:[-a-z0-9.]{0,51}[a-z0-9])?$/;
const STANDARD_INPUT = /(?:^|[,={])\s*"?(?:-|\/dev\/stdin|\/dev\/fd\/\d+|\/proc\/self\/fd\/\d+)"?\s*(?:$|[,}])/;
const UNIT_MS: Readonly<Record<string, Ms>> = { h: 3_600_000, m: 60_000, s: 1_000, ms: 1 };

const parseDuration = (text: string): Ms =>
  [...text.matchAll(/([\d.]+)(ms|[hms])/g)].reduce(
    (sum, [, amount, unit]) => sum + Number(amount) * (UNIT_MS[unit ?? ''] ?? 0),
    0,
  );

export const invalidArguments = (message: string, advice: string): Finding =>
  finding('helm-arguments', 'helm', message, advice);

const checkFlags = (flags: readonly Flag[]): readonly Finding[] => {
  const findings: Finding[] = [];
  for (const { name, value } of flags) {
    const advice = REFUSED_FLAGS.find(([pattern]) => pattern.test(name))?.[1];
    if (advice !== undefined) findings.push(invalidArguments(`\`${name}\` is not supported`, advice));
    if ((name === '--values' || name === '--set-file') && STANDARD_INPUT.test(value ?? '')) {
      const message = `\`${name}\` reads standard input or a pipe, and Helm gets neither here`;
      findings.push(invalidArguments(message, 'Write the values to a file first, and name that file'));
    }
  }
  return findings;
};

/** Helm reads `HELM_KUBECONTEXT` and its kin like the `--kube-*` flags (pkg/cli/environment.go). */
const checkEnvironment = (environment: Environment, context: string | null): readonly Finding[] =>
  Object.entries(environment)
    .filter(([name, value = '']) => name.startsWith('HELM_KUBE') && value !== '')
    .filter(([name, value]) => name !== 'HELM_KUBECONTEXT' || value !== context)
    .filter(([name, value = '']) => name !== 'HELM_KUBEINSECURE_SKIP_TLS_VERIFY' || !FALSE.test(value))
    .map(([name]) =>
      invalidArguments(
        `The variable ${name} would give Helm another cluster or user`,
        `${USE_INPUTS}, and unset ${name}`,
      ),
    );

const checkOperands = (operands: readonly string[], unset: readonly string[]): readonly Finding[] => {
  const [verb, release = '', chart = ''] = operands;
  const usage = 'Write `upgrade --install RELEASE CHART`';
  if (verb !== 'upgrade' || !RELEASE_NAME.test(release)) {
    const cause = unset.length > 0 ? `, or the variable ${unset[0]} is not set` : '';
    return [invalidArguments(`This is not a \`helm upgrade\` with a valid release name${cause}`, usage)];
  }
  if (chart.startsWith('-')) return [invalidArguments('The chart starts with `-`', usage)];
  if (operands.length <= 3) return [];
  const message = `\`helm upgrade\` takes a release and a chart, and this command has ${operands.length - 1} arguments`;
  return [invalidArguments(message, 'Quote values that have spaces, and write each flag as `--flag=value`')];
};

/** `context` is the kubeconfig context that the action uses. */
export const readHelmCommand = (
  line: string,
  environment: Environment,
  context: string | null = null,
): Result<HelmCommand, readonly Finding[]> => {
  const split = splitWords(line.trim(), environment);
  if (!split.ok)
    return problem([
      invalidArguments(split.problem, 'Write one Helm command, and compute its values in an earlier step'),
    ]);
  const { words, unset, variables } = split.value;
  const args = words[0] === 'helm' ? words.slice(1) : words;
  const parsed = parseArguments(args);
  if (!parsed.ok)
    return problem([
      invalidArguments(parsed.problem, 'Check the command. An expression such as `vars.NAME` may be empty'),
    ]);
  const { flags, operands } = parsed.value;
  const findings = [...checkFlags(flags), ...checkOperands(operands, unset), ...checkEnvironment(environment, context)];
  if (findings.length > 0) return problem(findings);

  const findLast = (wanted: string): Flag | undefined => flags.findLast(({ name }) => name === wanted);
  const isOn = (flag: Flag | undefined): boolean => flag !== undefined && !FALSE.test(flag.value ?? '');
  return ok({
    args,
    release: operands[1] ?? '',
    chart: operands[2]?.trim() ?? null,
    flags: omitFlags(flags, ['--namespace', '--output']),
    namespace: findLast('--namespace')?.value || environment['HELM_NAMESPACE'] || null,
    timeoutMs: parseDuration(findLast('--timeout')?.value ?? '') || DEFAULT_TIMEOUT_MS,
    storage: environment['HELM_DRIVER']?.startsWith('configmap') ? 'ConfigMap' : 'Secret',
    unset,
    variables,
    has: (...names) => names.map(findLast).some(isOn),
  });
};
