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

/** Everything the process itself is: its environment, its console, and whether somebody asked it to end. */
export interface Process {
  readonly environment: Environment;
  readonly context: RunContext;
  readonly inputs: Inputs;
  readonly log: ActionLog;
  readonly cancelled: AbortSignal;
  /** The runner's second call, after all steps. */
  readonly isPost: boolean;
}

/**
 * Main and post are one program. The runner starts post by a name of its own: a word that main leaves for it would be
 * missing where main was cancelled before it could leave one, and post would release.
 */
const isPost = (script: string): boolean => basename(script) === 'post.js';

const onCancelText = ({ values }: Inputs): string =>
  /keep/i.test(values['on-cancel'] ?? '')
    ? 'The rollout stays at its current weight, if that is still possible'
    : 'Shifting all traffic back to stable, if that is still possible';

/** Hides the secrets, hears signals, and says that it begins: all that has to be before the rest is loaded. */
export const start = (): Process => {
  outliveReaders([process.stdout, process.stderr]);
  const environment = process.env;
  const inputs = scanInputs(
    environment,
    INPUTS.map(({ name }) => name),
  );
  // People put the secret into the environment too.
  const secrets = [...secretsOf(inputs.values), ...secretsOf({ kubeconfig: environment['KUBECONFIG'] ?? '' })];
  maskSecrets(secrets, printLine);
  const cancel = new AbortController();
  const log = createLog(printLine, pieceRedactor(inPieces(secrets)));
  onCancel((signal) => {
    if (!cancel.signal.aborted) log.warning(`The run is being cancelled (${signal}). ${onCancelText(inputs)}`);
    cancel.abort();
  });
  const isAgain = isPost(process.argv[1] ?? '');
  if (!isAgain) log.headline('canary-rollout: Reading the configuration');
  return { environment, context: readContext(environment), inputs, log, cancelled: cancel.signal, isPost: isAgain };
};
