// Reads `store-settings`, whose valid names depend on the metrics provider.

import type { ProviderKind } from '../../base/model/provider-kind.ts';
import type { ProviderSpec } from '../../base/model/providers-spec.ts';
import type { Ms } from '../../base/util/units.ts';
import { type ConfigReader, getScalarInput, locateInput } from '../reader/fields.ts';
import { formatDurationInput, MS_PER_HOUR, MS_PER_MINUTE, parseDurationInput } from '../text/durations.ts';
import { splitIntoLines, type TextPart } from '../text/tree.ts';
import { formatBacktickList, suggestClosestName } from '../text/words.ts';

const SETTINGS_INPUT = 'store-settings';
const MAX_BUCKET_MS: Ms = 300_000;

type ReportMessage = (message: string) => void;

/**
 * Parses `store-settings`, with one `name: value` on each line. Messages never quote the values, which
 * may hold an API key.
 */
const parseSettingPairs = (
  lines: readonly TextPart[],
  validNames: readonly string[],
  report: ReportMessage,
): ReadonlyMap<string, string> => {
  const pairs = new Map<string, string>();
  for (const [index, entry] of lines.entries()) {
    const [, name = '', value = ''] = /^([A-Za-z_-]{1,20}):(.*)$/.exec(entry.text) ?? [];
    if (name === '')
      report(`Entry ${index + 1} is not in the form \`name: value\`. Valid names: ${formatBacktickList(validNames)}`);
    else if (!validNames.includes(name)) report(`Unknown setting \`${name}\`${suggestClosestName(name, validNames)}`);
    else if (pairs.has(name)) report(`\`${name}\` is set twice`);
    else pairs.set(name, value.trim());
  }
  return pairs;
};

/**
 * Reads `store-settings`. An optional setting that is missing gets the vendor's default. An invalid or missing required
 * setting is reported as an error, and gets a placeholder value so that parsing can continue.
 */
export const readVendorSettings = (
  reader: ConfigReader,
  kind: ProviderKind,
): Pick<ProviderSpec, 'settings' | 'bucketMs' | 'delayMs'> => {
  const tree = getScalarInput(reader, SETTINGS_INPUT);
  const report: ReportMessage = (message) => reader.report(locateInput(reader, SETTINGS_INPUT), message);
  const userSettings = parseSettingPairs(
    tree === null ? [] : splitIntoLines(tree),
    [...Object.keys(kind.settings), 'bucket', 'delay'],
    report,
  );
  const settings = Object.entries(kind.settings).map(([name, { pattern, example, default: defaultValue }]) => {
    const value = userSettings.get(name);
    const exampleHint = `a line such as \`${name}: ${example}\``;
    if (value !== undefined && pattern.test(value)) return [name, value];
    if (value !== undefined)
      report(`\`${name}\` ${value === '' ? 'is empty' : `is not valid for ${kind.title}`}. Use ${exampleHint}`);
    else if (defaultValue === undefined)
      report(`${kind.title} requires \`${name}\`. Add ${exampleHint} to \`${SETTINGS_INPUT}\``);
    return [name, defaultValue ?? example];
  });
  const readDurationSetting = (name: string, defaultValue: Ms, minMs: Ms, maxMs: Ms): Ms => {
    const text = userSettings.get(name);
    const result = text === undefined ? null : parseDurationInput(text, minMs, maxMs);
    if (result?.ok === false)
      report(
        `\`${name}\` must be a duration from \`${formatDurationInput(minMs)}\` to \`${formatDurationInput(maxMs)}\`. The default is \`${formatDurationInput(defaultValue)}\``,
      );
    return result?.ok === true ? result.value : defaultValue;
  };
  const bucketMs = readDurationSetting('bucket', kind.bucketMs, kind.minBucketMs, MAX_BUCKET_MS);
  // The `bucket` setting, the time span of one data point, must divide an hour evenly. Bucket boundaries are then the
  // same whether a metrics provider aligns them to the hour or to the Unix epoch.
  if (bucketMs % kind.minBucketMs !== 0 || MS_PER_HOUR % bucketMs !== 0)
    report(
      `\`bucket\` must be a multiple of \`${formatDurationInput(kind.minBucketMs)}\` that divides an hour evenly, such as \`${formatDurationInput(kind.bucketMs)}\``,
    );
  else if (kind.subMinuteBucketsMs?.includes(bucketMs) === false && bucketMs % MS_PER_MINUTE !== 0)
    report(
      `${kind.title} does not support this \`bucket\`. Use whole minutes, or one of ${formatBacktickList(kind.subMinuteBucketsMs.map((ms) => `${ms / 1000}s`))}`,
    );
  return {
    settings: Object.fromEntries(settings),
    bucketMs,
    delayMs: readDurationSetting('delay', kind.delayMs, 1_000, MS_PER_HOUR),
  };
};
