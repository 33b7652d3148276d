// Warnings about the configuration and the kubeconfig. They are logged at once, before there is an outcome to hold them.
import { withoutAcknowledged } from '../findings/allow.ts';
import { type Finding, warningText } from '../findings/finding.ts';
import { renderFinding } from '../findings/position.ts';
import type { Invocation } from './invocation.ts';

export interface EarlyWarnings {
  readonly warn: (findings: readonly Finding[]) => void;
  /** For `result`. */
  readonly logged: readonly Finding[];
}

export const earlyWarnings = ({ log }: Invocation, allow: readonly string[] = []): EarlyWarnings => {
  const logged: Finding[] = [];
  const warn = (findings: readonly Finding[]): void => {
    for (const one of withoutAcknowledged(findings, allow)) {
      logged.push(one);
      log.warning(one.at === undefined ? warningText(one) : renderFinding(one));
    }
  };
  return { warn, logged };
};
