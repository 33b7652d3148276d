// Reads the inputs for pauses, approvals, cancellation and the rollout lock.

import type { RolloutPolicy, Spec, StepSpec, Until } from '../../base/model/spec.ts';
import { endsAtVerdict } from '../../base/model/until-verdict.ts';
import type { BasisPoints, Ms } from '../../base/util/units.ts';
import {
  type ConfigReader,
  getValidInput,
  locateInput,
  readBooleanInput,
  readChoiceInput,
  readDurationInput,
  readTextInput,
  rejectInputIfSet,
} from '../reader/fields.ts';
import { formatDurationInput } from '../text/durations.ts';
import type { ReportError } from '../text/reporter.ts';
import { splitOnCommasAndLines, type TextPart, type Tree } from '../text/tree.ts';
import { findClosestName, formatBacktickList, quoteUserValue } from '../text/words.ts';
import { formatWeightInput, parseWeightInput } from './weights.ts';

/** Parses the inputs for approvals, pauses, cancellation and recovery. */
export const readRolloutPolicy = (reader: ConfigReader): RolloutPolicy => {
  const until = getValidInput(reader, 'until');
  const approvers = getValidInput(reader, 'approvers');
  return {
    until: until === null ? null : readUntilInput(until, reader.report),
    holdMs: readDurationInput(reader, 'hold'),
    onCancel: readChoiceInput(reader, 'on-cancel'),
    ...(readChoiceInput(reader, 'on-failure') === 'hold' && { onFailure: 'hold' as const }),
    ...(readBooleanInput(reader, 'require-analysis') && { analysis: 'required' as const }),
    approval: {
      approvers: approvers === null ? [] : readApproverUsernames(approvers, reader.report),
      selfApproval: readBooleanInput(reader, 'self-approval'),
      timeoutMs: readDurationInput(reader, 'approval-timeout'),
    },
  };
};

/** Reads `lock-wait` and `on-expired`, which decide how to handle another rollout of the same Deployment. */
export const readLockInputs = (reader: ConfigReader): Pick<Spec, 'lockWaitMs' | 'onExpired'> => ({
  lockWaitMs: readDurationInput(reader, 'lock-wait'),
  onExpired: readChoiceInput(reader, 'on-expired'),
});

/**
 * Warns if `approval-timeout` is not shorter than `timeout`, because the rollout would time out first and report a
 * misleading reason.
 */
export const warnOfApprovalExceedingTimeout = (
  steps: readonly StepSpec[],
  approvalMs: Ms,
  timeoutMs: Ms,
  warn: ConfigReader['warn'],
): void => {
  if (!steps.some(({ needsApproval }) => needsApproval) || approvalMs < timeoutMs) return;
  warn(
    'approval-exceeds-timeout',
    `\`approval-timeout\` is \`${formatDurationInput(approvalMs)}\`, but \`timeout\` ends the rollout earlier, after \`${formatDurationInput(timeoutMs)}\``,
  );
};

// Matches a GitHub username. It allows the `_` of Enterprise Managed Users, and the repeated or trailing hyphens of old
// accounts:
// https://docs.github.com/en/enterprise-cloud@latest/admin/managing-iam/iam-configuration-reference/username-considerations-for-external-authentication
const GITHUB_USERNAME = /^[a-z0-9][a-z0-9_-]{0,38}$/;

const findUsernameProblem = (rawText: string, login: string): string | null => {
  if (GITHUB_USERNAME.test(login)) return null;
  if (login === '') return 'A username is missing between two commas';
  if (login.includes('/')) return `${quoteUserValue(rawText)} is a team. List its members' usernames instead`;
  if (login.endsWith('[bot]')) return `${quoteUserValue(rawText)} is a GitHub App. Only users can approve`;
  if (/^[a-z0-9_-]+(?:\s+@?[a-z0-9_-]+)+$/.test(login))
    return `${quoteUserValue(rawText)} contains spaces. Separate usernames with commas or newlines`;
  return `${quoteUserValue(rawText)} is not a GitHub username. Use the form \`octocat\``;
};

