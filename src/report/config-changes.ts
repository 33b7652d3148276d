// Names the settings that a release changes.

import { type ConfigChanges, isVersionLabelPath } from '../base/model/config-changes.ts';
import type { Plan } from '../base/model/plan.ts';
import { buildReportSection, type ReportSection } from './document.ts';
import { truncateWithEllipsis } from './escape.ts';
import { type InlineText, inlineCode, inlineText, joinInline, toMarkdown } from './inline.ts';

/** A commit status has 140 characters, and must still have room for the outcome. */
const MAX_SUMMARY_LENGTH = 32;

/**
 * Charts restart pods through an annotation with a checksum of their config, which says less than the config's keys:
 * https://helm.sh/docs/howto/charts_tips_and_tricks/#automatically-roll-deployments
 */
const isChecksumAnnotation = (key: string): boolean => key.startsWith('annotations[checksum/');

/** Returns a text such as `config: LOG_LEVEL, timeout +3`. */
export const summariseConfigChanges = ({ listed, omittedCount }: ConfigChanges, isRollback: boolean): InlineText => {
  if (listed.length === 0) return inlineText`${isRollback ? 'restored' : 'changed'} config`;
  const allKeys = [...new Set(listed.map(({ key }) => key))].filter((key) => !isVersionLabelPath(key));
  if (allKeys.length === 0) return inlineText`${isRollback ? 'restored' : 'new'} version labels`;
  const keys = allKeys.every(isChecksumAnnotation) ? allKeys : allKeys.filter((key) => !isChecksumAnnotation(key));
  const shown = keys
    .filter((_key, index) => index === 0 || keys.slice(0, index + 1).join(', ').length <= MAX_SUMMARY_LENGTH)
    .map((key) => inlineCode(truncateWithEllipsis(key, MAX_SUMMARY_LENGTH)));
  const moreCount = keys.length - shown.length + omittedCount;
  return inlineText`${isRollback ? 'restored config' : 'config'}: ${joinInline(shown, ', ')}${moreCount === 0 ? '' : ` +${moreCount}`}`;
};

interface PlannedRelease {
  readonly plan: Plan;
  readonly members?: readonly { readonly plan: Plan }[];
}

/** Returns one line for each Deployment whose settings change. */
export const describeConfigChanges = ({ plan, members }: PlannedRelease): readonly InlineText[] =>
  (members ?? [{ plan }]).flatMap(({ plan: { configChanges, target } }) => {
    const settings = configChanges?.listed.filter(({ key }) => !isVersionLabelPath(key)) ?? [];
    if (configChanges === undefined || settings.length === 0) return [];
    const parts: InlineText[] = [];
    for (const [source, changes] of Map.groupBy(settings, (change) => change.location)) {
      const keys = changes.map(({ key }) => inlineCode(key));
      parts.push(inlineText`${joinInline(keys, ', ')} in ${source}`);
    }
    if (configChanges.omittedCount > 0) parts.push(inlineText`and ${configChanges.omittedCount} more`);
    return [inlineText`Config changes${members ? ` of ${target.deployment}` : ''}: ${joinInline(parts, '; ')}`];
  });

export const buildConfigChangesSection = (release: PlannedRelease): ReportSection | null =>
  buildReportSection(null, describeConfigChanges(release).map(toMarkdown));
