import { podsText, podsVerdict } from '../analysis/pods.ts';
import type { Plan } from '../rollout/model/plan.ts';
import type { ErrorKind, PodDiagnostics, Usage } from '../rollout/model/pod-diagnostics.ts';
import { PODS } from '../rollout/model/pod-health.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import { formatAmount, formatCount, formatWeight } from '../util/format.ts';
import { type Section, section } from './document.ts';
import { cut, markdownFence } from './escape.ts';
import { code, type Inline, joined, prose, say, strong, toMarkdown } from './inline.ts';

const MAX_ERROR_GROUPS_SHOWN = 5;

/**
 * Builds the sections on pod logs and pod health that follow the verdict. `canShowLogs` is true if the user allowed log
 * lines in this report.
 */
export const diagnosticsSections = (
  rollout: Rollout,
  diagnostics: PodDiagnostics | undefined,
  canShowLogs: boolean,
): readonly (Section | null)[] => [
  errorSection(rollout, diagnostics, canShowLogs),
  buildPodHealthSection(rollout, diagnostics),
];

/** Unless the release was rolled back, only errors that stable does not log are shown. */
export const errorSection = (
  { phase }: Pick<Rollout, 'phase'>,
  diagnostics: PodDiagnostics | undefined,
  canShowLogs: boolean,
): Section | null => {
  const isRolledBack = phase === 'rolled-back';
  const errorGroups = (diagnostics?.errors ?? []).filter(({ isNew }) => isRolledBack || isNew === true);
  if (errorGroups.length === 0) return null;
  const hasNew = errorGroups.some(({ isNew }) => isNew === true);
  if (!canShowLogs) {
    const errorsText = hasNew ? 'errors that stable did not' : 'errors';
    return section(null, [
      toMarkdown(say`The canary logged ${errorsText}. The input ${code('pod-logs')} controls where they are shown.`),
    ]);
  }
  const title = isRolledBack
    ? say`${strong(say`Errors in the canary's log`)}, one line of each kind:`
    : say`${strong(say`New errors in the canary's log`)} (informational):`;
  const overflowNote = errorGroups.length > MAX_ERROR_GROUPS_SHOWN ? ['and more kinds'] : [];
  return section(null, [
    toMarkdown(title),
    markdownFence(
      [...errorGroups.slice(0, MAX_ERROR_GROUPS_SHOWN).map(formatLogErrorGroup), ...overflowNote].join('\n'),
    ),
  ]);
};

const formatLogErrorGroup = ({ line, count, isNew }: ErrorKind): string =>
  `(${formatCount(count)}×${isNew === null ? '' : isNew ? ', new' : ', also on stable'}) ${cut(line, 1_000)}`;

/**
 * Reports the pods' restarts, readiness and resource usage. Pod failures that caused the rollback are reported
 * elsewhere.
 */
const buildPodHealthSection = (rollout: Rollout, diagnostics: PodDiagnostics | undefined): Section | null =>
  section(
    null,
    [describePodHealthProblems(rollout), describePodResourceUsage(diagnostics)].map((line) => line && toMarkdown(line)),
  );

const describePodHealthProblems = ({ pods, plan: { judgement }, reason }: Rollout): Inline | null => {
  const text = pods === undefined ? null : podsText(pods);
  if (pods === undefined || text === null || reason?.metric === PODS) return null;
  const name = strong(say`${PODS}`);
  const verdict = judgement.pods === 'dry-run' ? podsVerdict(pods, judgement) : null;
  return verdict === null
    ? say`${name}: ${prose(text)}.`
    : say`Dry run: ${name} would have triggered a rollback: ${prose(verdict)}.`;
};

const formatCpuAndMemory = ({ cpu, memory }: Usage): string =>
  `${formatAmount('cpu', cpu)} and ${formatAmount('memory', memory)}`;

const describePodResourceUsage = (diagnostics: PodDiagnostics | undefined): Inline | null => {
  if (diagnostics?.usage.canary == null) return null;
  const { canary, stable } = diagnostics.usage;
  const stableText = stable === null ? '' : `, stable ${formatCpuAndMemory(stable)}`;
  return say`Mean usage per pod at ${formatWeight(diagnostics.weight)} (informational): canary ${formatCpuAndMemory(canary)}${stableText}.`;
};

/** Describes whether the pods are scraped directly in addition to the metrics provider, and how. */
export const directScrapeLine = ({ ahead }: Plan): Inline | null => {
  if (ahead === undefined) return null;
  if (ahead.metrics.length === 0) return say`Pods are not scraped directly: ${prose(ahead.how)}.`;
  return say`For ${joined(ahead.metrics.map(code), ', ')} the pods are also scraped directly every second, ${prose(ahead.how)}. Set ${code('scrape: off')} to disable this.`;
};

export const podsPlanLine = ({ judgement: { pods } }: Plan): Inline | null =>
  pods === undefined
    ? null
    : say`Restarts and failing probes of the canary's pods are compared with stable's${pods === 'dry-run' ? ', and only reported' : ''} (${code(`preset: ${PODS}`)}).`;
