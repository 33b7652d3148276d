import type { Finding } from './finding.ts';
import { METRIC_ALLOWANCES } from './metric-allowances.ts';

const same = (one: string, other: string): boolean => one.toLowerCase() === other.toLowerCase();

/** Whether the user allows what has this name. */
export const isAllowed = (name: string, allow: readonly string[]): boolean => allow.some((one) => same(one, name));

/** Errors that the user allows become warnings that say so. */
export const allowing = (findings: readonly Finding[], allow: readonly string[]): readonly Finding[] =>
  findings.map((finding) => {
    const entry = allow.find((one) => finding.allow !== undefined && same(one, finding.allow));
    if (finding.severity !== 'error') return finding;
    if (entry !== undefined)
      return { ...finding, severity: 'warning', message: `${finding.message} (allowed by \`allow: ${entry}\`)` };
    const way = finding.allow === undefined ? null : `\`allow: ${finding.allow}\` goes on with a warning`;
    if (way === null) return finding;
    return { ...finding, advice: finding.advice === null ? way : `${finding.advice.replace(/\.$/, '')}; or ${way}` };
  });

/** Entries that no finding needed: a name that is written wrong must not go unnoticed. */
export const unusedAllowances = (findings: readonly Finding[], allow: readonly string[]): readonly Finding[] =>
  allow
    .filter((entry) => !Object.values(METRIC_ALLOWANCES).some((one) => same(entry, one)))
    .filter((entry) => !findings.some(({ allow: name }) => name !== undefined && same(entry, name)))
    .map((entry) => ({
      severity: 'warning',
      code: 'invalid-config',
      where: 'allow',
      message: `\`${entry}\` allows nothing that was found here`,
      advice: null,
    }));
