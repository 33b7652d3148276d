// Parses the `helm` input, and rejects arguments that the action cannot honour.
import { collectFindings, createFinding, type Finding, type ReportFinding } from '../../../base/findings/finding.ts';
import type { EnvironmentVariables } from '../../../base/ports/host.ts';
import { parseDuration } from '../../../base/util/duration.ts';
import { type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import { type HelmFlag, omitHelmFlags, parseHelmArguments } from './flags.ts';
import { splitShellWords } from './words.ts';

export interface HelmCommand {
  /**
   * The Helm arguments as the user wrote them. They go into the digest that identifies the release, and are never
   * passed to Helm in this form.
   */
  readonly args: readonly string[];
  readonly releaseName: string;
  /** The chart reference. Null if the command names no chart, which is allowed for `command: rollback`. */
  readonly chart: string | null;
  /** The user's flags, except `--namespace` and `--output`, which the action sets itself. */
  readonly flags: readonly HelmFlag[];
  readonly namespace: string | null;
  readonly timeoutMs: Ms;
  /** The kind of object in which Helm stores its revisions, as selected by `HELM_DRIVER`. */
  readonly storageKind: 'Secret' | 'ConfigMap';
  /** The environment variables that the command references but the job does not set. */
  readonly unsetVariables: readonly string[];
  /** The values of the environment variables that were expanded in the command, keyed by name. */
  readonly expandedVariables: Readonly<Record<string, string>>;
  /** Returns true if any of these flags is present and not set to false. */
  readonly hasFlag: (...names: readonly string[]) => boolean;
}

export const DEFAULT_HELM_TIMEOUT_MS: Ms = 300_000;
export const ROLLBACK_ON_FAILURE_FLAGS: readonly string[] = ['--atomic', '--rollback-on-failure'];

const USE_INPUTS_ADVICE = 'Helm uses the cluster of the inputs `kubeconfig` and `context`. Set it there';
const UNSUPPORTED_FLAGS: readonly (readonly [RegExp, advice: string])[] = [
  [/^--kube/, USE_INPUTS_ADVICE],
  [/^--(?:dry-run|hide-secret)$/, 'For a dry run, use the `plan` command'],
  [/^--help$/, 'Remove it'],
];

/** Matches the spellings of false that Go's `strconv.ParseBool` accepts. */
const FALSE_VALUE = /^(?:0|f|F|false|FALSE|False)$/;
const RELEASE_NAME = /^[a-z0-9](?:[-a-z0-9.]{0,51}[a-z0-9])?$/;
const STDIN_PATH = /(?:^|[,={])\s*"?(?:-|\/dev\/stdin|\/dev\/fd\/\d+|\/proc\/self\/fd\/\d+)"?\s*(?:$|[,}])/;

const checkHelmFlags = (flags: readonly HelmFlag[], report: ReportFinding): void => {
  for (const { name, value } of flags) {
    const advice = UNSUPPORTED_FLAGS.find(([pattern]) => pattern.test(name))?.[1];
    if (advice !== undefined)
      report('helm-arguments', { where: 'helm', message: `\`${name}\` is not supported`, advice });
    if ((name === '--values' || name === '--set-file') && STDIN_PATH.test(value ?? '')) {
      const message = `\`${name}\` reads standard input or a pipe, and Helm gets neither here`;
      const advice = 'Write the values to a file first, and name that file';
      report('helm-arguments', { where: 'helm', message, advice });
    }
  }
};

/**
 * Helm treats `HELM_KUBECONTEXT` and the other `HELM_KUBE*` variables like the `--kube-*` flags
 * (pkg/cli/environment.go).
 */
const checkHelmEnvironment = (
  environment: EnvironmentVariables,
  context: string | null,
  report: ReportFinding,
): void => {
  for (const [name, value = ''] of Object.entries(environment)) {
    if (!name.startsWith('HELM_KUBE') || value === '') continue;
    if (name === 'HELM_KUBECONTEXT' && value === context) continue;
    if (name === 'HELM_KUBEINSECURE_SKIP_TLS_VERIFY' && FALSE_VALUE.test(value)) continue;
    const message = `The variable ${name} would give Helm another cluster or user`;
    report('helm-arguments', { where: 'helm', message, advice: `${USE_INPUTS_ADVICE}, and unset ${name}` });
  }
};

const checkHelmOperands = (operands: readonly string[], unset: readonly string[], report: ReportFinding): void => {
  const [verb, release = '', chart = ''] = operands;
  const usage = 'Write `upgrade --install RELEASE CHART`';
  if (verb !== 'upgrade' || !RELEASE_NAME.test(release)) {
    const cause = unset.length > 0 ? `, or the variable ${unset[0]} is not set` : '';
    const message = `This is not a \`helm upgrade\` with a valid release name${cause}`;
    report('helm-arguments', { where: 'helm', message, advice: usage });
  } else if (chart.startsWith('-')) {
    report('helm-arguments', { where: 'helm', message: 'The chart starts with `-`', advice: usage });
  } else if (operands.length > 3) {
    const message = `\`helm upgrade\` takes a release and a chart, and this command has ${operands.length - 1} arguments`;
    const advice = 'Quote values that have spaces, and write each flag as `--flag=value`';
    report('helm-arguments', { where: 'helm', message, advice });
  }
};

/**
 * Parses the `helm` input into a Helm command, or returns findings if it is invalid. `context` is the kubeconfig
 * context that the action uses.
 */
export const parseHelmCommand = (
  line: string,
  environment: EnvironmentVariables,
  context: string | null = null,
): Result<HelmCommand, readonly Finding[]> => {
  const splitResult = splitShellWords(line.trim(), environment);
  if (!splitResult.ok) {
    const advice = 'Write one Helm command, and compute its values beforehand';
    return problem([createFinding('helm-arguments', { where: 'helm', message: splitResult.problem, advice })]);
  }
  const { words, unsetVariables, expandedVariables } = splitResult.value;
  const args = words[0] === 'helm' ? words.slice(1) : words;
  const parsed = parseHelmArguments(args);
  if (!parsed.ok) {
    const advice = 'Check the command. An expression such as `vars.NAME` may be empty';
    return problem([createFinding('helm-arguments', { where: 'helm', message: parsed.problem, advice })]);
  }
  const { flags, operands } = parsed.value;
  const findings = collectFindings((report) => {
    checkHelmFlags(flags, report);
    checkHelmOperands(operands, unsetVariables, report);
    checkHelmEnvironment(environment, context, report);
  });
  if (findings.length > 0) return problem(findings);

  const findLastFlag = (flagName: string): HelmFlag | undefined => flags.findLast(({ name }) => name === flagName);
  const isFlagEnabled = (flag: HelmFlag | undefined): boolean =>
    flag !== undefined && !FALSE_VALUE.test(flag.value ?? '');
  return ok({
    args,
    releaseName: operands[1] ?? '',
    chart: operands[2]?.trim() ?? null,
    flags: omitHelmFlags(flags, ['--namespace', '--output']),
    namespace: findLastFlag('--namespace')?.value || environment['HELM_NAMESPACE'] || null,
    timeoutMs: parseDuration(findLastFlag('--timeout')?.value ?? '') || DEFAULT_HELM_TIMEOUT_MS,
    storageKind: environment['HELM_DRIVER']?.startsWith('configmap') ? 'ConfigMap' : 'Secret',
    unsetVariables,
    expandedVariables,
    hasFlag: (...names) => names.map(findLastFlag).some(isFlagEnabled),
  });
};
