import type { RuleId } from '../findings/catalog/index.ts';
import { createFinding, type Finding } from '../findings/finding.ts';
import type { ConfigFinding } from '../findings/position.ts';
import type { ReleaseSubject, RunOutcome } from './outcome.ts';
import type { ReasonCode } from './reason.ts';

/** Builds the outcome of a run that was rejected before it changed anything. `text` explains why in one sentence. */
export const toRejectedOutcome = (
  code: ReasonCode,
  text: string,
  subject: ReleaseSubject | null = null,
): RunOutcome => ({ kind: 'rejected', reason: { code, text, metric: null }, findings: [], subject });

/**
 * Rejects a run whose kubeconfig gives no usable cluster connection. If the cause is known, `advice` tells the user how
 * to fix the kubeconfig, so that the error is not mistaken for a network problem.
 */
export const buildKubeconfigRejection = (problem: {
  readonly rule: RuleId;
  readonly message: string;
  readonly advice?: string;
}): RunOutcome =>
  rejectWithFindings(
    [createFinding(problem.rule, { where: 'kubeconfig', message: problem.message, advice: problem.advice ?? null })],
    null,
  );

/** Rejects a run because of errors in the inputs or the config file. */
export const rejectInvalidConfig = (findings: readonly ConfigFinding[]): RunOutcome => {
  const text = `${findings.length} configuration ${findings.length === 1 ? 'error' : 'errors'}`;
  return { kind: 'rejected', reason: { code: 'invalid-config', text, metric: null }, findings, subject: null };
};

/** Rejects a run because of pre-flight findings. The first error becomes the reason. */
export const rejectWithFindings = (findings: readonly Finding[], subject: ReleaseSubject | null): RunOutcome => {
  const firstError = findings.find(({ severity }) => severity === 'error');
  const text = firstError?.message ?? 'Rejected without a reason';
  return {
    kind: 'rejected',
    reason: { code: firstError?.code ?? 'internal-error', text, metric: null },
    findings,
    subject,
  };
};
