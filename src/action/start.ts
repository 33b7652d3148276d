import { basename } from 'node:path';
import { INPUTS } from '../config/inputs/inputs.ts';
import { inPieces, secretsOf } from '../config/secrets/secrets.ts';
import type { Inputs } from '../frontend/invocation.ts';
import { type RunContext, readContext } from '../github/context.ts';
import type { Environment } from '../ports/host.ts';
import { pieceRedactor } from '../util/redact.ts';
import { maskSecrets, scanInputs } from './runner/inputs.ts';
import { type ActionLog, createLog, outliveReaders, printLine } from './runner/log.ts';
import { onCancel } from './runner/signals.ts';

/** The running action: its environment, inputs, log and cancel signal. */
export interface Process {
  readonly environment: Environment;
  readonly context: RunContext;
  readonly inputs: Inputs;
  readonly log: ActionLog;
  readonly cancelled: AbortSignal;
  /** True if this process is the post step, which the runner starts at the end of the job. */
  readonly isPost: boolean;
}

/**
 * The main and post steps are one program, and only the script name distinguishes them. A flag saved by the main step
 * would be missing after an early cancel, and the post step would then start a release.
 */
const isPostStepScript = (script: string): boolean => basename(script) === 'post.js';

const describeCancelEffect = ({ values }: Inputs): string =>
  /keep/i.test(values['on-cancel'] ?? '')
    ? 'The rollout stays at its current weight, if that is still possible'
    : 'Shifting all traffic back to stable, if that is still possible';

/**
 * Masks secrets, listens for signals and logs the first line. This must happen before the rest of the action is loaded.
 */
export const start = (): Process => {
  outliveReaders([process.stdout, process.stderr]);
  const environment = process.env;
  const inputs = scanInputs(
    environment,
    INPUTS.map(({ name }) => name),
  );
  // Users also put the kubeconfig's contents into the KUBECONFIG variable.
  const secrets = [...secretsOf(inputs.values), ...secretsOf({ kubeconfig: environment['KUBECONFIG'] ?? '' })];
  maskSecrets(secrets, printLine);
  const cancelController = new AbortController();
  const log = createLog(printLine, pieceRedactor(inPieces(secrets)));
  onCancel((signal) => {
    if (!cancelController.signal.aborted)
      log.warning(`The run is being cancelled (${signal}). ${describeCancelEffect(inputs)}`);
    cancelController.abort();
  });
  const isPostStep = isPostStepScript(process.argv[1] ?? '');
  if (!isPostStep) log.headline('canary-rollout: Reading the configuration');
  return {
    environment,
    context: readContext(environment),
    inputs,
    log,
    cancelled: cancelController.signal,
    isPost: isPostStep,
  };
};
