import { podsText, podsVerdict } from '../analysis/pods.ts';
import type { Plan } from '../rollout/model/plan.ts';
import type { ErrorKind, PodDiagnostics, Usage } from '../rollout/model/pod-diagnostics.ts';
import { PODS } from '../rollout/model/pod-health.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import { formatAmount, formatCount, formatWeight } from '../util/format.ts';
import { type Section, section } from './document.ts';
import { cut, markdownFence } from './escape.ts';
import { code, type Inline, joined, prose, say, strong, toMarkdown } from './inline.ts';

const MOST_SHOWN = 5;

/** Logs and pod health, shown next to the verdict. `withLines`: the user allowed the pods' output here. */
export const diagnosticsSections = (
  rollout: Rollout,
  signs: PodDiagnostics | undefined,
  withLines: boolean,
): readonly (Section | null)[] => [errorSection(rollout, signs, withLines), healthSection(rollout, signs)];

/** Unless the release was rolled back, only errors that stable does not log are shown. */
export const errorSection = (
  { phase }: Pick<Rollout, 'phase'>,
  signs: PodDiagnostics | undefined,
  withLines: boolean,
): Section | null => {
  const isBack = phase === 'rolled-back';
  const kinds = (signs?.errors ?? []).filter(({ isNew }) => isBack || isNew === true);
  if (kinds.length === 0) return null;
  const hasNew = kinds.some(({ isNew }) => isNew === true);
  if (!withLines) {
    const which = hasNew ? 'errors that stable did not' : 'errors';
    return section(null, [
      toMarkdown(say`The canary logged ${which}. The input ${code('pod-logs')} controls where they are shown.`),
    ]);
  }
  const title = isBack
    ? say`${strong(say`Errors in the canary's log`)}, one line of each kind:`
    : say`${strong(say`New errors in the canary's log`)} (informational):`;
  const more = kinds.length > MOST_SHOWN ? ['and more kinds'] : [];
  return section(null, [
    toMarkdown(title),
    markdownFence([...kinds.slice(0, MOST_SHOWN).map(kindLine), ...more].join('\n')),
  ]);
};

const kindLine = ({ line, count, isNew }: ErrorKind): string =>
  `(${formatCount(count)}×${isNew === null ? '' : isNew ? ', new' : ', also on stable'}) ${cut(line, 1_000)}`;

/** What Kubernetes says of the pods, where it is not the reason of the report. */
const healthSection = (rollout: Rollout, signs: PodDiagnostics | undefined): Section | null =>
  section(
    null,
    [troubleLine(rollout), usageLine(signs)].map((line) => line && toMarkdown(line)),
  );

const troubleLine = ({ pods, plan: { judgement }, reason }: Rollout): Inline | null => {
  const text = pods === undefined ? null : podsText(pods);
  if (pods === undefined || text === null || reason?.metric === PODS) return null;
  const name = strong(say`${PODS}`);
  const verdict = judgement.pods === 'dry-run' ? podsVerdict(pods, judgement) : null;
  return verdict === null
    ? say`${name}: ${prose(text)}.`
    : say`Dry run: ${name} would have triggered a rollback: ${prose(verdict)}.`;
};

const usageText = ({ cpu, memory }: Usage): string =>
  `${formatAmount('cpu', cpu)} and ${formatAmount('memory', memory)}`;

const usageLine = (signs: PodDiagnostics | undefined): Inline | null => {
  if (signs?.usage.canary == null) return null;
  const { canary, stable } = signs.usage;
  const ofStable = stable === null ? '' : `, stable ${usageText(stable)}`;
  return say`Mean usage per pod at ${formatWeight(signs.weight)} (informational): canary ${usageText(canary)}${ofStable}.`;
};

/** Whether pods are scraped directly, ahead of the metrics provider. */
export const directScrapeLine = ({ ahead }: Plan): Inline | null => {
  if (ahead === undefined) return null;
  if (ahead.metrics.length === 0) return say`Pods are not scraped directly: ${prose(ahead.how)}.`;
  return say`For ${joined(ahead.metrics.map(code), ', ')} the pods are also scraped directly every second, ${prose(ahead.how)}. Set ${code('scrape: off')} to disable this.`;
};

export const podsPlanLine = ({ judgement: { pods } }: Plan): Inline | null =>
  pods === undefined
    ? null
    : say`Restarts and failing probes of the canary's pods are compared with stable's${pods === 'dry-run' ? ', and only reported' : ''} (${code(`preset: ${PODS}`)}).`;
