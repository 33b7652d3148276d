import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import type { ConfigFinding } from '../../findings/position.ts';
import type { Outcome, Subject } from './outcome.ts';
import type { ReasonCode } from './reason.ts';

/** Builds the outcome of a run that was rejected before it changed anything. `text` explains why in one sentence. */
export const rejection = (code: ReasonCode, text: string, subject: Subject | null = null): Outcome => ({
  kind: 'rejected',
  reason: { code, text, metric: null },
  findings: [],
  subject,
});

/**
 * Rejects a run whose kubeconfig gives no usable cluster connection. If the cause is known, `advice` keeps the user
 * from debugging the network.
 */
export const unconnected = (problem: {
  readonly rule: RuleId;
  readonly message: string;
  readonly advice?: string;
}): Outcome => refused([finding(problem.rule, 'kubeconfig', problem.message, problem.advice)], null);

/** Rejects a run because of errors in the inputs or the config file. */
export const misconfigured = (findings: readonly ConfigFinding[]): Outcome => {
  const text = `${findings.length} configuration ${findings.length === 1 ? 'error' : 'errors'}`;
  return { kind: 'rejected', reason: { code: 'invalid-config', text, metric: null }, findings, subject: null };
};

/** Rejects a run because of pre-flight findings. The first error becomes the reason. */
export const refused = (findings: readonly Finding[], subject: Subject | null): Outcome => {
  const firstError = findings.find(({ severity }) => severity === 'error');
  const text = firstError?.message ?? 'Rejected without a reason';
  return {
    kind: 'rejected',
    reason: { code: firstError?.code ?? 'internal-error', text, metric: null },
    findings,
    subject,
  };
};
