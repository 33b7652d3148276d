// Runs the Helm 3 or 4 that is installed on the runner. Helm's output may contain secrets, so its errors are masked and
// written only to the log.
import { createFinding, type Finding } from '../../../base/findings/finding.ts';
import type { PrivateFolder, RunOptions } from '../../../base/ports/whole-release.ts';
import { parseJson } from '../../../base/util/shape.ts';
import { problem, type Result } from '../../../base/util/units.ts';
import type { SourceReader } from '../source/reader.ts';
import type { HelmCommand } from './command.ts';
import { formatHelmFlags, HELM_GLOBAL_FLAGS, selectHelmFlags } from './flags.ts';

export interface HelmContext extends SourceReader {
  readonly command: HelmCommand;
  readonly namespace: string;
}

export type AsyncHelmResult<Value> = Promise<Result<Value, Finding>>;

export type HelmProcessResult =
  | { readonly kind: 'succeeded'; readonly stdout: string }
  /** Helm exited with an error. The `error` text may contain secrets. */
  | { readonly kind: 'failed'; readonly error: string }
  | { readonly kind: 'not-installed' };

const extractHelmError = (stderr: string): string => {
  const start = stderr.search(/^Error: /m);
  const text = start < 0 ? (stderr.trim().split('\n').at(-1) ?? '') : stderr.slice(start + 'Error: '.length);
  // The prefix `INSTALLATION FAILED` would mislead, because the action runs `helm install` only as a dry run to read
  // the values.
  return text
    .replace(/^INSTALLATION FAILED: /, '')
    .replace(/\n(?:helm\.go:|Use --debug|level=).*/s, '')
    .trim();
};

/**
 * Runs Helm with the release's namespace and the user's global flags. `words` must start with the subcommand and its
 * operands, followed by one argument for each flag.
 */
export const runHelm = async (
  { command, namespace }: HelmContext,
  runner: Pick<PrivateFolder, 'run'>,
  words: readonly string[],
  options?: RunOptions,
): Promise<HelmProcessResult> => {
  const globalFlags = [
    `--namespace=${namespace}`,
    ...formatHelmFlags(selectHelmFlags(command.flags, HELM_GLOBAL_FLAGS)),
  ];
  // Helm's global flags, such as `--namespace`, go before the user's flags. Otherwise an unknown user flag that takes a
  // value could consume one of them as that value.
  const firstFlag = words.findIndex((word) => word.startsWith('-'));
  const args = words.toSpliced(firstFlag < 0 ? words.length : firstFlag, 0, ...globalFlags);
  const result = await runner.run('helm', args, options);
  if (result.kind === 'not-installed') return result;
  if (result.code === 0) return { kind: 'succeeded', stdout: result.stdout };
  return { kind: 'failed', error: extractHelmError(result.stderr) };
};

/**
 * Matches the API server's 403 (k8s.io/apiserver, pkg/endpoints/handlers/responsewriters/errors.go). Only these names
 * are taken from Helm's error, because the rest may quote a secret.
 */
const FORBIDDEN_REQUEST =
  /cannot (\w+) resource "([a-z0-9/-]+)" in API group "([a-z0-9.-]*)"(?: in the namespace "([a-z0-9-]+)")?/;

const findMissingPermission = (error: string, action: string): Finding | null => {
  const [, verb, resource, group, namespace] = FORBIDDEN_REQUEST.exec(error) ?? [];
  if (verb === undefined) return null;
  const scope = namespace === undefined ? 'at the cluster scope' : `in namespace ${namespace}`;
  return createFinding('rbac-missing', {
    where: 'helm',
    message: `Missing RBAC permissions ${scope} on ${resource}${group && `.${group}`}: ${verb}. Helm needs them to ${action}`,
    advice:
      "Ask a cluster admin to run `canary-rollout rbac | kubectl apply -f -` in this checkout. A permission for the chart's `lookup` calls must be added by hand",
  });
};

/** Logs Helm's error and returns a finding for it. `action` completes the sentence "Helm could not …". */
export const reportHelmFailure = (
  { logToolError }: HelmContext,
  result: Exclude<HelmProcessResult, { kind: 'succeeded' }>,
  action: string,
): Result<never, Finding> => {
  if (result.kind === 'not-installed') {
    const advice = 'Install Helm 3.13 or later. In a workflow, azure/setup-helm does that';
    return problem(
      createFinding('program-not-installed', { where: 'helm', message: '`helm` is not on the PATH', advice }),
    );
  }
  logToolError('Helm', result.error);
  return problem(
    findMissingPermission(result.error, action) ??
      createFinding('helm-failed', { where: 'helm', message: `Helm could not ${action}. The log has its error` }),
  );
};

/** Helm may print lines such as `Release "x" does not exist` before the JSON. */
export const parseHelmJsonOutput = (stdout: string): unknown =>
  parseJson(stdout.slice(Math.max(0, stdout.search(/^[[{]/m))));
