// Logs warnings about the configuration and the kubeconfig immediately, before the run has an outcome to attach them
// to.
import { withoutAcknowledged } from '../findings/allow.ts';
import { type Finding, warningText } from '../findings/finding.ts';
import { renderFinding } from '../findings/position.ts';
import type { Invocation } from './invocation.ts';

export interface EarlyWarnings {
  readonly warn: (findings: readonly Finding[]) => void;
  /** The warnings logged so far, to be included in the `result` output. */
  readonly logged: readonly Finding[];
}

export const earlyWarnings = ({ log }: Invocation, allow: readonly string[] = []): EarlyWarnings => {
  const logged: Finding[] = [];
  const warn = (findings: readonly Finding[]): void => {
    for (const warning of withoutAcknowledged(findings, allow)) {
      logged.push(warning);
      log.warning(warning.at === undefined ? warningText(warning) : renderFinding(warning));
    }
  };
  return { warn, logged };
};
