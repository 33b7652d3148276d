// Applies the `allow` input. It accepts rule ids, and the values that error messages suggest, such as
// `NetworkPolicy/deny-all` or `drift`.

import type { ObjectRef } from '../kube/refs.ts';
import { RULE_CATALOG } from './catalog/index.ts';
import { createFinding, type Finding, withMoreAdvice } from './finding.ts';
import { METRIC_ALLOWANCES } from './metric-allowances.ts';
import { withoutFullStop } from './sentence.ts';

const findAllowEntry = (name: string | undefined, allow: readonly string[]): string | undefined =>
  allow.find((entry) => entry.toLowerCase() === name?.toLowerCase());

export const isListedInAllowInput = (name: string | undefined, allow: readonly string[]): boolean =>
  findAllowEntry(name, allow) !== undefined;

const DELETION_PREFIX = 'delete:';

/** Returns the `allow` entry that lets a release delete an object with its data. It permits nothing else. */
export const toDeletionAllowEntry = ({ kind, name }: Pick<ObjectRef, 'kind' | 'name'>): string =>
  `${DELETION_PREFIX}${kind}/${name}`;

export const isDeletionAllowEntry = (entry: string): boolean => entry.toLowerCase().startsWith(DELETION_PREFIX);

/**
 * Downgrades the errors listed in `allow` to warnings, and notes that in their message. An error without an `allow`
 * value cannot be downgraded, even by its rule id. A deletion cannot be undone, so only its own entry permits it.
 */
export const downgradeAllowedErrors = (findings: readonly Finding[], allow: readonly string[]): readonly Finding[] =>
  findings.map((candidate) => {
    if (candidate.severity !== 'error' || candidate.allow === undefined) return candidate;
    const isDeletion = isDeletionAllowEntry(candidate.allow);
    const allowedBy =
      findAllowEntry(candidate.allow, allow) ?? (isDeletion ? undefined : findAllowEntry(candidate.rule, allow));
    if (allowedBy !== undefined)
      return {
        ...candidate,
        severity: 'warning',
        allowedBy,
        message: `${withoutFullStop(candidate.message)} (allowed by \`allow: ${allowedBy}\`).`,
      };
    const purpose = isDeletion ? 'To delete it with its data' : 'To continue with a warning';
    return withMoreAdvice(candidate, `${purpose}, set \`allow: ${candidate.allow}\`.`);
  });

/**
 * Removes warnings and notes whose rule id is listed in `allow`. An error that the same `allow` entry downgraded to a
 * warning stays visible.
 */
export const withoutAllowedWarnings = (findings: readonly Finding[], allow: readonly string[]): readonly Finding[] =>
  findings.filter(({ severity, rule, allowedBy }) => {
    const entry = findAllowEntry(rule, allow);
    return severity === 'error' || entry === undefined || entry === allowedBy;
  });

/** No check raises these rules. An `allow` that lists one is harmless, and gets no warning. */
const RETIRED_RULES = [
  'address-normalised',
  'check-head-as-get',
  'failure-limit-unreachable',
  'manifest-non-breaking-spaces',
  'query-normalised',
  'scrape-address-normalised',
  'service-read-from-address',
];

/**
 * Warns about `allow` entries that match no finding, so that typos are noticed. Valid rule ids and the values in
 * `METRIC_ALLOWANCES` never get this warning, because a workflow may need them in some runs only.
 */
export const checkUnusedAllowEntries = (findings: readonly Finding[], allow: readonly string[]): readonly Finding[] => {
  const knownNames = [
    ...Object.keys(RULE_CATALOG),
    ...RETIRED_RULES,
    // `migrate` writes this entry, and the number of replicas decides whether a run needs it.
    'rounding',
    ...Object.values(METRIC_ALLOWANCES),
    ...findings.flatMap((candidate) => candidate.allow ?? []),
  ];
  return allow
    .filter((entry) => !isListedInAllowInput(entry, knownNames))
    .map((entry) =>
      createFinding('allow-unused', {
        where: 'allow',
        message: `\`${entry}\` does not match any finding in this run.`,
        unusedAllowEntry: entry,
      }),
    );
};

export const applyAllowInput = (findings: readonly Finding[], allow: readonly string[]): readonly Finding[] =>
  withoutAllowedWarnings(downgradeAllowedErrors(findings, allow), allow);
