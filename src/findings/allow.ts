// The input `allow`. It takes rule ids, and the words that errors offer (`NetworkPolicy/deny-all`, `drift`).

import { RULES } from './catalog/index.ts';
import { type Finding, finding } from './finding.ts';
import { METRIC_ALLOWANCES } from './metric-allowances.ts';
import { sentence } from './sentence.ts';

const entryFor = (name: string | undefined, allow: readonly string[]): string | undefined =>
  allow.find((entry) => entry.toLowerCase() === name?.toLowerCase());

export const isAllowed = (name: string | undefined, allow: readonly string[]): boolean =>
  entryFor(name, allow) !== undefined;

/** Errors that the user allows become warnings that say so. An error that offers no word is not allowed by its id either. */
export const allowing = (findings: readonly Finding[], allow: readonly string[]): readonly Finding[] =>
  findings.map((found) => {
    if (found.severity !== 'error' || found.allow === undefined) return found;
    const allowedBy = entryFor(found.allow, allow) ?? entryFor(found.rule, allow);
    if (allowedBy !== undefined)
      return {
        ...found,
        severity: 'warning',
        allowedBy,
        message: `${found.message.replace(/\.$/, '')} (allowed by \`allow: ${allowedBy}\`).`,
      };
    const way = `To continue with a warning, set \`allow: ${found.allow}\`.`;
    return { ...found, advice: found.advice === null ? way : `${sentence(found.advice)} ${way}` };
  });

/** Without the warnings whose id is allowed. One entry takes one step: an error that it made a warning stays visible. */
export const withoutAcknowledged = (findings: readonly Finding[], allow: readonly string[]): readonly Finding[] =>
  findings.filter(({ severity, rule, allowedBy }) => {
    const entry = entryFor(rule, allow);
    return severity === 'error' || entry === undefined || entry === allowedBy;
  });

/** Entries that no finding needed, so that a typo is noticed. Rule ids and the words of metrics may be needed on some days only. */
export const unusedAllowances = (findings: readonly Finding[], allow: readonly string[]): readonly Finding[] => {
  const known = [
    ...Object.keys(RULES),
    ...Object.values(METRIC_ALLOWANCES),
    ...findings.flatMap((one) => one.allow ?? []),
  ];
  return allow
    .filter((entry) => !isAllowed(entry, known))
    .map((entry) => finding('allow-unused', 'allow', `\`${entry}\` does not match any finding in this run.`));
};
