// Logs warnings about the configuration and the kubeconfig immediately, before the run has an outcome to attach them
// to.
import { withoutAllowedWarnings } from '../../base/findings/allow.ts';
import { type Finding, formatWarningText } from '../../base/findings/finding.ts';
import { formatFindingWithPosition } from '../../base/findings/position.ts';
import type { Invocation } from './invocation.ts';

export interface EarlyWarningLog {
  readonly warn: (findings: readonly Finding[]) => void;
  /** The warnings logged so far, to be included in the `result` output. */
  readonly loggedWarnings: readonly Finding[];
}

export const createEarlyWarningLog = ({ log }: Invocation, allow: readonly string[] = []): EarlyWarningLog => {
  const loggedWarnings: Finding[] = [];
  const warn = (findings: readonly Finding[]): void => {
    for (const warning of withoutAllowedWarnings(findings, allow)) {
      loggedWarnings.push(warning);
      const text = warning.position === undefined ? formatWarningText(warning) : formatFindingWithPosition(warning);
      if (warning.severity === 'note') log.headline(text);
      else log.warning(text);
    }
  };
  return { warn, loggedWarnings };
};
