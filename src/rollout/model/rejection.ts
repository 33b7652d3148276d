import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import type { ConfigFinding } from '../../findings/position.ts';
import type { Outcome, Subject } from './outcome.ts';
import type { ReasonCode } from './reason.ts';

/** Nothing was touched, and why in one sentence. */
export const rejection = (code: ReasonCode, text: string, subject: Subject | null = null): Outcome => ({
  kind: 'rejected',
  reason: { code, text, metric: null },
  findings: [],
  subject,
});

/** The kubeconfig leads to no cluster. With `advice` the cause is known, and nobody is sent to look at the network. */
export const unconnected = (problem: {
  readonly rule: RuleId;
  readonly message: string;
  readonly advice?: string;
}): Outcome => refused([finding(problem.rule, 'kubeconfig', problem.message, problem.advice)], null);

/** Mistakes in what the user wrote. */
export const misconfigured = (findings: readonly ConfigFinding[]): Outcome => {
  const text = `${findings.length} configuration ${findings.length === 1 ? 'error' : 'errors'}`;
  return { kind: 'rejected', reason: { code: 'invalid-config', text, metric: null }, findings, subject: null };
};

/** What the checks found; the first error gives the reason. */
export const refused = (findings: readonly Finding[], subject: Subject | null): Outcome => {
  const first = findings.find(({ severity }) => severity === 'error');
  const text = first?.message ?? 'Rejected without a reason';
  return {
    kind: 'rejected',
    reason: { code: first?.code ?? 'internal-error', text, metric: null },
    findings,
    subject,
  };
};
