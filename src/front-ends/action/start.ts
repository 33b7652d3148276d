import { basename } from 'node:path';
import { type RunContext, readRunContext } from '../../adapters/github/context.ts';
import type { EnvironmentVariables } from '../../base/ports/host.ts';
import { createSecretFragmentRedactor } from '../../base/util/redact.ts';
import { INPUTS } from '../../config/inputs/inputs.ts';
import { listInputSecrets, selectSecretsForSubstringMasking } from '../../config/secrets/secrets.ts';
import type { InvocationInputs } from '../bootstrap/invocation.ts';
import { maskSecrets, readInputsFromEnvironment } from './runner/inputs.ts';
import { type ActionLog, createActionLog, ignoreStreamErrors, printLine } from './runner/log.ts';
import { onCancelSignal } from './runner/signals.ts';

/** The running action: its environment, inputs, log and cancel signal. */
export interface ActionProcess {
  readonly env: EnvironmentVariables;
  readonly context: RunContext;
  readonly inputs: InvocationInputs;
  readonly log: ActionLog;
  readonly cancelSignal: AbortSignal;
  /** True if this process is the post step, which the runner starts at the end of the job. */
  readonly isPost: boolean;
}

/**
 * True if the script is the action's post step. The main and post steps are one program, and only the script name
 * distinguishes them. A flag saved by the main step would be missing after an early cancel, so the post step would
 * start a release.
 */
const isPostStepScript = (script: string): boolean => basename(script) === 'post.js';

/**
 * Masks secrets, listens for signals and logs the first line. This must happen before the rest of the action is loaded.
 */
export const startActionProcess = (): ActionProcess => {
  ignoreStreamErrors([process.stdout, process.stderr]);
  const env = process.env;
  const inputs = readInputsFromEnvironment(
    env,
    INPUTS.map(({ name }) => name),
  );
  // Some users put the kubeconfig's contents into the KUBECONFIG variable instead of a path, so it is masked too.
  const secrets = [...listInputSecrets(inputs.values), ...listInputSecrets({ kubeconfig: env['KUBECONFIG'] ?? '' })];
  maskSecrets(secrets, printLine);
  const cancelController = new AbortController();
  const log = createActionLog(printLine, createSecretFragmentRedactor(selectSecretsForSubstringMasking(secrets)));
  onCancelSignal((signal) => {
    if (!cancelController.signal.aborted) log.warning(`The run is being cancelled (${signal})`);
    cancelController.abort();
  });
  const isPostStep = isPostStepScript(process.argv[1] ?? '');
  if (!isPostStep) log.headline('canary-rollout: Reading the configuration');
  return { env, context: readRunContext(env), inputs, log, cancelSignal: cancelController.signal, isPost: isPostStep };
};
