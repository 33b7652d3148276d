// Pauses, approvals, cancellation and the lock.
import type { RolloutPolicy, Spec, Step, Until } from '../../rollout/model/spec.ts';
import type { BasisPoints, Ms } from '../../util/units.ts';
import { formatDuration, HOUR, SECOND } from '../text/durations.ts';
import { choiceOf, durationOf, flagOf, type Reading, soundOf } from '../text/fields.ts';
import { type Part, type Place, piecesOf, type Report, type Tree } from '../text/tree.ts';
import { listed, nearest, quote } from '../text/words.ts';
import { formatPercent, parseWeight } from './steps.ts';

const LONGEST_HOLD: Ms = 24 * HOUR;

/** Parses the inputs for approvals, pauses, cancellation and recovery. */
export const readRolloutPolicy = (reading: Reading): RolloutPolicy => {
  const until = soundOf(reading, 'until');
  const approvers = soundOf(reading, 'approvers');
  return {
    until: until === null ? null : readUntil(until, reading.report),
    holdMs: durationOf(reading, 'hold', HOUR, SECOND, LONGEST_HOLD),
    onCancel: choiceOf(reading, 'on-cancel', ['rollback', 'keep'], 'rollback'),
    ...(choiceOf(reading, 'on-failure', ['rollback', 'hold'], 'rollback') === 'hold' && { onFailure: 'hold' as const }),
    approval: {
      approvers: approvers === null ? [] : readLogins(approvers, reading.report),
      selfApproval: flagOf(reading, 'self-approval'),
      timeoutMs: durationOf(reading, 'approval-timeout', HOUR, SECOND),
    },
  };
};

/** What it does about another rollout of the same Deployment. */
export const readOthers = (reading: Reading): Pick<Spec, 'lockWaitMs' | 'onExpired'> => ({
  lockWaitMs: durationOf(reading, 'lock-wait', 0, 0),
  onExpired: choiceOf(reading, 'on-expired', ['resume', 'rollback'], 'resume'),
});

/** The rollout would time out first, with a misleading reason. */
export const warnOfLateApproval = (
  steps: readonly Step[],
  approvalMs: Ms,
  timeoutMs: Ms,
  warn: Reading['warn'],
): void => {
  if (!steps.some(({ approval }) => approval) || approvalMs < timeoutMs) return;
  warn(
    'approval-exceeds-timeout',
    `\`approval-timeout\` is \`${formatDuration(approvalMs)}\`, but \`timeout\` ends the rollout earlier, after \`${formatDuration(timeoutMs)}\``,
  );
};

// Also the `_` that managed users have, and the hyphens in a row or at the end of old accounts.
// https://docs.github.com/en/enterprise-cloud@latest/admin/managing-iam/iam-configuration-reference/username-considerations-for-external-authentication
const LOGIN = /^[a-z0-9][a-z0-9_-]{0,38}$/;

const loginProblem = (written: string, login: string): string | null => {
  if (LOGIN.test(login)) return null;
  if (login === '')
    return written === '' ? 'A username is missing between two commas' : 'A username is missing after `@`';
  if (login.includes('/')) return `${quote(written)} is a team. List its members' usernames instead`;
  if (login.endsWith('[bot]')) return `${quote(written)} is a GitHub App. Only users can approve`;
  if (/^[a-z0-9_-]+(?:\s+@?[a-z0-9_-]+)+$/.test(login))
    return `${quote(written)} contains spaces. Separate usernames with commas or newlines`;
  return `${quote(written)} is not a GitHub username. Use the form \`octocat\``;
};

const readLogin = (part: Part, report: Report): string | null => {
  const login = part.text.replace(/^@/, '').toLowerCase();
  const wrong = loginProblem(part.text, login);
  if (wrong !== null) report(part.place, wrong);
  return wrong === null ? login : null;
};

/** Unique lowercase usernames. Invalid ones are reported and omitted. */
const readLogins = (tree: Tree, report: Report): readonly string[] => {
  const parts = piecesOf(tree);
  if (parts.length === 0)
    report(tree.place, '`approvers` is empty. Remove it to let anyone who may send commands approve');
  const logins = parts.flatMap((part) => readLogin(part, report) ?? []);
  return [...new Set(logins)];
};

const PROMOTION = 'promotion';

/** A weight, or `promotion`; null after reporting. */
const readUntil = (tree: Tree, report: Report): Until | null => {
  if (tree.kind !== 'scalar') return null;
  const text = tree.text.trim();
  if (text === PROMOTION) return { kind: 'promotion' };
  const weight = parseWeight(text);
  if (weight.ok) return { kind: 'weight', weight: weight.value };
  const isWord = !/^[-\d]/.test(text);
  report(tree.place, isWord ? wordProblem(text) : weight.problem);
  return null;
};

const wordProblem = (text: string): string => {
  const hint = nearest(text, [PROMOTION]) === null ? '' : '. Did you mean `promotion`?';
  return text === ''
    ? '`until` is empty. Use one of the weights, or `promotion`'
    : `${quote(text)} is neither a weight nor \`promotion\`${hint}`;
};

/** The rollout must come by the place where it should stop. */
export const reportUnreachable = (
  until: Until,
  steps: readonly Step[],
  at: { readonly place: Place; readonly report: Report },
): void => {
  const weights = steps.map(({ weight }) => weight);
  const named = listed(weights.map(formatPercent));
  if (until.kind === 'promotion' || weights.includes(until.weight)) return;
  at.report(
    at.place,
    `No step has weight \`${formatPercent(until.weight)}\`. Did you mean \`${formatPercent(closest(until.weight, weights))}\`? Valid values: ${named}, or \`promotion\``,
  );
};

const closest = (wanted: BasisPoints, weights: readonly BasisPoints[]): BasisPoints =>
  weights.reduce(
    (best, weight) => (Math.abs(weight - wanted) < Math.abs(best - wanted) ? weight : best),
    weights[0] ?? 0,
  );