const readApproverUsername = (part: TextPart, report: ReportError): string | null => {
  const login = part.text.toLowerCase();
  const error = findUsernameProblem(part.text, login);
  if (error !== null) report(part.place, error);
  return error === null ? login : null;
};

/** Reads `approvers` as unique lowercase usernames. Invalid names are reported and omitted. */
const readApproverUsernames = (tree: Tree, report: ReportError): readonly string[] => {
  const parts = splitOnCommasAndLines(tree);
  if (parts.length === 0)
    report(tree.place, '`approvers` is empty. Remove it to let anyone who may send commands approve');
  const logins = parts.flatMap((part) => readApproverUsername(part, report) ?? []);
  return [...new Set(logins)];
};

/** Parses `until`, which is a weight, `verdict` or `promotion`. Reports an invalid value, and returns null for it. */
const readUntilInput = (tree: Tree, report: ReportError): Until | null => {
  if (tree.kind !== 'scalar') return null;
  const text = tree.text.trim();
  if (text === 'verdict' || text === 'promotion') return { kind: text };
  const weight = parseWeightInput(text);
  if (weight.ok) return { kind: 'weight', weight: weight.value };
  const isWord = !/^[-\d]/.test(text);
  report(tree.place, isWord ? describeInvalidUntil(text) : weight.problem);
  return null;
};

const describeInvalidUntil = (text: string): string => {
  const closest = findClosestName(text, ['verdict', 'promotion']);
  const hint = closest === null ? '' : `. Did you mean \`${closest}\`?`;
  return text === ''
    ? '`until` is empty. Use one of the weights, `verdict` or `promotion`'
    : `${quoteUserValue(text)} is not a weight, \`verdict\` or \`promotion\`${hint}`;
};

/** Rejects an `until` weight that no step has, because the rollout would never pause there. */
export const rejectUntilWeightWithoutStep = (
  reader: ConfigReader,
  until: Until | null,
  steps: readonly StepSpec[],
): void => {
  const weights = steps.map(({ weight }) => weight);
  if (until?.kind !== 'weight' || weights.includes(until.weight)) return;
  const validWeights = formatBacktickList(weights.map(formatWeightInput));
  reader.report(
    locateInput(reader, 'until'),
    `No step has weight \`${formatWeightInput(until.weight)}\`. Did you mean \`${formatWeightInput(findClosestWeight(until.weight, weights))}\`? Valid values: ${validWeights}, \`verdict\` or \`promotion\``,
  );
};

const findClosestWeight = (desiredWeight: BasisPoints, weights: readonly BasisPoints[]): BasisPoints =>
  weights.reduce(
    (best, weight) => (Math.abs(weight - desiredWeight) < Math.abs(best - desiredWeight) ? weight : best),
    weights[0] ?? 0,
  );

/** Rejects the settings with which a green step would not mean that the new version may be deployed. */
export const rejectConflictsWithUntilVerdict = (reader: ConfigReader, policy: RolloutPolicy): void => {
  if (!endsAtVerdict({ policy })) return;
  if (readTextInput(reader, 'command') === 'rollback')
    rejectInputIfSet(
      reader,
      'until',
      '`until: verdict` never changes stable, so it cannot roll back. Deploy the earlier version with your own tool, for example with `git revert`',
    );
  if (reader.hasExternalController === true)
    rejectInputIfSet(
      reader,
      'until',
      '`until: verdict` is not supported with Flagger or Argo Rollouts, which promote the canary themselves. Remove it',
    );
  if (policy.onCancel === 'keep')
    rejectInputIfSet(
      reader,
      'on-cancel',
      '`on-cancel: keep` would end the run without a verdict, so it cannot be combined with `until: verdict`. Remove it',
    );
};
